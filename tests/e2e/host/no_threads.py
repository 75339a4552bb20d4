#!/usr/bin/env python3
"""An agent whose system call filter refuses clone3, as that of an older systemd does: no_threads.py QUORUMOR"""
import errno
import platform
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from agents import free_port, wait

PROGRAM = ""
UNIT = Path(__file__).resolve().parents[3] / "packaging/systemd/quorumor.service"
# Runs its further arguments under a filter that answers clone3, which has the number 435 everywhere, with an error.
FILTERED = """
import ctypes, os, struct, sys
steps = [(0x20, 0, 0, 0), (0x15, 0, 1, 435), (6, 0, 0, 0x50000 | int(sys.argv[1])), (6, 0, 0, 0x7fff0000)]
code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
libc = ctypes.CDLL(None)
assert libc.prctl(38, 1, 0, 0, 0) == 0  # PR_SET_NO_NEW_PRIVS
assert libc.prctl(22, 2, struct.pack("HP", len(steps), ctypes.addressof(code)), 0, 0) == 0  # PR_SET_SECCOMP
os.execv(sys.argv[2], sys.argv[2:])
"""


@unittest.skipUnless(platform.machine() == "x86_64", "glibc 2.36 uses clone3 only on x86")
class NoThreads(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="quorumor-threads-")
        self.addCleanup(folder.cleanup)
        self.folder = folder.name
        for line in ("authority init --label threads --out ca", "node init --dir n",
                     "authority admit --authority ca --name n --dir n --role keymaster"):
            self.assertTrue(self.succeeds(line))

    def succeeds(self, line):
        return subprocess.run([PROGRAM, *line.split()], cwd=self.folder, capture_output=True).returncode == 0

    def start(self, error):
        command = [sys.executable, "-c", FILTERED, str(error), PROGRAM, "agent", "--dir", "n", "--bootstrap",
                   "--bind", f"127.0.0.1:{free_port()}"]
        agent = subprocess.Popen(command, cwd=self.folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.addCleanup(agent.communicate)
        self.addCleanup(agent.kill)
        return agent

    def test_the_agent_names_the_cause_and_does_not_start(self):
        for error, advice in ((errno.EPERM, "clone3"), (errno.EAGAIN, "ulimit -u")):
            agent = self.start(error)
            self.assertEqual(agent.wait(60), 1)
            self.assertRegex(agent.stdout.read(), f"cannot start a thread: .*{advice}")

    def test_the_answer_of_the_unit_lets_threads_start(self):
        (name,) = re.findall(r"^SystemCallErrorNumber=(\w+)$", UNIT.read_text(), re.MULTILINE)
        self.start(getattr(errno, name))
        wait(lambda: self.succeeds("state set key value --dir n"), 60)


if __name__ == "__main__":
    PROGRAM = str(Path(sys.argv.pop(1)).resolve())
    unittest.main()
