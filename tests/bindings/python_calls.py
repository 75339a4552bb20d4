"""Calls, cancellation and rules in test clusters. This file also runs on Python 3.9."""
import ast
import asyncio
import contextlib
import os
import resource
import signal
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from concurrent import futures
from pathlib import Path
from unittest import mock

import quorumor
from python_first_steps import eventually
from quorumor import CallStatus, ErrorCode

HOUR = 3600


def next_of(node, kind):
    while not isinstance(item := node.receive(60), kind):
        assert item is not None, f"no {kind.__name__}"
    return item


def serve(node):
    for item in node:
        if isinstance(item, quorumor.Query) and item.is_call:
            {"echo": item.answer, "fail": item.fail}.get(item.name, lambda _: item.decline())(item.payload)


class Case(unittest.TestCase):
    def options(self, **more):
        return quorumor.Options(test_cluster=self.id(), **more)

    def start(self, serves=False, **more):
        node = quorumor.Node(self.options(**more))
        self.addCleanup(node.close)
        node.wait_joined()
        if serves:
            threading.Thread(target=serve, args=[node], daemon=True).start()
        return node

    def error_of(self, node, *arguments, **keywords):
        with self.assertRaises(quorumor.CallError) as raised:
            node.call(*arguments, **keywords)
        return raised.exception


class Blocking(Case):
    def test_the_endings_of_a_call(self):
        self.start(True, calls=True)
        caller = self.start()
        for payload in (b"", b"a\0b", bytes(range(256)) * 4096):
            self.assertEqual(caller.call("n1", "echo", payload, timeout=60), payload)
        failed, unsent = self.error_of(caller, "n1", "fail", "why"), self.error_of(caller, "nobody", "echo")
        self.assertEqual((failed.status, failed.payload), (CallStatus.FAILED, b"why"))
        self.assertEqual((unsent.status, unsent.code), (CallStatus.NOT_SENT, ErrorCode.NOT_FOUND))
        self.assertIs(self.error_of(caller, "n1", "other").status, CallStatus.NO_HANDLER)
        self.assertRaises(quorumor.UsageError, caller.call, "n1", "")

    def test_a_program_for_queries_gets_only_small_calls(self):
        self.start(True, queries=True)
        caller = self.start()
        self.assertEqual(caller.call("n1", "echo", bytes(512)), bytes(512))
        self.assertIs(self.error_of(caller, "n1", "echo", bytes(513)).status, CallStatus.NO_HANDLER)

    def test_an_ignored_call_frees_its_slot_without_a_collection(self):
        server, caller = self.start(calls=True, settings={"call_slots": 1}), self.start()
        has_arrived = threading.Event()

        def call_until_one_arrives():
            while not has_arrived.wait(0.01):
                with contextlib.suppress(quorumor.Error):
                    caller.call("n1", "ignored", timeout=1)

        self.addCleanup(has_arrived.set)
        threading.Thread(target=call_until_one_arrives, daemon=True).start()
        kept = next_of(server, quorumor.Call)  # as the traceback of an exception keeps it
        has_arrived.set()
        self.assertTrue(kept.sent < kept.deadline <= kept.sent + 1.001)
        threading.Thread(target=serve, args=[server], daemon=True).start()
        self.assertEqual(caller.call("n1", "echo", "next", timeout=60), b"next")

    def test_an_answer_wakes_only_its_own_thread(self):
        server, caller = self.start(calls=True), self.start()
        switches = []

        def call_slowly():
            before, began = resource.getrusage(resource.RUSAGE_THREAD).ru_nvcsw, time.monotonic()
            caller.call("n1", "slow", timeout=HOUR)
            waited = time.monotonic() - began  # the thread also wakes once a second
            switches.append(resource.getrusage(resource.RUSAGE_THREAD).ru_nvcsw - before - 10 * waited)

        waiter = threading.Thread(target=call_slowly, daemon=True)
        waiter.start()
        slow = next_of(server, quorumor.Call)
        threading.Thread(target=serve, args=[server], daemon=True).start()
        for _ in range(1000):
            caller.call("n1", "echo", timeout=60)
        slow.answer("")
        waiter.join()
        self.assertLess(switches[0], 200)

    def test_rules_can_be_replaced(self):
        server, caller = self.start(True, calls=True), self.start()
        server.set_allow([quorumor.Allow("query:echo", "role:ops")])
        self.assertRaises(quorumor.UsageError, server.set_allow, [quorumor.Allow("nonsense:", "role:ops")])
        self.assertIs(self.error_of(caller, "n1", "echo").status, CallStatus.REFUSED)
        server.set_allow([])
        self.assertEqual(caller.call("n1", "echo", "again"), b"again")

    def test_roles_and_round_trips(self):
        self.start(tags={"role": "ops"})
        node = self.start(preset="local")
        eventually(lambda: (trip := node.round_trip("n1")) and trip.measured and 0 < trip.time < 10)
        own, other = node.nearest()
        self.assertEqual((own.member.name, other.member.roles), ("n2", ["keymaster", "voter"]))
        self.assertGreater(other.round_trip.time, 0)
        self.assertRaisesRegex(quorumor.Error, "nobody", node.round_trip, "nobody")

    def test_ctrl_c_ends_waits(self):
        self.start(queries=True, ignore_messages=True)
        node = self.start()
        self.addCleanup(signal.signal, signal.SIGALRM, signal.signal(signal.SIGALRM, signal.default_int_handler))
        for wait in (lambda: node.call("n1", "slow", timeout=60), lambda: node.query("slow", timeout=60),
                     lambda: next_of(node, quorumor.Message)):
            begun = time.monotonic()
            with self.assertRaises(KeyboardInterrupt):
                signal.setitimer(signal.ITIMER_REAL, 0.3)
                wait()
            self.assertLess(time.monotonic() - begun, 30)
        node.send("n1", "still-works")

    def test_only_receive_acknowledges_a_message(self):
        receiver, sender = self.start(), self.start()
        with futures.ThreadPoolExecutor() as pool:
            sends = []
            for name in ("first", "second"):
                sends.append(pool.submit(sender.send, "n1", name, timeout=HOUR))
                eventually(lambda: receiver.stats()["deliveries_untaken"] == len(sends))
            with mock.patch("quorumor._values.Message", side_effect=KeyboardInterrupt):
                self.assertRaises(KeyboardInterrupt, list, receiver)
            receiver.members()  # a turn of the node's thread, in which a take would arrive
            self.assertEqual(receiver.stats()["deliveries_untaken"], 2)
            self.assertEqual(next_of(receiver, quorumor.Message).name, "first")
            sends[0].result(60)
            receiver.close()
            self.assertNotIn(quorumor.Message, map(type, receiver))
            self.assertIsInstance(sends[1].exception(60), quorumor.Error)

    def test_ignored_messages_are_not_queued(self):
        node = self.start(ignore_messages=True)
        node.send("n1", "job")
        node.close()
        self.assertNotIn(quorumor.Message, map(type, node))

    def test_nodes_and_calls_may_be_open_at_exit(self):
        program = """if True:
            import contextlib, threading, quorumor
            first, second = (quorumor.Node(quorumor.Options(test_cluster="exit", calls=True)) for _ in range(2))
            def call():
                with contextlib.suppress(quorumor.Error):
                    second.call("n1", "slow", timeout=3600)
            second.wait_joined()
            threading.Thread(target=call, daemon=True).start()
            unanswered = next(item for item in first if isinstance(item, quorumor.Call))"""
        with tempfile.TemporaryDirectory() as folder:
            done = subprocess.run([sys.executable, "-B", "-c", program], env=dict(os.environ, TMPDIR=folder),
                                  capture_output=True, timeout=120)
            self.assertEqual((done.returncode, done.stderr, os.listdir(folder)), (0, b"", []))

    def test_the_package_has_the_syntax_of_python_3_9(self):
        for file in Path(quorumor.__file__).parent.glob("*.py"):
            ast.parse(file.read_text(), file.name, feature_version=(3, 9))


class Asynchronous(Case):
    def run_with_node(self, test):
        async def main():
            async with node:
                await node.wait_joined()
                await asyncio.wait_for(test(node), 120)

        node = quorumor.AsyncNode(self.options())  # before the loop exists
        asyncio.run(main())

    def test_each_call_gets_its_own_answer(self):
        async def test(node):
            requests = [b"%d" % number for number in range(300)]
            answers = await asyncio.gather(*(node.call("n1", "echo", each, timeout=60) for each in requests))
            self.assertEqual(answers, requests)

        self.start(True, calls=True)
        self.run_with_node(test)

    def test_open_calls_need_no_threads_and_delay_nothing(self):
        async def test(node):
            threads = threading.active_count()
            *cancelled, last = [asyncio.create_task(node.call("n1", "slow", timeout=HOUR)) for _ in range(40)]
            self.assertEqual(len(await node.members()), 2)
            await node.send("n1", "job")
            unanswered = [next_of(server, quorumor.Call) for _ in range(40)]
            self.assertLessEqual(threading.active_count(), threads)
            for task in cancelled:
                task.cancel()
            await asyncio.wait(cancelled)
            unanswered[0].answer("too late")
            await node.close()
            with self.assertRaises(quorumor.CallError) as raised:
                await last
            self.assertEqual((raised.exception.status, raised.exception.code), ("may_have_run", "closed"))

        server = self.start(calls=True, ignore_messages=True)
        self.run_with_node(test)


if __name__ == "__main__":
    unittest.main()
