"""Test clusters, the wait for the join, and the errors that a first program meets."""
import asyncio
import os
import shutil
import signal
import socket
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

import quorumor


def eventually(condition):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline, "the condition never held"
        time.sleep(0.05)


class FirstSteps(unittest.TestCase):
    def setUp(self):
        self.folder = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)
        self.enterContext(mock.patch.dict(os.environ, TMPDIR=str(self.folder)))

    def start(self, test_cluster="one", **options):
        node = quorumor.Node(quorumor.Options(test_cluster=test_cluster, **options))
        self.addCleanup(node.close)
        return node

    def test_concurrent_starts_form_one_cluster_and_leave_no_files(self):
        with ThreadPoolExecutor(3) as threads:
            nodes = list(threads.map(lambda _: self.start(views=True, voters=True), range(3)))
        for node in nodes:
            node.wait_joined()
            node.broadcast("hello")
            self.assertRegex(*node.endpoints(), r"^127\.0\.0\.1:")
        eventually(lambda: nodes[0].quorum().voters == 3)
        self.assertEqual({member.name for member in nodes[0].members()}, {"n1", "n2", "n3"})
        self.assertEqual(len(os.listdir(self.folder)), 3)
        for node in nodes:
            node.close()
        self.assertEqual(os.listdir(self.folder), [])
        self.assertRaises(quorumor.ClosedError, nodes[0].wait_joined)

    def test_errors_have_codes(self):
        def code_of(call, *arguments):
            with self.assertRaises(quorumor.Error) as raised:
                call(*arguments)
            return raised.exception.code

        node = self.start()
        node.wait_joined()
        self.assertIs(code_of(node.send, "nobody", "job", b""), quorumor.ErrorCode.NOT_FOUND)
        self.assertEqual(code_of(node.broadcast, "a\0"), "invalid")
        node.close()
        self.assertEqual(code_of(node.broadcast, "late"), "closed")

    def test_a_cluster_lasts_until_its_last_node_closes(self):
        first, second = self.start(), self.start()
        authority = first.term().authority
        self.assertNotEqual(self.start("other").term().authority, authority)
        second.wait_joined()
        first.close()
        third = self.start()
        third.wait_joined()
        self.assertEqual((third.members()[0].name, third.term().authority), ("n3", authority))
        second.close()
        third.close()
        self.assertNotEqual(self.start().term().authority, authority)

    def test_asyncio(self):
        async def main():
            async with quorumor.AsyncNode(quorumor.Options(test_cluster="one")) as node:
                await node.wait_joined()
                self.assertEqual(len(await node.members()), 2)

        self.start()
        asyncio.run(main())

    def test_wrong_options_leave_no_files(self):
        self.start(name="web")
        for text, options in (("has a node named web", {"name": "web"}), ("name must be", {"name": "a b"}),
                              ("leave them unset", {"directory": self.folder}), ("no setting", {"settings": {"x": 1}}),
                              ("set the option directory", {"test_cluster": ""})):
            self.assertRaisesRegex(quorumor.UsageError, text, self.start, **options)
        self.assertEqual(len(os.listdir(self.folder)), 1)

    def test_an_empty_directory_needs_no_backup(self):
        with self.assertRaisesRegex(quorumor.Error, "holds no node yet; .*option invitation.*option test_cluster"):
            self.start("", directory=self.folder, bind="127.0.0.1:0")

    def test_a_node_that_cannot_join_says_why(self):
        admitted = self.start()
        (directory,) = self.folder.iterdir()
        copy = tempfile.mkdtemp(dir=self.folder)
        for name in ("identity", "credential"):
            shutil.copy(directory / name, copy)
        admitted.close()
        closed = self.enterContext(socket.socket())
        closed.bind(("127.0.0.1", 0))
        seed = "%s:%d" % closed.getsockname()
        node = self.start("", directory=copy, bind="127.0.0.1:0", join=seed)
        for send in (node.broadcast, node.query, lambda name: node.send("n2", name)):
            self.assertRaisesRegex(quorumor.Error, "not joined a cluster yet; call wait_joined first", send, "hello")
        eventually(lambda: getattr(node.receive(0), "kind", "") == "join_failed")
        self.assertRaisesRegex(quorumor.Error, f"not joined within 50ms .*{seed}", node.wait_joined, 0.05)
        signal.signal(signal.SIGALRM, signal.default_int_handler)
        with self.assertRaises(KeyboardInterrupt):
            signal.alarm(1)
            node.wait_joined(3600)


if __name__ == "__main__":
    unittest.main()
