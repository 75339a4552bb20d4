#!/usr/bin/env python3
"""Sends the same RPC requests to Debian's Serf and to quorumor, and compares the replies and their types.

    serf_replies.py PATH_TO_QUORUMOR

A conversation that differs must quote its entry in docs/reference/serf-rpc.md. Exit code 77: Serf is not installed.
"""
import os
import pathlib
import shutil
import socket
import subprocess
import sys
import time
import unittest

from agents import Place, die_with_parent, end_well_on_signals, free_port, wait

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "scripts/lib"))
from serf_rpc import pack, unpack  # noqa: E402

PROGRAM = ""
KEY = "sesame"
NO_BODY = object()
WITH_REPLY_BODY = {"join", "members", "members-filtered", "stats", "get-coordinate", "list-keys"}
# Of these, only the type is compared. The same holds for the values of `stats` that are not in COMPARED_STATS.
OWN_VALUES = {"Port", "LTime", "ID", "Log", "Height", *(layer + part for layer in ("Protocol", "Delegate")
                                                        for part in ("Min", "Max", "Cur"))}
COMPARED_STATS = {"name", "os", "arch", "members", "failed", "left", "role"}


class Client:
    """Keeps all that the agent says."""

    def __init__(self, address):
        self.socket = socket.create_connection(address, timeout=30)
        self.stream = self.socket.makefile("rb")
        self.seq, self.heard = 0, []

    def read(self):
        self.heard.append(unpack(self.stream, keeps_bytes=True))
        return self.heard[-1]

    def call(self, command, body=NO_BODY, header=None):
        self.seq += 1
        header = header or {"Command": command, "Seq": self.seq}
        self.socket.sendall(pack(header) + (b"" if body is NO_BODY else pack(body)))
        self.read()
        if command in WITH_REPLY_BODY:
            self.read()
        return self

    def record(self):
        self.read()
        return self.read()

    def subscribe(self, kind):
        """Serf opens the stream after its reply, but before it reads the next request."""
        return self.greet().call("stream", {"Type": kind}).call("stop", {"Stop": 0})

    def handshake(self):
        return self.call("handshake", {"Version": 1})

    def greet(self):
        return self.handshake().call("auth", {"AuthKey": KEY})


def comparable(value, key=None):
    if key in OWN_VALUES:
        return type(value).__name__
    if key in ("runtime", "serf"):
        return {name: text if name in COMPARED_STATS else type(text).__name__ for name, text in value.items()}
    if isinstance(value, dict):
        return {name: comparable(item, name) for name, item in value.items()}
    return [comparable(item) for item in value] if isinstance(value, list) else value


def one(command, body=NO_BODY):
    return lambda client: client.greet().call(command, body)


def event(body, kind="user"):
    def converse(client):
        client.subscribe(kind)
        if client.heard[-2]["Error"]:
            return
        sender = Client(client.socket.getpeername())
        with sender.socket, sender.stream:
            client.heard += sender.greet().call("event", body).heard
        if not client.heard[-1]["Error"]:
            client.record()
    return converse


def event_times(client):
    client.subscribe("user:tick")
    sender = Client(client.socket.getpeername())
    with sender.socket, sender.stream:
        sender.greet()
        for _ in range(10):
            sender.call("event", {"Name": "tick", "Payload": "v"})
    times = [client.record()["LTime"] for _ in range(10)]
    client.heard.append({"small": times[0] < 1000, "steps": [each - times[0] for each in times]})


def join(addresses):
    def converse(client):
        port = client.greet().call("members").heard[-1]["Members"][0]["Port"]
        client.call("join", {"Existing": addresses(f"127.0.0.1:{port}")})
    return converse


def query(body, response=None):
    def converse(client):
        responder = Client(client.socket.getpeername())
        with responder.socket, responder.stream:
            if response is not None:
                responder.subscribe("query")
            began = time.monotonic()
            client.greet().call("query", body)
            if response is not None:
                responder.call("respond", [responder.record()["ID"], response])
        records = [client.record()]
        while records[-1]["Type"] != "done":
            records.append(client.record())
        # Serf may send an ack after its response, and at the end records without a sender.
        records.sort(key=lambda record: record["Type"])
        client.heard = client.heard[:3] + responder.heard + [r for r in records if r["From"] or r["Type"] == "done"]
        client.heard.append({"lasts until its timeout": time.monotonic() - began >= TIMEOUT / 1e9})
    return converse


def tags(*bodies):
    def converse(client):
        client.greet()
        for body in (*bodies, {"DeleteTags": ["a", "b"]}):
            client.call("tags", body).call("members")
    return converse


def member_update(client):
    client.subscribe("member-update")
    sender = Client(client.socket.getpeername())
    with sender.socket, sender.stream:
        sender.greet().call("tags", {"Tags": {"c": "1"}})
        while "c" not in client.record()["Members"][0]["Tags"]:
            del client.heard[-2:]  # of an earlier conversation
        sender.call("tags", {"DeleteTags": ["c"]})


TIMEOUT = 4_000_000_000
SAME = {
    "no handshake": lambda c: c.call("leave"),
    "wrong version": lambda c: c.call("handshake", {"Version": 2}).greet(),
    "second handshake": lambda c: c.greet().handshake(),
    "no key": lambda c: c.handshake().call("stop", {"Stop": 1}),
    "wrong key": lambda c: c.handshake().call("auth", {"AuthKey": "barley"}),
    "arrays for maps": lambda c: c.call("handshake", [1], ["handshake", 7]).call("auth", [KEY, "more"], ["auth", 8, 0]),
    "unknown command": one("fly"),
    "members": one("members"),
    "stats": one("stats"),
    "filter that matches": one("members-filtered", {"Tags": {"role": "w.*"}, "Status": "alive", "Name": "n."}),
    "filter that matches a part": one("members-filtered", {"Tags": {"role": "w"}}),
    "filter as an array": one("members-filtered", [{"role": "web", "other": None}, "alive", "n1"]),
    "nil for a body": one("members-filtered", None),
    "unknown fields": one("members-filtered", {"name": "other", "More": {"a": [1, None]}}),
    "wrong event filter": one("stream", {"Type": "user,dead"}),
    "second stream with one number": lambda c: c.greet().call("stream", {"Type": "user:x"}).call(
        "stream", {"Type": "user:y"}, {"Command": "stream", "Seq": 3}),
    "stop of no stream": one("stop", {"Stop": 99}),
    "response to no query": one("respond", {"ID": 99, "Payload": b"x"}),
    "own coordinate": one("get-coordinate", {"Node": "n1"}),
    "payload as bytes": event({"Name": "e", "Payload": b"v\xff", "Coalesce": False}),
    "payload as text": event({"Name": "e", "Payload": "v"}),
    "payload as numbers": event({"Name": "e", "Payload": [118, 255, None], "Coalesce": 0}),
    "event as an array": event(["e", [1, 2]]),
    "query and response": query({"Name": "q", "Payload": [1], "RequestAck": 1, "Timeout": TIMEOUT}, [0, 255]),
    "query as an array": query([["n1", None], {"role": "e"}, True, 0, TIMEOUT, "q"]),
    "tags": tags({"Tags": {"a": "1", "b": None}, "DeleteTags": {}}, [{"a": "2"}, ["a", "b"]]),
    "member event": member_update,
    "join without an address": join(lambda own: []),
    "join with many addresses": join(lambda own: [own] * 17),
    "join with a wrong address": join(lambda own: ["127.0.0.1:99999", own]),
    "long list of names": one("members-filtered", {"Name": "".join(f"{n}.example.org|" for n in range(900)) + "n1"}),
    "filter with an empty name": event({"Name": "e", "Payload": "v"}, "query:,user:"),
    "filter with an impossible name": event({"Name": "e", "Payload": "v"}, "user:two words,user:e"),
    "rising LTime": event_times,
}
# By the words of the entry in docs/reference/serf-rpc.md.
DIFFERENT = {
    "A wrong or missing key ends the connection": lambda c: c.handshake().call("auth", ["barley"]).call("auth", [KEY]),
    "A field of the wrong type": one("event", {"Name": 7}),
    "an invalid regular expression": one("members-filtered", {"Name": "("}),
    "Names of events and queries": one("event", {"Name": "two words"}),
    "Keys of tags": lambda c: c.greet().call("tags", {"Tags": {"a b": "1"}}).call("tags", {"DeleteTags": ["a b"]}),
    "`Coalesce`": event({"Name": "e", "Payload": b"v", "Coalesce": True}),
    "Empty responses": query({"Name": "q", "Payload": b"x", "Timeout": TIMEOUT}, b""),
    "`force-leave`": one("force-leave", {"Node": "n9"}),
    "`list-keys`": one("list-keys"),
    "an unknown log level": one("monitor", {"LogLevel": "loud"}),
    "tags that are too long": one("tags", {"Tags": {"long": "x" * 600}}),
    "An unknown member's coordinate": one("get-coordinate", {"Node": "n9"}),
    "`join` uses the first 64 addresses": join(lambda own: [own] * 65),
    "An event without a payload": event({"Name": "e"}),
    "A map that is not empty": one("tags", {"DeleteTags": {"x": "y"}}),
    "A header without `Seq`": lambda c: c.greet().call("members", header={"Command": "members"}),
    "Payloads may exceed": event({"Name": "e", "Payload": [7] * 9216}),
}


class Replies(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        place = Place(PROGRAM)
        cls.addClassCleanup(place.close)
        theirs, ours = cls.agents = [("127.0.0.1", free_port()) for _ in range(2)]
        with open(place.path("serf.log"), "wb") as log:
            place.agents["serf"] = subprocess.Popen(
                ["serf", "agent", "-node=n1", f"-bind=127.0.0.1:{free_port()}", "-rpc-addr=%s:%d" % theirs,
                 "-tag=role=web", "-config-file", cls.write(place, "serf.json", '{"rpc_auth": "%s"}' % KEY)],
                stdout=log, stderr=log, preexec_fn=die_with_parent)
        place.authority()
        place.node("n1", roles=["keymaster"])
        place.start("n1", bootstrap=True, more=["--config", cls.write(place, "n1.toml", "tags.role = 'web'"),
                                                "--serf-rpc", "%s:%d" % ours,
                                                "--serf-rpc-auth-file", cls.write(place, "rpc.key", KEY)])
        wait(lambda: place.ask("n1", "status") and "agent running" in place.log("serf"), 30)

    @staticmethod
    def write(place, name, text):
        with open(os.open(place.path(name), os.O_WRONLY | os.O_CREAT, 0o600), "w", encoding="ascii") as file:
            file.write(text)
        return place.path(name)

    def heard(self, converse):
        """From Serf, and from quorumor."""
        for address in self.agents:
            client = Client(address)
            with client.socket, client.stream:
                try:
                    converse(client)
                except (EOFError, ConnectionError):
                    client.heard.append("closed")
            yield comparable(client.heard)

    def test_equal_replies(self):
        for name, converse in SAME.items():
            with self.subTest(name):
                theirs, ours = self.heard(converse)
                self.assertNotIn("closed", theirs)
                self.assertEqual(theirs, ours)

    def test_listed_differences(self):
        page = (ROOT / "docs/reference/serf-rpc.md").read_text(encoding="utf-8")
        for words, converse in DIFFERENT.items():
            with self.subTest(words):
                self.assertNotEqual(*self.heard(converse))
                self.assertTrue(words in page, "the page does not list it")


if __name__ == "__main__":
    if not shutil.which("serf"):
        print("skipped: Serf is not installed")
        sys.exit(77)
    end_well_on_signals()
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main()
