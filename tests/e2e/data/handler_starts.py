#!/usr/bin/env python3
"""What handlers get after a start and after a reload: interrupted runs, the present, and missed deletions.

    handler_starts.py PATH_TO_QUORUMOR [unittest's words]
"""
import os
import resource
import signal
import subprocess
import sys
import unittest
from pathlib import Path

from agents import TOLERATE_STALLS, end_well_on_signals, wait
from data_cluster import PATIENCE, DataCluster
from full_disk import IN_NAMESPACE, enter_namespace

PROGRAM = ""
HOLD = "while [ -e $QUORUMOR_DIR.hold ]; do sleep 0.05; done"
JOB = "$SERF_USER_EVENT$QUORUMOR_MESSAGE"
KEY = "$QUORUMOR_STATE_CHANGE $QUORUMOR_FROM $QUORUMOR_STATE_KEY"


def handler(on, words, then=HOLD, more=""):
    """A handler that adds a line to `web.seen`."""
    return f"[[handler]]\non = '{on}'\nshell = 'echo {words} >> $QUORUMOR_DIR.seen; {then}'\n{more}\n"


class Starts(unittest.TestCase):
    """n1 and n2 send, and `web` has the handlers."""

    def setUp(self):
        self.c = DataCluster(PROGRAM)
        self.addCleanup(self.c.close)
        self.c.form(2)
        self.web, self.hold = Path(self.c.path("web")), Path(self.c.path("web.hold"))

    def configure(self, text):
        Path(self.c.path("web.toml")).write_text(TOLERATE_STALLS + text)

    def start(self, text=None):
        if text is not None:
            self.configure(text)
        if not (self.web / "identity").exists():
            self.c.node("web")
        self.c.start("web", join=["n1"], more=["--preset", "local", "--config", self.c.path("web.toml")])
        wait(lambda: self.c.all_alive_of(["n1", "web"]), PATIENCE)

    def stop(self, number=signal.SIGTERM):
        self.c.agents["web"].send_signal(number)
        self.c.agents["web"].wait(PATIENCE)

    def reload(self, text):
        before = self.c.log("web").count("configuration read again")
        self.configure(text)
        self.c.agents["web"].send_signal(signal.SIGHUP)
        wait(lambda: self.c.log("web").count("configuration read again") > before, PATIENCE)

    def seen(self):
        path = Path(self.c.path("web.seen"))
        return path.read_text().splitlines() if path.exists() else []

    def expect(self, *lines):
        wait(lambda: set(lines) <= set(self.seen()), PATIENCE, f"the lines {lines}")

    def test_an_interrupted_run_is_repeated_twice(self):
        self.hold.touch()
        self.start(handler("message", f"{JOB} $QUORUMOR_ATTEMPT"))
        self.c.ok("n1", "send", "web", "job", "")
        self.c.ok("n1", "send", "web", "next", "")
        for attempt, number in (1, signal.SIGTERM), (2, signal.SIGKILL), (3, signal.SIGKILL):
            self.expect(f"job {attempt}")
            self.stop(number)
            self.start()
        self.expect("next 1")
        self.assertEqual(self.seen(), ["job 1", "job 2", "job 3", "next 1"])
        self.assertIn("for message:job from n1: given up, because 3 attempts were interrupted", self.c.log("web"))
        self.assertEqual(int(self.c.ask("web", "status")["handlers"]["events_dropped"]), 1)

    def test_a_handler_without_repeat_runs_once_although_the_event_comes_again(self):
        self.hold.touch()
        self.start(handler("user", JOB, more="repeat = false"))
        self.c.ok("n1", "event", "reboot", "--ttl", "30m")
        self.expect("reboot")
        for number in signal.SIGKILL, signal.SIGTERM:
            self.stop(number)
            self.hold.unlink(missing_ok=True)
            (self.web / "members").unlink(missing_ok=True)  # it has the record of deliveries
            self.start()
        self.c.ok("n1", "event", "last")
        self.expect("last")
        self.assertEqual(self.seen(), ["reboot", "last"])
        self.assertIn("given up, because it was interrupted", self.c.log("web"))

    def test_a_run_that_a_stop_interrupts_is_given_up_once(self):
        self.hold.touch()
        self.start(handler("message", JOB, more="repeat = false"))
        self.c.ok("n1", "send", "web", "reboot", "")
        self.expect("reboot")
        for dropped in 1, 0:
            self.stop()
            self.start()
            self.assertEqual(int(self.c.ask("web", "status")["handlers"]["events_dropped"]), dropped)
        self.assertEqual(self.c.log("web").count("given up"), 1)

    def test_a_start_that_cannot_keep_its_dropped_runs_drops_none(self):
        self.hold.touch()
        self.start(handler("message", JOB))
        for name in "first", "second":
            self.c.ok("n1", "send", "web", name, "")
        self.stop(signal.SIGKILL)
        self.hold.unlink()
        (self.web / "pending.dropped").mkdir()  # the copy cannot take its name
        self.configure(handler("user", JOB))
        self.c.start("web", more=["--preset", "local", "--config", self.c.path("web.toml")])
        self.assertEqual(self.c.agents["web"].wait(PATIENCE), 1)
        self.start(handler("message", JOB))
        self.expect("second")

    def test_a_run_that_ends_after_the_directory_is_released_is_not_repeated(self):
        self.start(handler("user", JOB, f"[ {JOB} = last ] || {PROGRAM} leave"))
        self.c.ok("n1", "event", "retire")
        self.c.agents["web"].wait(PATIENCE)
        is_killed = "killed, because the agent ends" in self.c.log("web")  # only on a starved machine
        self.start(handler("user", JOB))
        self.c.ok("n1", "event", "last")
        self.expect("last")
        self.assertEqual(self.seen(), ["retire"] * (1 + is_killed) + ["last"])

    def test_a_handler_gets_the_end_of_the_ttl(self):
        self.start(handler("user", "$((QUORUMOR_EXPIRES - SERF_USER_LTIME))"))
        self.c.ok("n1", "event", "job", "--ttl", "10m")
        self.expect("600000")

    def test_a_reload_gives_the_present_to_new_handlers_alone(self):
        self.c.ok("n1", "state", "set", "file/a", "1")
        old = handler("member-join", "old $(cut -f 1)") + handler("state", f"old {KEY}")
        self.start(old)
        self.expect("old set n1 file/a")
        wait(lambda: {"web", "n1", "n2"} <= set(" ".join(self.seen()).split()), PATIENCE)
        before = self.seen()
        new = old + handler("member-join", "new $(cut -f 1)") + handler("state:file/", f"new {KEY}")
        self.reload(new)
        self.expect("new web n1 n2", "new set n1 file/a")
        self.reload(new + handler("user", JOB))
        self.c.ok("n1", "state", "delete", "file/a")
        self.expect("old delete n1 file/a", "new delete n1 file/a")
        self.assertEqual(len(self.seen()), len(before) + 4, self.seen())

    def test_waiting_runs_go_to_the_handlers_that_now_match(self):
        self.hold.touch()
        quick = handler("message:b", f"quick {JOB}", "true")
        self.start(handler("message", f"slow {JOB}") + quick)
        for name in "first", "a", "b":
            self.c.ok("n1", "send", "web", name, "")
        self.expect("slow first", "quick b")
        self.reload(quick + handler("message:a,message:b", f"new {JOB}", "true"))
        self.expect("new b")
        self.assertEqual(self.seen()[2:], ["new a", "new b"])

    def set_keys_and_stop(self):
        self.start(handler("state", KEY))
        for owner, key in ("n1", "kept"), ("n2", "gone"):
            self.c.ok(owner, "state", "set", key, "1")
        self.expect("set n1 kept", "set n2 gone")
        self.stop(signal.SIGKILL)

    def expect_one_deletion(self):
        self.expect("delete n2 gone")
        self.assertEqual([line for line in self.seen() if "delete" in line], ["delete n2 gone"])

    def test_a_state_handler_hears_that_the_last_key_was_deleted(self):
        self.set_keys_and_stop()
        self.c.ok("n2", "state", "delete", "gone")
        wait(lambda: b"gone" not in self.c.ok("n1", "state", "list"), PATIENCE)  # so that `web` never gets the value
        self.start()
        self.expect_one_deletion()

    def test_a_state_handler_hears_that_the_owner_was_revoked(self):
        self.set_keys_and_stop()
        self.c.run("authority", "revoke", "n2", "--reason", "stolen", "--authority", self.c.path("authority"),
                   "--out", self.c.path("order"))
        self.c.ok("n1", "apply", self.c.path("order"))
        self.start()
        self.expect_one_deletion()

    def test_a_state_handler_hears_of_a_lost_right_but_not_of_an_absent_owner(self):
        self.set_keys_and_stop()
        self.start()
        wait(lambda: self.c.has_stored_members("web", 2), PATIENCE)
        self.stop(signal.SIGKILL)
        for name in "n1", "n2":
            self.c.kill(name)
        self.configure(handler("state", KEY) + "[[allow]]\non = 'state'\nfrom = ['name:n1']\n")
        self.c.start("web", more=["--preset", "local", "--config", self.c.path("web.toml")])
        self.expect("delete n2 gone")
        self.stop()  # which runs what waits
        self.expect_one_deletion()

    def test_a_deletion_that_waits_at_a_stop_is_not_lost(self):
        self.set_keys_and_stop()
        self.hold.touch()
        self.start()
        wait(lambda: len(self.seen()) > 2 and b"gone" in self.c.ok("web", "state", "list"), PATIENCE)
        self.c.ok("n2", "state", "delete", "gone")
        wait(lambda: b"gone" not in self.c.ok("web", "state", "list"), PATIENCE)
        self.stop()
        self.hold.unlink()
        for name in "n1", "n2":
            self.c.kill(name)
        self.c.start("web", more=["--preset", "local", "--config", self.c.path("web.toml")])
        self.expect_one_deletion()

    def test_a_full_disk_delays_messages_but_neither_queries_nor_stored_runs(self):
        if not os.environ.get(IN_NAMESPACE):
            self.skipTest("mounts are not allowed")
        self.web.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=2m,mode=700", "none", self.web], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", self.web], check=True)
        self.hold.touch()
        self.start(handler("message,query", f"{JOB}$SERF_QUERY_NAME"))
        stored = [f"job{number}" for number in range(60)]
        for name in stored:
            self.assertEqual(self.c.request("n1", "POST", f"/v1/send?member=web&name={name}", b"")[0], 200)
        subprocess.run(f"cat /dev/zero > {self.web}/filler", shell=True, stderr=subprocess.PIPE, check=False)
        sent = self.c.at("n1", "send", "web", "late", "--file", "-", "--timeout", "1s", given=bytes(100_000))
        self.assertEqual(sent.returncode, 1)
        wait(lambda: "events and messages wait, because the disk has no room" in self.c.log("web"), PATIENCE)
        self.hold.unlink()
        self.expect(*stored)
        self.c.ok("n1", "query", "load", "--node", "web", "--timeout", "50s")
        self.assertEqual(self.seen(), [*stored, "load"])
        (self.web / "filler").unlink()
        self.expect("late")

    def test_a_message_above_a_quota_does_not_stop_the_stored_runs(self):
        self.hold.touch()
        self.start(handler("message", JOB))
        stored = [f"job{number}" for number in range(5)]
        for name in stored:
            self.c.ok("n1", "send", "web", name, "")
        agent = self.c.agents["web"].pid
        before = resource.prlimit(agent, resource.RLIMIT_FSIZE)
        resource.prlimit(agent, resource.RLIMIT_FSIZE, (200_000, before[1]))  # as a quota, it leaves the disk free
        sent = self.c.at("n1", "send", "web", "late", "--file", "-", "--timeout", "2s", given=bytes(250_000))
        self.assertEqual(sent.returncode, 1)
        wait(lambda: "events and messages wait" in self.c.log("web"), PATIENCE)
        self.hold.unlink()
        self.expect(*stored)
        resource.prlimit(agent, resource.RLIMIT_FSIZE, before)
        self.expect("late")


if __name__ == "__main__":
    enter_namespace()
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    end_well_on_signals()
    unittest.main()
