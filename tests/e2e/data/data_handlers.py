#!/usr/bin/env python3
"""Handlers for member state, and large payloads that wait across a crash: data_handlers.py QUORUMOR"""
import os
import random
import subprocess
import sys
import unittest
from pathlib import Path

from agents import end_well_on_signals, wait
from data_cluster import PATIENCE, DataCluster

PROGRAM = ""
HANDLERS = """
[[handler]]
on = "state:service/"
shell = 'echo "$QUORUMOR_FROM $QUORUMOR_STATE_CHANGE $QUORUMOR_STATE_KEY=$(cat)" >> "$QUORUMOR_DIR.state"'

[[handler]]
on = "*"
shell = 'echo "$SERF_EVENT" >> "$QUORUMOR_DIR.all"'

[[handler]]
on = ["message:file", "user:file"]
shell = '''
while [ -e "$QUORUMOR_DIR.hold" ] && kill -0 $PPID; do sleep 0.05; done
kill -0 $PPID && cat >> "$QUORUMOR_DIR.files"
'''
"""


class Handlers(unittest.TestCase):
    def setUp(self):
        self.c = DataCluster(PROGRAM, config=HANDLERS)
        self.addCleanup(self.c.close)
        self.c.form(2)

    def read(self, name):
        path = Path(self.c.path(name))
        return path.read_bytes() if path.exists() else b""

    def test_a_state_handler_gets_its_keys_and_a_catch_all_handler_none(self):
        c = self.c
        c.ok("n1", "send", "n2", "other", "")
        c.ok("n1", "state", "set", "load", "1")
        c.ok("n1", "state", "set", "service/db", "5432")
        wait(lambda: self.read("n2.state"), PATIENCE)
        c.ok("n1", "state", "delete", "service/db")
        wait(lambda: b"delete" in self.read("n2.state"), PATIENCE)
        self.assertEqual(self.read("n2.state"), b"n1 set service/db=5432\nn1 delete service/db=\n")
        c.ok("n1", "event", "last", "")
        wait(lambda: b"user" in self.read("n2.all"), PATIENCE)
        self.assertLessEqual(set(self.read("n2.all").split()), {b"member-join", b"member-update", b"user"})

    def test_a_start_waits_for_the_lock_that_a_killed_agents_child_still_holds(self):
        c = self.c
        c.kill("n2")
        with subprocess.Popen(["flock", c.path("n2/lock"), "sh", "-c", "echo; sleep 0.3"],
                              stdout=subprocess.PIPE) as child:
            child.stdout.readline()
            c.launch("n2")

    def test_a_message_and_an_event_wait_across_a_crash(self):
        c, message, event = self.c, random.randbytes(300_000), random.randbytes(200_000)
        hold = Path(c.path("n2.hold"))
        hold.touch()
        c.ok("n1", "send", "n2", "file", "--file", "-", given=message)
        c.ok("n1", "event", "file", "--file", "-", given=event)
        wait(lambda: len(self.read("n2/pending")) > len(message + event), PATIENCE)
        c.kill("n2")
        c.launch("n2")
        c.ok("n2", "wait")
        hold.unlink()  # by now the guard has killed the first attempt
        c.ok("n2", "event", "file", "end")
        wait(lambda: b"end\n" in self.read("n2.files")[len(message + event):], PATIENCE)
        got = self.read("n2.files")
        self.assertTrue(got == message + event + b"end\n", (len(got), got.find(message), got.find(event), c.log("n2")))


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    end_well_on_signals()
    unittest.main()
