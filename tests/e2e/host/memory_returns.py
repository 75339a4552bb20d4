#!/usr/bin/env python3
"""An agent's memory falls back after large events, messages, answers and states: memory_returns.py QUORUMOR"""
import os
import random
import sys
import unittest
from pathlib import Path

from agents import end_well_on_signals, wait
from data_cluster import PATIENCE, DataCluster

PROGRAM = ""
MIB = 1 << 20
SLACK = 12 * MIB
CONFIG = """
state_max = 1048576

[[handler]]
on = ["user", "message"]
shell = 'wc -c >> "$QUORUMOR_DIR.seen"'

[[handler]]
on = "query:big"
shell = 'head -c 16000000 /dev/urandom'
"""


class Memory(unittest.TestCase):
    def setUp(self):
        self.c = DataCluster(PROGRAM, config=CONFIG)
        self.addCleanup(self.c.close)
        self.c.form(2)
        self.idle = {name: self.resident(name) for name in self.c.names}

    def resident(self, name):
        status = Path(f"/proc/{self.c.agents[name].pid}/status").read_text(encoding="utf-8")
        return int(status.split("VmRSS:")[1].split()[0]) * 1024

    def handled(self, name):
        seen = Path(self.c.path(name + ".seen"))
        return len(seen.read_bytes().split()) if seen.exists() else 0

    def test_memory_falls_back(self):
        c, data = self.c, random.randbytes(16 * MIB)
        for turn in range(2):
            c.ok("n1", "event", "big", "--file", "-", "--ttl", "50s", given=data[turn * MIB + 1:])
            c.ok("n2", "send", "n1", "big", "--file", "-", "--timeout", "60s", given=data[turn * MIB + 2:])
            c.ok("n1", "state", "set", "big", "--file", "-", given=data[turn:1_000_000])
        self.assertGreater(len(c.ok("n2", "query", "big", "--node", "n1", "--timeout", "50s")), 16_000_000)
        c.ok("n1", "state", "delete", "big")
        wait(lambda: self.handled("n1") == 4 and self.handled("n2") == 2, PATIENCE)
        wait(lambda: all(self.resident(name) < self.idle[name] + SLACK for name in c.names), 3 * PATIENCE)


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    end_well_on_signals()
    unittest.main()
