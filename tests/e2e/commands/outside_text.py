#!/usr/bin/env python3
"""Outside bytes leave logs and JSON valid, and arguments arrive as typed: outside_text.py QUORUMOR"""
import json
import os
import subprocess
import sys
import unittest

from agents import end_well_on_signals, wait
from data_cluster import PATIENCE, DataCluster

PROGRAM = ""
CONFIG = 'log = "json"\n[[handler]]\non = "user"\nshell = "cat"\n'


def strict(data):
    return json.loads(data.decode())


class OutsideText(unittest.TestCase):
    def setUp(self):
        self.c = DataCluster(PROGRAM, config=CONFIG)
        self.addCleanup(self.c.close)
        self.c.form(1)

    def handler_lines(self):
        log = strict(self.c.request("n1", "GET", "/v1/history")[1])["log"]
        return [line["message"] for line in log if "done after" in line["message"]]

    def test_a_handlers_output(self):
        c = self.c
        for output in (("é" * 700 + "x").encode(), bytes(range(255, 0, -1))):
            c.ok("n1", "event", "text", "--file", "-", given=output)
        wait(lambda: len(self.handler_lines()) == 2, PATIENCE)
        self.assertNotIn("?", self.handler_lines()[0])
        with open(c.path("n1.log"), "rb") as log:
            self.assertTrue([strict(line) for line in log])
        made = c.ok("n1", "debug", "bundle", "--json", "--out", os.fsencode(c.path("bundle")) + b"\xff")
        self.assertTrue(strict(made)["directory"].endswith("bundle?"))

    def test_errors_that_quote_a_request(self):
        for target in ("/v1/why?name=%ff", "/v1/state/get?member=%c3&key=k", "/v1/state?%ff=1"):
            status, body = self.c.request("n1", "GET", target)
            self.assertGreaterEqual(status, 400)
            self.assertIn("error", strict(body))
        self.c.at("n1", b"\xffword").stderr.decode()

    def test_repeated_flags_and_arguments(self):
        def refusal(*words):
            done = subprocess.run([PROGRAM, *words], capture_output=True, text=True, timeout=PATIENCE, check=False)
            self.assertNotEqual(done.returncode, 0)
            return done.stderr

        for flags in (["--bind", "[::1]"], ["--join=[::1]"], ["--join", "[::1]:1", "[::1]"]):
            self.c.ok("n1", "config", "check", self.c.path("agent.toml"), *flags)
        self.assertIn("'[a,b]'", refusal("help", "[a,b]"))
        self.assertIn("'[a,b]'", refusal("version", "[a,b]"))
        for value in (b"[a,b]", b"[]", b"{}", b"%%", b"]\x01", b"\x01"):
            self.c.ok("n1", "state", "set", "k", value)
            self.assertEqual(self.c.ok("n1", "state", "get", "n1", "k"), value)


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    end_well_on_signals()
    unittest.main()
