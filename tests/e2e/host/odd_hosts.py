#!/usr/bin/env python3
"""Whatever clock, limits and environment a host has, the programs work or end with a message. None aborts.

    odd_hosts.py PATH_TO_QUORUMOR PATH_TO_QUORUMOR_SIM
"""
import os
import resource
import struct
import subprocess
import sys
import time
import unittest
from pathlib import Path

from agents import Place, die_with_parent, end_well_on_signals, free_port, wait

PROGRAM = SIMULATOR = ""
YEAR = 31_556_952
# Linux accepts times from 1970 to 2232. An authority signs until 2200.
TIMES = (5, 230 * YEAR - 86400, 262 * YEAR)


def limit(kind, value):
    return lambda: resource.setrlimit(kind, (value, value))


class OddHosts(unittest.TestCase):
    def setUp(self):
        self.place = Place(PROGRAM)
        self.addCleanup(self.place.close)
        self.place.authority()
        self.place.node("n1", roles=["keymaster"])

    def call(self, line, variables=None, before=None, program=None):
        done = subprocess.run([program or PROGRAM, *line.split()], cwd=self.place.root, preexec_fn=before, timeout=120,
                              env={**os.environ, **(variables or {})}, capture_output=True, text=True, errors="replace")
        self.assertGreaterEqual(done.returncode, 0, f"{line}: {done.stderr}")
        return done

    def start(self, line, variables=None, before=None):
        """Returns once the agent answers or has ended. `line` begins with its directory."""
        name = line.split()[0]
        with open(self.place.path(name + ".log"), "wb") as log:
            agent = self.place.agents[name] = subprocess.Popen(
                [PROGRAM, "agent", "--bind", f"127.0.0.1:{free_port()}", "--dir", *line.split()], cwd=self.place.root,
                env={**os.environ, **(variables or {})}, stdout=log, stderr=log,
                preexec_fn=lambda: (die_with_parent(), before and before()))
        wait(lambda: agent.poll() is not None or self.place.ask(name, "status"), 30)

    def stop(self, name):
        agent = self.place.agents[name]
        was_running = agent.poll() is None
        agent.terminate()
        self.assertGreaterEqual(agent.wait(60), 0, self.place.log(name))
        self.assertTrue(was_running or self.place.log(name))

    def set_clock(self, seconds):
        """Returns the variables that give a process this clock. Running processes follow."""
        library, offset = self.place.path("clock.so"), Path(self.place.path("offset"))
        if not offset.exists():
            source = Path(__file__).parents[1] / "views" / "stepped_clock.c"
            subprocess.run(["cc", "-shared", "-fPIC", "-o", library, source], check=True)
            offset.touch()
        with offset.open("r+b") as file:
            file.write(struct.pack("q", seconds - int(time.time())))
        return {"LD_PRELOAD": library, "STEPPED_CLOCK": str(offset)}

    def test_commands_and_starts_at_any_time(self):
        for seconds in TIMES:
            clock = self.set_clock(seconds)
            new = f"t{seconds}"
            for line in (f"init --dir {new} --name a --authority {new}-authority", f"node init --dir {new}-b",
                         f"authority admit --authority authority --name {new} --dir {new}-b --role keymaster",
                         f"authority invite --authority authority --name x-* --introduce 127.0.0.1 --out {new}.invite",
                         f"authority revoke {new} --reason test --authority authority --out {new}.order",
                         f"authority renew --all --authority authority --out {new}.renewals", "doctor --dir n1"):
                self.call(line, clock)
            for name in (new, new + "-b", "n1"):
                self.start(f"{name} --bootstrap", clock)
                self.stop(name)

    def test_a_running_agent_whose_clock_is_set_to_any_time(self):
        Path(self.place.path("agent.toml")).write_text("[bootstrap]\nepoch_interval_min = '1s'\n", encoding="ascii")
        self.start("n1 --bootstrap --views --config agent.toml", self.set_clock(int(time.time())))
        wait(lambda: self.call("keys rotate --keep --dir n1").returncode == 0, 30)
        for seconds in reversed(TIMES):
            self.set_clock(seconds)
            for line in ("keys retire 1", "event deploy", "state set key value", "tags --set a=b",
                         "query ping --timeout 1s", "keys rotate --timeout 1s", "check", "metrics"):
                self.call(line + " --dir n1")
        self.stop("n1")

    def test_any_environment(self):
        variables = {"LC_ALL": "xx_XX.none", "TZ": "\udcff", "HOME": "", "TMPDIR": "/missing", "COLUMNS": "-1",
                     "NOTIFY_SOCKET": "@quorumor-test-nobody", "WATCHDOG_USEC": str(2**63 - 1),
                     "OPENSSL_CONF": "/missing", "QUORUMOR_\udcff": "\udcff"}
        self.start("n1 --bootstrap", variables)
        self.assertEqual(self.call("members --dir n1", variables).returncode, 0, self.place.log("n1"))
        self.stop("n1")

    def test_any_limit(self):
        for kind, value in ((resource.RLIMIT_NOFILE, 5), (resource.RLIMIT_NOFILE, 64), (resource.RLIMIT_FSIZE, 200),
                            (resource.RLIMIT_STACK, 1 << 45)):
            self.start("n1 --bootstrap", before=limit(kind, value))
            self.stop("n1")

    def test_the_simulator_says_that_it_lacks_memory(self):
        done = self.call("run crash --set cluster.nodes=4000 --fast-crypto", program=SIMULATOR,
                         before=limit(resource.RLIMIT_DATA, 80 << 20))
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn("out of memory", done.stderr)


if __name__ == "__main__":
    PROGRAM, SIMULATOR = os.path.abspath(sys.argv.pop(1)), os.path.abspath(sys.argv.pop(1))
    end_well_on_signals()
    unittest.main()
