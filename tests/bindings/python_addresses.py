"""Nodes take addresses as an agent does. python_test.py runs it in a network namespace: python_addresses.py PLACE"""
import sys
import unittest

import quorumor

PLACE = sys.argv.pop()


def start(name, **options):
    return quorumor.Node(quorumor.Options(f"{PLACE}/{name}", preset="local", **options))


class Addresses(unittest.TestCase):
    def wait_for_join(self, node):
        while (item := node.receive(60)) and getattr(item, "kind", "") != "joined":
            pass
        self.assertIsNotNone(item)

    def test_defaults(self):
        with start("first", advertise="127.0.0.1", bootstrap=True) as first:
            self.assertEqual(first.endpoints()[0], "0.0.0.0:7947")
            self.assertEqual(first.members()[0].endpoints, ["127.0.0.1:7947"])
            with start("second", bind="127.0.0.1:0", join="127.0.0.1:1") as second:
                second.join("127.0.0.1")
                self.wait_for_join(second)
            with start("second", bind="127.0.0.1:0", join=[" localhost ", "127.0.0.1"]) as second:
                self.wait_for_join(second)
        with start("first", bind="lo") as first:
            self.assertIn("127.0.0.1:7947", first.endpoints())

    def test_mistakes(self):
        for option, address, text in (("bind", "7947", "a port without a host"), ("bind", "::1", "needs brackets"),
                                      ("bind", "_q._udp.test", "a service"), ("join", "127.0.0.1:0", "port 0"),
                                      ("advertise", "a\x1b[2J", "not an address")):
            with self.assertRaisesRegex(quorumor.UsageError, f"the option {option}.*{text}"):
                start("first", **{option: address})


if __name__ == "__main__":
    unittest.main()
