"""Uses the installed package in the cluster of python_test.py: python_cases.py QUORUMOR PLACE SEED"""
import asyncio
import dataclasses
import json
import logging
import os
import re
import select
import signal
import socket
import subprocess
import sys
import threading
import time
import unittest
from concurrent import futures
from pathlib import Path

import quorumor

QUORUMOR, PLACE, SEED = sys.argv[1:]
OPTIONS = quorumor.Options(f"{PLACE}/py", bind=["127.0.0.1:0"], join=[SEED], preset="local", tags={"lang": "py"})


def at(name, *words):
    return subprocess.run([QUORUMOR, *words, "--dir", f"{PLACE}/{name}"], capture_output=True, text=True, check=True,
                          timeout=60).stdout


def get(name, target):
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(f"{PLACE}/{name}/agent.sock")
        connection.sendall(f"GET {target} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n".encode())
        with connection.makefile() as answer:
            return json.loads(answer.read().split("\n\n", 1)[1])


def eventually(condition):
    deadline = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < deadline, "the condition never held"
        time.sleep(0.05)


def next_of(node, kind, /, **fields):
    while True:
        item = node.receive(60)
        assert item is not None, f"no {kind.__name__} with {fields}"
        if type(item) is kind and all(getattr(item, name) == value for name, value in fields.items()):
            return item


def living(members):
    return {member.name for member in members if member.state == "alive"}


class Blocking(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.logger = logging.getLogger("node")
        cls.logger.setLevel(logging.INFO)
        cls.node = quorumor.Node(dataclasses.replace(OPTIONS, logger=cls.logger, settings={"suspicion_mult": 6},
                                                     admin_socket=True))
        cls.addClassCleanup(cls.node.__exit__)
        joined = next_of(cls.node, quorumor.Notice, kind="joined")
        assert joined.kind is quorumor.NoticeKind.JOINED
        eventually(lambda: living(cls.node.members()) == {"n1", "n2", "py"})

    def test_members_and_tags(self):
        members = {member.name: member for member in self.node.members()}
        self.assertEqual((members["n1"].endpoints, members["n2"].tags), ([SEED], {"role": "db"}))
        self.assertEqual((members["py"].is_self, members["py"].tags), (True, {"lang": "py"}))
        self.assertEqual(members["py"].endpoints, self.node.endpoints())
        eventually(lambda: self.node.stats()["members_alive"] == 3)
        self.node.set_tags({"city": "Zürich"})
        eventually(lambda: {"city": "Zürich"} in [m["tags"] for m in json.loads(at("n1", "members", "--json"))])

    def test_checks(self):
        eventually(lambda: {"up": True, "down": False} in [member.checks for member in self.node.members()])

    def test_a_call_to_a_handler(self):
        self.assertEqual(self.node.call("n2", "hello", "you").strip(), b"hello you")

    def test_events_and_the_log(self):
        with self.assertLogs(self.logger, logging.INFO) as log:
            at("n1", "event", "deploy", "v2")
            event = next_of(self.node, quorumor.Event, name="deploy")
        self.assertEqual((event.payload, event.member), (b"v2", "n1"))
        self.assertAlmostEqual(event.sent, time.time(), delta=300)
        self.assertIn(("user_event", "n1"), [(record.kind, record.member) for record in log.records])
        payload = bytes(range(256)) * 1024
        self.node.broadcast("large", bytearray(payload))
        self.assertEqual(select.select([self.node], [], [], 60)[0], [self.node])
        self.assertEqual(next_of(self.node, quorumor.Event, name="large").payload, payload)

    def test_zones_and_quorum_events(self):
        self.node.broadcast("elsewhere", zone="west")
        self.node.broadcast("here", zone="east")
        event = next_of(self.node, quorumor.Event, member="py")
        self.assertEqual((event.name, event.zone), ("here", "east"))
        self.node.propose("agreed", "v3")
        at("n1", "event", "--quorum", "agreed", "v3")
        event = next_of(self.node, quorumor.Event, name="agreed")
        self.assertEqual((event.payload, event.signers), (b"v3", ["n1", "py"]))

    def test_messages(self):
        self.node.send("n1", "job", b"\0")
        with futures.ThreadPoolExecutor() as pool:
            sent = pool.submit(at, "n1", "send", "py", "job", "input")
            self.assertEqual(next_of(self.node, quorumor.Message, member="n1").payload, b"input")
            self.assertIn("Delivered", sent.result())

    def test_queries(self):
        result = self.node.query("hello", "you", tags={"role": ["web", "db"]})
        self.assertEqual([(a.member, a.payload.strip()) for a in result.answers], [("n2", b"hello you")])
        self.assertEqual([(a.member, a.payload) for a in self.node.query("hello", names="py").answers], [("py", None)])

    def test_state(self):
        eventually(lambda: self.node.states("service/"))
        self.assertEqual([(s.member, s.values) for s in self.node.states("service/")],
                         [("n2", {"service/db": b"5432"})])
        self.node.change_state({"bytes": b"a\0b", "empty": "", "gone": "1"})
        next_of(self.node, quorumor.StateUpdate, changes={"bytes": b"a\0b", "empty": b"", "gone": b"1"})
        self.node.change_state({"gone": None})
        next_of(self.node, quorumor.StateUpdate, member="py", changes={"gone": None})

    def test_views(self):
        eventually(lambda: self.node.view() and {m.name for m in self.node.view().members} == {"n1", "n2", "py"})
        eventually(lambda: self.node.view().token == json.loads(at("n1", "view", "--json"))["token"])
        self.assertEqual(self.node.leader().members[0].name, "n1")
        self.assertIsNone(self.node.leader(role="nobody"))
        self.assertEqual({m.name for m in self.node.owners("key", 3, role="keymaster").members}, {"n1", "py"})
        eventually(lambda: self.node.quorum().in_touch)

    def test_lease(self):
        def boot_time():
            return time.clock_gettime(time.CLOCK_BOOTTIME)

        eventually(lambda: self.node.leader(zone="east"))
        self.assertFalse(self.node.holds_lease(zone="east"))
        eventually(lambda: (lease := self.node.ask_lease(zone="east")) and lease.until > boot_time()
                   and lease.token == self.node.view().token and lease.leader == "py"
                   and self.node.holds_lease(zone="east"))
        self.assertFalse(self.node.holds_lease(zone="east", margin=3600) or self.node.holds_lease())
        self.node.release_lease(zone="east")
        self.assertFalse(self.node.holds_lease(zone="east"))
        self.assertFalse(get("py", "/v1/lease?zone=east")["held"])  # so the next leader need not wait

        eventually(lambda: self.node.ask_lease(zone="east"))
        eventually(lambda: not self.node.holds_lease(zone="east"))  # it runs out without a renewal
        refused = self.node.ask_lease()
        self.assertEqual((bool(refused), refused.until, refused.leader), (False, 0, "n1"))
        self.assertRaises(quorumor.Error, self.node.ask_lease, role="nobody")

    def test_term(self):
        term = self.node.term()
        self.assertEqual((term.number, len(term.authority), term.root), (1, 64, ""))
        self.assertRaisesRegex(quorumor.UsageError, "no order of the root", self.node.succeed, "junk")

    def test_rotation(self):
        eventually(lambda: self.node.keys().rotation_allowed_in == 0)
        before = self.node.keys()
        self.assertEqual(self.node.rotate_key(), before.epoch + 1)
        self.assertEqual((self.node.keys().holders, self.node.keys().laggards, before.keymaster), (3, [], True))
        eventually(lambda: int(json.loads(at("n2", "keys", "list", "--json"))["retired_floor"]) == before.epoch)

    def test_mistakes(self):
        mistyped = dataclasses.replace(OPTIONS, settings={"view_ma": 0})
        for text, call in (("NUL", lambda: self.node.broadcast("a\0b")),
                           ("out of range", lambda: self.node.broadcast("a", ttl=2**32 / 1000 + 1)),
                           ("out of range", lambda: self.node.owners("key", -1)),
                           ("no values", lambda: self.node.query("q", tags={"role": []})),
                           ("one line", lambda: self.node.set_tags({"a": "b\nc"})),
                           ("did you mean", lambda: quorumor.Node(mistyped))):
            self.assertRaisesRegex(quorumor.UsageError, text, call)
        self.assertRaises(TypeError, self.node.broadcast, "a", 5)
        self.assertRaisesRegex(quorumor.Error, PLACE, quorumor.Node, OPTIONS)

    def test_fork(self):
        if (child := os.fork()) == 0:
            try:
                self.node.members()
            except quorumor.ForkedError:
                self.node.close()
                os._exit(0)
            finally:
                os._exit(1)
        self.assertEqual(os.waitpid(child, 0)[1], 0)


class Ending(unittest.TestCase):
    def test_close_ends_a_reader_on_another_thread(self):
        node = quorumor.Node(OPTIONS)
        reader = threading.Thread(target=list, args=[node])
        reader.start()
        node.close()
        reader.join(60)
        self.assertFalse(reader.is_alive())
        self.assertRaises(quorumor.ClosedError, node.members)

    def test_a_node_that_a_command_has_ended_knows_that_it_has_left(self):
        with quorumor.Node(dataclasses.replace(OPTIONS, admin_socket=True)) as node:
            node.wait_joined()
            at("py", "leave")
            eventually(lambda: not os.path.exists(f"{PLACE}/py/agent.sock"))
            self.assertTrue(node.leave())


class Invited(unittest.TestCase):
    OPTIONS = quorumor.Options(f"{PLACE}/invited", bind=["127.0.0.1:0"], preset="local",
                               invitation=f"{PLACE}/invitation", name="invited-1")

    def start(self, **changes):
        return quorumor.Node(dataclasses.replace(self.OPTIONS, **changes))

    def test_only_a_start_that_can_succeed_spends_the_one_use(self):
        for text, changes in (("another with the option name", {"name": "stranger"}),
                              ("the option invitation joins .* the option bootstrap", {"bootstrap": True}),
                              ("the option invitation_timeout", {"invitation_timeout": 0}),
                              ("the option invitation takes a file",
                               {"invitation": Path(self.OPTIONS.invitation).read_text()})):
            self.assertRaisesRegex(quorumor.UsageError, text, self.start, **changes)
        self.assertRaisesRegex(quorumor.Error, "port is in use", self.start, bind=[SEED], directory=f"{PLACE}/busy")
        self.assertRaisesRegex(quorumor.Error, "not admitted within 200ms: 127.0.0.1:", self.start,
                               invitation=f"{PLACE}/unanswered", invitation_timeout=0.2)
        for file in ("invitation", "removed"):
            with self.start(invitation=f"{PLACE}/{file}") as node:
                next_of(node, quorumor.Notice, kind="joined")
                self.assertEqual(node.members()[0].name, "invited-1")
        self.assertRaisesRegex(quorumor.Error, "used up", self.start, directory=f"{PLACE}/late", name="invited-2")

    def unanswered(self, directory):
        return dataclasses.replace(self.OPTIONS, directory=f"{PLACE}/{directory}", invitation=f"{PLACE}/unanswered",
                                   invitation_timeout=120)

    def check_start_has_ended(self, options, begun):
        """A start that still waits would lock the directory."""
        self.assertLess(time.monotonic() - begun, options.invitation_timeout)
        self.assertRaisesRegex(quorumor.Error, "not admitted within", quorumor.Node,
                               dataclasses.replace(options, invitation_timeout=0.2))

    def test_ctrl_c_ends_the_wait_for_admission(self):
        options, begun = self.unanswered("interrupted"), time.monotonic()
        self.addCleanup(signal.signal, signal.SIGALRM, signal.signal(signal.SIGALRM, signal.default_int_handler))
        with self.assertRaises(KeyboardInterrupt):
            signal.alarm(1)
            quorumor.Node(options)
        self.check_start_has_ended(options, begun)

    def test_cancelling_ends_the_wait_for_admission(self):
        options, begun = self.unanswered("cancelled"), time.monotonic()
        with self.assertRaises(asyncio.TimeoutError):
            asyncio.run(asyncio.wait_for(quorumor.AsyncNode(options).__aenter__(), 1))
        self.check_start_has_ended(options, begun)


class NoticeKinds(unittest.TestCase):
    def test_they_are_those_of_the_header(self):
        header = (Path(__file__).parents[2] / "include/quorumor/notices.h").read_text()
        table = header[header.index("// A change or a problem that"):header.index("struct Notice {")]
        self.assertEqual(set(quorumor.NoticeKind), set(" ".join(re.findall(r"(?m)^//   (\w.*?)  ", table)).split()))

    def test_listed_and_unlisted_kinds_work_as_strings(self):
        for text in ("join_failed", "of_a_later_release"):
            kind = quorumor.NoticeKind(text)
            self.assertEqual([kind, str(kind), f"{kind}", "%s" % kind, json.loads(json.dumps(kind))], [text] * 5)
            self.assertIn(kind, {text})


class Asynchronous(unittest.IsolatedAsyncioTestCase):
    async def test_a_node_answers_its_own_queries_and_leaves(self):
        async def serve():
            async for item in node:
                match item:
                    case quorumor.Query(name="double"):
                        item.answer(item.payload * 2)
                    case quorumor.Query(name="broken"):
                        item.fail("no")
                    case quorumor.Notice(kind="joined"):
                        joined.set()
                del item

        joined = asyncio.Event()
        options = dataclasses.replace(OPTIONS, directory=f"{PLACE}/other", queries=True)
        async with quorumor.AsyncNode(options) as node:
            server = asyncio.create_task(serve())
            await asyncio.wait_for(joined.wait(), 60)
            results = await asyncio.gather(*(node.query(name, "ab", names=["other"])
                                             for name in ("double", "broken", "dropped")))
            self.assertEqual([(r.answers[0].payload, r.answers[0].failed) for r in results],
                             [(b"abab", False), (b"no", True), (b"", True)])
            self.assertIs(node.holds_lease(), False)
            with self.assertRaisesRegex(quorumor.Error, "keymaster"):
                await node.rotate_key()
        await asyncio.wait_for(server, 60)
        with self.assertRaises(quorumor.ClosedError):
            await node.members()
        await asyncio.to_thread(eventually, lambda: ("other", "left") in [
            (member["name"], member["state"]) for member in json.loads(at("n1", "members", "--json"))])


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
