#!/usr/bin/env python3
"""Three voters, whose directories are restored from backups: restored_voter.py QUORUMOR"""
import os
import pathlib
import shutil
import subprocess
import sys
import unittest

from agents import end_well_on_signals, wait
from view_cluster import ViewCluster

PROGRAM = ""
SECONDS = 90  # for each wait
VOTERS = ["n1", "n2", "n3"]


class RestoredVoter(unittest.TestCase):
    def setUp(self):
        self.c = ViewCluster(PROGRAM, preset="lan")
        self.addCleanup(self.c.close)
        for count, name in enumerate(VOTERS, 1):
            self.c.add(name, "--role", "voter", more=["--views", "--voters"] if count == 1 else [])
            self.c.agree(VOTERS[:count], seconds=SECONDS)
        # An agent shows a view before it has stored it, and the tests begin with a kill.
        files = [pathlib.Path(self.c.path(name), "views") for name in VOTERS]
        wait(lambda: all(file.exists() and b"\x02n3" in file.read_bytes() for file in files), SECONDS, "stored views")

    def start(self, *names):
        for name in names:
            self.c.launch(name, [other for other in VOTERS if other != name])

    def back_up(self, name):
        shutil.copytree(self.c.path(name), self.c.path(name + ".backup"), ignore=shutil.ignore_patterns("*.sock"))

    def restore(self, name):
        shutil.rmtree(self.c.path(name))
        os.rename(self.c.path(name + ".backup"), self.c.path(name))

    def has_lease(self, name):
        return self.c.call("leader", "--self", "--lease", "--dir", self.c.path(name)).returncode == 0

    def wait_for_check(self, name, text):
        wait(lambda: text in self.c.call("check", "--dir", self.c.path(name)).stdout, SECONDS, f"'{text}' at {name}")

    def test_a_restore_over_the_existing_files_gives_the_replaced_leader_no_lease(self):
        self.c.kill(*VOTERS)
        self.back_up("n3")
        self.start("n2", "n3")
        wait(lambda: self.has_lease("n2"), SECONDS, "two restarted voters to elect n2")
        self.c.kill("n2", "n3")
        subprocess.run(["cp", "-a", self.c.path("n3.backup") + "/.", self.c.path("n3")], check=True)
        self.start("n1", "n3")
        self.wait_for_check("n3", "bring voters back (n2)")
        self.wait_for_check("n1", "n3 [runs, but cannot vote]")
        self.assertFalse(self.has_lease("n1"))
        self.start("n2")
        self.c.agree(VOTERS, seconds=SECONDS)
        self.c.kill("n1", "n3")
        self.start("n3")
        wait(lambda: self.has_lease("n2"), SECONDS, "the confirmed voter to vote after a restart")

    def test_all_voters_are_restored_at_once(self):
        self.c.kill(*VOTERS)
        for name in VOTERS:
            self.back_up(name)
            self.restore(name)
        self.start(*VOTERS)
        wait(lambda: any(map(self.has_lease, VOTERS)), SECONDS)

    def test_check_names_the_way_out_for_files_that_were_only_moved(self):
        self.c.kill(*VOTERS)
        self.back_up("n1")
        self.restore("n1")
        self.start("n1", "n2")
        self.wait_for_check("n1", "remove `votes.stamp`")
        self.c.kill("n1")
        os.remove(self.c.path("n1/votes.stamp"))
        self.start("n1")
        wait(lambda: any(map(self.has_lease, ["n1", "n2"])), SECONDS)


if __name__ == "__main__":
    end_well_on_signals()
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main()
