#!/usr/bin/env python3
"""What an agent's log and a debug bundle tell, and what they must not: addresses, but no payload or answer.

    private_data.py PATH_TO_QUORUMOR
"""
import hashlib
import json
import os
import pathlib
import re
import sys
import unittest

from agents import Place, end_well_on_signals, free_port, wait

PROGRAM = os.path.abspath(sys.argv.pop(1))
PATIENCE = 60
CONFIGURATION = """
[[handler]]
on = ["call:good", "query:good"]
shell = "echo secret-answer; echo secret-remark >&2"

[[handler]]
on = ["call:bad", "query:bad"]
shell = "echo secret-failure; echo secret-error >&2; exit 3"

[[handler]]
on = ["user:note", "message:note"]
shell = "cat"

[[health_check]]
name = "db"
shell = "echo secret-check"
"""


class PrivateData(unittest.TestCase):
    def setUp(self):
        p = self.p = Place(PROGRAM)
        self.addCleanup(p.close)
        p.authority()
        p.node("n1", roles=["keymaster"])
        pathlib.Path(p.path("n1.toml")).write_text(CONFIGURATION)
        p.start("n1", bootstrap=True, more=["--config", p.path("n1.toml")])
        p.run("wait", "--dir", p.path("n1"))

    def at(self, name, *words):
        done = self.p.call(*words, "--dir", self.p.path(name))
        return done.returncode, done.stdout

    def join(self, name, *more, roles=()):
        if not os.path.exists(self.p.path(name)):
            self.p.node(name, roles=roles)
        self.p.start(name, join=["n1"], more=more)
        self.p.run("wait", "--members", "2", "--dir", self.p.path(name))

    def wait_for_line(self, pattern):
        wait(lambda: re.search(pattern, self.p.log("n1")), PATIENCE, pattern)

    def test_answers_and_payloads_reach_only_their_readers(self):
        p = self.p
        self.join("n2", roles=["ops"])
        wait(lambda: p.all_alive(["n1", "n2"]), PATIENCE)
        self.assertEqual(self.at("n2", "call", "n1", "good", "secret-request"), (0, "secret-answer\n"))
        self.assertEqual(self.at("n2", "call", "n1", "bad"), (1, "secret-failure\nsecret-error\n"))
        self.assertIn("n1: secret-answer\n  secret-remark\n", self.at("n2", "query", "good", "secret-question")[1])
        code, answers = self.at("n2", "query", "bad")  # n2 has no handler, and only acknowledges
        self.assertEqual((code, "secret-failure" in answers), (1, True), answers)
        self.at("n2", "event", "note", "secret-event")
        self.at("n2", "send", "n1", "note", "secret-message")
        self.at("n1", "state", "set", "key", "secret-value")
        for output in ("secret-event", "secret-message", "secret-check", "for query:bad.*exit code 3"):
            self.wait_for_line(output)
        # The remark is no part of the call's answer, but it is a part of the query's.
        self.assertEqual(sorted(re.findall(r"secret-\w+", p.log("n1"))),
                         ["secret-check", "secret-event", "secret-message", "secret-remark"])

        for name in ("n1", "n2"):
            self.assertEqual(self.at(name, "debug", "bundle", "--out", p.path(name + ".bundle"))[0], 0)
            for file in pathlib.Path(p.path(name + ".bundle")).iterdir():
                self.assertNotIn("secret-", file.read_text(), file)
                self.assertNotIn(hashlib.sha256(b"secret-message").hexdigest(), file.read_text(), file)
        bundle = pathlib.Path(p.path("n1.bundle"))
        for kept in ("for message:note from n2: done after", "exit code 3", "health check db is passing"):
            self.assertIn(kept, (bundle / "log.ndjson").read_text())
        self.assertEqual(json.loads((bundle / "status.json").read_text())["health_checks"][0]["status"], "passing")

    def test_the_log_has_the_address_at_a_join_and_after_a_restart(self):
        p = self.p
        self.join("n2")
        member = rf"member n2 \({p.ask('n2', 'status')['id']}\) is at "
        self.wait_for_line(f"{member}{p.address('n2')}\n")
        p.run("leave", "--dir", p.path("n2"))
        p.agents["n2"].wait(PATIENCE)
        p.ports["n2"] = free_port()
        self.join("n2")
        self.wait_for_line(member + p.address("n2"))
        self.wait_for_line(member + r"\S+ after a restart")

    def test_the_log_has_the_source_of_a_member_that_claims_another_address(self):
        self.join("n2", "--advertise", f"127.0.0.9:{free_port()}")
        self.wait_for_line(r"member n2 \(\w+\) is at 127\.0\.0\.9:")
        self.wait_for_line(r"member n2 \(\w+\) .*; its traffic comes from 127\.0\.0\.1:")


if __name__ == "__main__":
    end_well_on_signals()
    unittest.main()
