#!/usr/bin/env python3
"""A keymaster whose disk is full, and one that is killed around its rotations.

    full_disk.py PATH_TO_QUORUMOR [unittest's words]

The disk is a small tmpfs in a mount namespace of this test's own, where that is allowed; a limit on the size of files
does the same everywhere.
"""
import os
import random
import resource
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest

from agents import Followed, Place, end_well_on_signals, wait

PROGRAM = ""
IN_NAMESPACE = "QUORUMOR_TEST_MOUNTS"
ROUNDS = 12


def enter_namespace():
    """Starts this script again where it may mount; if that is not allowed, goes on without."""
    if os.environ.get(IN_NAMESPACE) or not shutil.which("unshare"):
        return
    words = ["unshare", "--map-root-user", "--mount"]
    if subprocess.run([*words, "true"], capture_output=True, check=False).returncode == 0:
        os.environ[IN_NAMESPACE] = "1"
        os.execvp(words[0], [*words, sys.executable, *sys.argv])


class FullDisk(unittest.TestCase):
    def setUp(self):
        self.place = Place(PROGRAM)
        self.addCleanup(self.place.close)
        self.config = self.place.path("agent.toml")
        with open(self.config, "w", encoding="utf-8") as out:
            out.write("preset = 'local'\n[bootstrap]\nepoch_interval_min = '1s'\n")

    def form(self):
        self.names, _ = self.place.cluster(3, more=["--config", self.config])
        time.sleep(1.2)  # the minimum interval

    def epochs(self):
        return {name: (self.place.ask(name, "status") or {}).get("epoch") for name in self.names}

    def all_at(self, epoch):
        return all(at == str(epoch) for at in self.epochs().values())

    def rotate(self):
        return self.place.call("keys", "rotate", "--dir", self.place.path("n1"))

    def metric(self, name):
        text = self.place.run("metrics", "--dir", self.place.path("n1"))
        return int(next(line.split()[1] for line in text.splitlines() if line.startswith(name + " ")))

    def refuses_and_lives(self, reason):
        p = self.place
        done = self.rotate()
        self.assertEqual(done.returncode, 1, done)
        line = done.stderr.strip()
        self.assertEqual(len(line.splitlines()), 1, line)
        for part in ("no epoch has begun", os.path.join(p.path("n1"), "ring"), reason):
            self.assertIn(part, line)
        self.assertIsNone(p.agents["n1"].poll())
        time.sleep(1)
        self.assertTrue(self.all_at(1), self.epochs())
        wait(lambda: p.all_alive(self.names), 20)
        disk = p.ask("n1", "status")["disk"]
        self.assertTrue(disk["failing"])
        self.assertIn(reason, disk["last_failure"]["message"])
        self.assertRegex(p.run("status", "--dir", p.path("n1")), r"(?m)^disk +FAILING, last at .*" + reason)
        self.assertGreaterEqual(self.metric("quorumor_driver_write_failures_total"), 1)
        self.assertEqual(self.metric("quorumor_disk_failing"), 1)

    def works_again(self):
        p = self.place
        done = self.rotate()
        self.assertEqual(done.returncode, 0, done.stderr)
        wait(lambda: self.all_at(2), 10)
        wait(lambda: not p.ask("n1", "status")["disk"]["failing"], 20)  # a failed write of `members` is retried later
        self.assertEqual(self.metric("quorumor_disk_failing"), 0)
        self.assertIn("writes again", p.run("status", "--dir", p.path("n1")))
        p.agents["n1"].kill()
        p.agents["n1"].wait()
        p.start("n1", join=["n2"], more=["--config", self.config])
        wait(lambda: p.all_alive(self.names) and self.all_at(2), 20)

    @unittest.skipUnless(os.environ.get(IN_NAMESPACE), "this machine does not allow a mount namespace")
    def test_a_full_disk(self):
        folder = self.place.path("n1")
        os.mkdir(folder, 0o700)
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=256k,mode=0700", "none", folder], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", folder], check=False)
        self.form()
        filler = os.path.join(folder, "filler")
        with self.assertRaises(OSError), open(filler, "wb", buffering=0) as out:
            while True:
                out.write(bytes(512))
        self.refuses_and_lives("No space left on device; free some space and try again")
        errors = [line for line in self.place.log("n1").splitlines() if " error " in line]
        self.assertTrue(any("No space left on device" in line for line in errors), self.place.log("n1"))
        self.assertLess(len(errors), 5, errors)
        os.unlink(filler)
        self.works_again()

    @unittest.skipUnless(os.environ.get(IN_NAMESPACE), "this machine does not allow a mount namespace")
    def test_a_start_waits_for_space_and_an_idle_node_notices_missing_inodes(self):
        p, folder = self.place, self.place.path("n1")
        os.mkdir(folder, 0o700)
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64m,nr_inodes=40,mode=0700", "none", folder], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", folder], check=False)
        p.authority()
        p.node("n1", roles=["keymaster"])
        with open(os.path.join(folder, "filler"), "wb") as filler:
            os.posix_fallocate(filler.fileno(), 0, shutil.disk_usage(folder).free)
        p.start("n1", bootstrap=True)
        wait(lambda: "No space" in (p.ask("n1", "status") or {}).get("waiting_for", ""), 10)
        os.unlink(filler.name)
        p.run("wait", "--dir", folder)

        def fails_without_inodes():  # a temporary file of the agent may give one back
            with self.assertRaises(OSError):
                while True:
                    tempfile.mkdtemp(dir=filler.name)
            return "FAILED  disk" in p.call("check", "--disk-free", "1", "--dir", folder).stdout
        os.mkdir(filler.name)
        wait(fails_without_inodes, 1)
        shutil.rmtree(filler.name)
        wait(lambda: not p.ask("n1", "status")["disk"]["failing"], 20)

    def test_a_limit_on_file_sizes(self):
        self.form()
        pid = self.place.agents["n1"].pid
        before = resource.prlimit(pid, resource.RLIMIT_FSIZE)
        resource.prlimit(pid, resource.RLIMIT_FSIZE, (64, before[1]))
        self.refuses_and_lives("File too large")
        resource.prlimit(pid, resource.RLIMIT_FSIZE, before)
        self.works_again()

    def test_a_key_that_cannot_rotate_fails_the_check(self):
        p = self.place
        with open(self.config, "w", encoding="utf-8") as out:
            out.write("preset = 'local'\nrotate_interval = '2s'\n[bootstrap]\nepoch_interval_min = '1s'\n")
        p.cluster(1, more=["--config", self.config])
        notices = Followed(os.path.join(p.path("n1"), "agent.sock"))
        pid = p.agents["n1"].pid
        resource.prlimit(pid, resource.RLIMIT_FSIZE, (64, resource.prlimit(pid, resource.RLIMIT_FSIZE)[1]))
        wait(lambda: any("rotation_overdue" in event.values() for _, event in notices.events), 20)
        self.assertRegex(p.call("check", "--dir", p.path("n1")).stdout,
                         r"FAILED +keymasters +the newest key is older than twice rotate_interval \(2s\): .* disk")
        self.assertEqual(self.metric("quorumor_rotate_interval_seconds"), 2)
        self.assertGreaterEqual(self.metric("quorumor_epoch_age_seconds"), 4)

    def test_a_keymaster_killed_around_its_rotations_loses_no_key(self):
        self.form()
        p, chance, epoch, began = self.place, random.Random(7), 1, 0
        for _ in range(ROUNDS):
            command = subprocess.Popen([PROGRAM, "keys", "rotate", "--dir", p.path("n1")], stdout=subprocess.DEVNULL,
                                       stderr=subprocess.DEVNULL)
            time.sleep(0.3 * chance.random() ** 2)
            p.agents["n1"].send_signal(signal.SIGKILL)
            p.agents["n1"].wait()
            command.wait(timeout=20)
            p.start("n1", join=["n2"], more=["--config", self.config])
            wait(lambda: p.all_alive(self.names) and len(set(self.epochs().values())) == 1, 30)
            now = int(self.epochs()["n1"])
            self.assertIn(now - epoch, (0, 1))
            began += now - epoch
            epoch = now
            time.sleep(1.1)
        wait(lambda: p.ask("n1", "status")["joined"], 10)  # after so many restarts the others are busy for some seconds
        rotated = self.rotate()
        self.assertEqual(rotated.returncode, 0, rotated)
        wait(lambda: self.all_at(epoch + 1), 10)
        print(f"{began} of {ROUNDS} rotations outlived the kill", file=sys.stderr)


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv[1])
    enter_namespace()
    sys.argv.pop(1)
    end_well_on_signals()
    unittest.main()
