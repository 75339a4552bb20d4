#!/usr/bin/env python3
"""Serf's RPC port as a client library uses it: streams, responses, the key, bad input and the limits.

    serf_port.py PATH_TO_QUORUMOR
"""
import os
import socket
import struct
import subprocess
import sys
import time
import unittest

from agents import Place, end_well_on_signals, free_port, wait

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "scripts", "lib"))
from serf_rpc import SerfRpc, pack, unpack  # noqa: E402

PROGRAM = ""
KEY = "sesame"
HANDLERS = """
[[handler]]
on = "query:quiet"
shell = "true"
[[handler]]
on = "query:loud"
shell = "printf handler"
"""


def record(client):
    return unpack(client.stream)["Seq"], unpack(client.stream)


class SerfPort(unittest.TestCase):
    """n1 has a key from a variable's file; n2 has none, and has handlers."""

    @classmethod
    def setUpClass(cls):
        place = cls.place = Place(PROGRAM)
        cls.addClassCleanup(place.close)
        cls.rpc = {name: ("127.0.0.1", free_port()) for name in ("n1", "n2")}
        cls.write("rpc.key", KEY + "\r\n")
        place.authority()
        for name in ("n1", "n2", "n3"):
            place.node(name, roles=["keymaster"])
        variables = {"QUORUMOR_SERF_RPC": "%s:%d" % cls.rpc["n1"], "QUORUMOR_SERF_RPC_AUTH_FILE": place.path("rpc.key")}
        os.environ.update(variables)
        place.start("n1", bootstrap=True)
        for name in variables:
            del os.environ[name]
        wait(lambda: place.ask("n1", "status"), 10)
        flags = ["--serf-rpc", "%s:%d" % cls.rpc["n2"], "--config", cls.write("n2.toml", HANDLERS)]
        place.start("n2", join=["n1"], more=flags)
        wait(lambda: place.all_alive(["n1", "n2"]), 20)

    @classmethod
    def write(cls, name, text, mode=0o600):
        with open(cls.place.path(name), "w", encoding="utf-8") as file:
            file.write(text)
        os.chmod(file.name, mode)
        return file.name

    def client(self, name, key=KEY):
        client = SerfRpc(self.rpc[name])
        client.socket.settimeout(30)
        self.addCleanup(client.close)
        if name == "n1" and key:
            client.call("auth", {"AuthKey": key})
        return client

    def ask(self, name):
        asker = self.client("n1")
        asker.call("query", {"Name": name, "FilterNodes": ["n2"], "RequestAck": True, "Timeout": 4_000_000_000})
        return ((r["Type"], r["From"], r["Payload"]) for r in asker.records())

    def test_a_client_responds_unless_a_handler_has(self):
        responder, other = self.client("n2"), self.client("n2")
        responder.call("stream", {"Type": "query"})
        for name, expected in (("plain", "x" * 2000), ("quiet", "client"), ("loud", "handler")):
            records = self.ask(name)
            query = record(responder)[1]
            self.assertEqual((query["Event"], query["Name"]), ("query", name))
            self.assertEqual(next(records), ("ack", "n2", None))
            self.assertRaisesRegex(OSError, "No pending", other.call, "respond", {"ID": query["ID"], "Payload": "no"})
            if name == "quiet":
                wait(lambda: ": done after" in self.place.log("n2"), 10)  # the first handler has ended
            if name != "loud":
                responder.call("respond", {"ID": query["ID"], "Payload": expected})
            self.assertEqual(list(records), [("response", "n2", expected), ("done", "", None)])
            self.assertRaisesRegex(OSError, "No pending", responder.call, "respond", {"ID": query["ID"]})

    def test_a_watcher_does_not_make_its_node_look_silent(self):
        self.client("n2").call("stream", {"Type": "*"})
        said = self.place.run("query", "plain", "--timeout", "5s", "--dir", self.place.path("n1"))
        self.assertIn("2 of 2 answered", said)

    def test_streams_are_filtered_and_stopped(self):
        watcher, sender = self.client("n2"), self.client("n1")
        watcher.call("stream", {"Type": "user"})
        watcher.call("stop", {"Stop": watcher.sequence})
        watcher.call("stream", {"Type": "user:wanted,member-update"})
        for name in ("other", "wanted"):
            sender.call("event", {"Name": name, "Payload": "p" * 5000})
        seq, event = record(watcher)
        self.assertEqual((seq, event["Name"], event["Payload"]), (watcher.sequence, "wanted", "p" * 5000))
        sender.call("tags", {"Tags": {"rack": "7"}})
        event = record(watcher)[1]
        self.assertEqual((event["Event"], [(m["Name"], m["Port"], m["Tags"]) for m in event["Members"]]),
                         ("member-update", [("n1", self.place.ports["n1"], {"rack": "7"})]))

    def test_a_wrong_field_keeps_the_connection(self):
        client = self.client("n2")
        for command, body, error in (("event", {"Name": 7}, "Name has the wrong type"),
                                     ("event", {"Name": "quorumor.cloned"}, "choose another name"),
                                     ("stream", {"Type": "user,dead"}, "Invalid event filter"),
                                     ("monitor", {"LogLevel": "loud"}, "Unknown log level"),
                                     ("query", {"Name": "big", "Payload": "x" * 600}, "512"),
                                     ("handshake", {"Version": 1}, "already performed")):
            self.assertRaisesRegex(OSError, error, client.call, command, body)
        for _ in range(32):
            client.call("stream", {"Type": "user:never"})
        self.assertRaisesRegex(OSError, "at most 32 streams", client.call, "stream", {"Type": "*"})

    def test_a_refusal_ends_the_connection(self):
        leave, event = pack({"Command": "leave", "Seq": 2}), pack({"Command": "event", "Seq": 2})
        auth = pack({"Command": "auth", "Seq": 2})
        cases = (("n1", leave, "Authentication required"),
                 ("n1", auth + pack({"AuthKey": "barley"}) + auth + pack({"AuthKey": KEY}), "Invalid authentication"),
                 ("n1", auth + pack({"AuthKey": "x" * 3000}), "more than 2048 bytes"),
                 ("n2", event + b"\xdb\x00\x10\x00\x01", "more than 1048576 bytes"),
                 ("n2", event + b"\xdd\xff\xff\xff\xff", "more than 16384 items"),
                 ("n2", event + b"\x91" * 5, "nested too deeply"),
                 ("n2", b"GET / HTTP/1.1\r\n\r\n", "not a MessagePack map"),
                 ("n2", pack({"Command": "fly", "Seq": 2}), "Unsupported command"))
        clients = [self.client(case[0], key=None) for case in cases]
        idle = self.client("n1", key=None)
        for client, (_, sent, error) in zip(clients, cases):
            client.socket.sendall(sent + leave)
            self.assertIn(error, unpack(client.stream)["Error"])
        self.assertEqual([client.stream.read() for client in clients + [idle]], [b""] * 9)
        self.assertTrue(self.place.all_alive(["n1", "n2"]))

    def test_strangers_give_way_and_clients_do_not(self):
        first = self.client("n1")
        strangers = [socket.create_connection(self.rpc["n1"]) for _ in range(100)]
        for stranger in strangers:
            self.addCleanup(stranger.close)
        for _ in range(63):
            self.client("n1")
        with socket.create_connection(self.rpc["n1"], timeout=30) as refused:
            self.assertEqual(refused.recv(1), b"")
        wait(lambda: "because 64 are connected" in self.place.log("n1"), 10)
        self.assertEqual(first.call("stats", answers=True)["agent"]["name"], "n1")

    def test_a_header_and_its_body_come_in_one_segment(self):
        client = self.client("n2")

        def segments():  # tcpi_data_segs_in
            return struct.unpack_from("I", client.socket.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 256), 152)[0]
        before = segments()
        for _ in range(20):
            client.call("members", answers=True)
        self.assertLess(segments() - before, 30)  # a busy machine may repeat a segment

    def test_a_backlog_needs_progress_and_has_a_limit(self):
        idle, slow, reader = self.client("n2"), self.client("n2"), self.client("n2")
        for client, streams in ((idle, 12), (slow, 32), (reader, 16)):
            for _ in range(streams):
                client.call("stream", {"Type": "user:large"})
        subprocess.run([PROGRAM, "event", "large", "--file", self.write("large", "x" * 4_000_000), "--dir",
                        self.place.path("n2")], check=True, capture_output=True, timeout=60)

        def is_dropped(client, why):
            return "%s:%d is disconnected, because it %s" % (*client.socket.getsockname(), why) in self.place.log("n2")
        records = []
        while not is_dropped(idle, "does not read") and len(records) < 15:
            records.append(record(reader))
            time.sleep(1)
        records += [record(reader) for _ in range(16 - len(records))]
        self.assertEqual({len(event["Payload"]) for _, event in records}, {4_000_000})
        wait(lambda: is_dropped(idle, "does not read") and is_dropped(slow, "reads its streams too slowly"), 30)

    @unittest.skipUnless(os.geteuid() == 0, "it acts as another user")
    def test_another_user_needs_the_key(self):
        os.seteuid(65534)
        try:
            self.assertTrue(self.client("n1").call("members", answers=True)["Members"])
            self.assertRaisesRegex(OSError, "only the agent's user and root.* 65534", self.client, "n2")
        finally:
            os.seteuid(0)
        self.assertIn("is refused: without a key", self.place.log("n2"))

    def test_wrong_settings_stop_the_start(self):
        empty, taken = self.write("empty.toml", ""), "%s:%d" % self.rpc["n1"]
        for address in ("0.0.0.0", ":7373", "[::]:7373", "192.0.2.7"):
            done = self.place.call("config", "check", empty, "--serf-rpc", address)
            self.assertEqual((done.returncode, "serf_rpc_auth_file" in done.stderr), (2, True), done.stderr)
            self.place.run("config", "check", empty, "--serf-rpc", address, "--serf-rpc-auth-file", "rpc.key")
        for key, error in ((self.place.path("missing"), "does not exist"), (self.write("blank", "\n"), "one line"),
                           (self.write("open", KEY, 0o644), "chmod"), (self.place.path("rpc.key"), "cannot listen")):
            flags = ["--serf-rpc", taken, "--serf-rpc-auth-file", key]
            done = self.place.call(*self.place.agent_words("n3", bootstrap=True, more=flags)[1:])
            self.assertIn(error, done.stderr)
            self.assertFalse(os.path.exists(self.place.path("n3/ring")))
        self.assertIn('serf_rpc = ""', self.place.run("config", "show"))


if __name__ == "__main__":
    end_well_on_signals()
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main()
