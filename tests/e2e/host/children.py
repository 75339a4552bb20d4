#!/usr/bin/env python3
"""Checks, handlers and `render` stop all of a program's processes, say why, and reap as process 1.

    children.py PATH_TO_QUORUMOR

views/one_job.py has the same for `lead`."""
import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import unittest

from agents import wait
from rendering import RenderTest

SECONDS = 30
HAS_NAMESPACES = subprocess.run(["unshare", "--pid", "--fork", "--mount-proc", "true"],
                                capture_output=True).returncode == 0
# Starts a child, a child in another group, an orphan in another session, and one that ignores SIGTERM.
FAMILY = """exec 9> new; sleep 600 & echo $! >&9
bash -c 'set -m; sleep 600 & echo $! >&9'; setsid sh -c 'sleep 600 & echo $! >&9'
setsid sh -c 'trap "" TERM; sleep 600 & echo $! >&9'; mv -n new pids
"""
# A daemon that is not dumpable, as ssh-agent. It notes SIGTERM, and runs on.
HIDDEN = """import ctypes, os, pathlib, signal, sys, time
os.setsid()
ctypes.CDLL(None).prctl(4, 0, 0, 0, 0)
signal.signal(signal.SIGTERM, lambda *_: pathlib.Path(sys.argv[1]).write_text("TERM"))
with open("pids", "a") as file:
    print(os.getpid(), file=file)
time.sleep(600)
"""


def with_proc(options):
    """The words before a command that gets its own mount at /proc."""
    return ["unshare", "--mount", "sh", "-c", f'mount {options} none /proc && exec "$@"', "sh"]


def key_mappings(pid):
    """The writable mappings that are kept out of core dumps."""
    return re.findall(r"VmFlags:.* wr .* dd ", pathlib.Path(f"/proc/{pid}/smaps").read_text(encoding="utf-8"))


def is_running(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text(encoding="ascii").rpartition(") ")[2][0] != "Z"
    except OSError:
        return False


def children_of(pid):
    return subprocess.run(["ps", "-o", "pid=", "--ppid", str(pid)], capture_output=True, text=True).stdout.split()


class Children(RenderTest):
    def start_agent(self, config="", before=()):
        self.write("family", FAMILY)
        self.addCleanup(self.kill_family)
        self.place.authority()
        self.place.node("n1", roles=["keymaster"])
        words = self.place.agent_words("n1", bootstrap=True, more=["--config", self.write("agent.toml", config)])
        agent = self.spawn("agent", *before, *words)
        wait(lambda: self.place.ask("n1", "status"), SECONDS)
        return agent

    def start_check(self, shell, timeout="1h"):
        return self.start_agent(f"[[health_check]]\nname = 'c'\nshell = '{shell}'\ntimeout = '{timeout}'\n"
                                "interval = '1h'\nrise = 1\n")

    def start_handler(self, shell, timeout="1h", before=()):
        return self.start_agent(f"[[handler]]\non = 'member-join'\nshell = '{shell}'\ntimeout = '{timeout}'\n", before)

    def family(self):
        wait(lambda: self.read("pids"), SECONDS)
        return self.read("pids").split()

    def kill_family(self):
        for pid in filter(is_running, self.read("pids").split()):
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(pid), signal.SIGKILL)

    def expect_end(self, log, line):
        family = self.family()
        self.assertEqual(len(family), 4)
        wait(lambda: not any(map(is_running, family)), SECONDS, "the end of all processes")
        wait(lambda: line in self.read(log + ".log"), SECONDS, f"'{line}' in the log")

    def test_a_check_times_out(self):
        self.start_check(". ./family; wait", "5s")
        self.expect_end("agent", "health check c: killed, because it timed out after 5s")

    def test_a_check_passes_and_its_background_jobs_end(self):
        self.start_check(". ./family")
        self.expect_end("agent", "health check c: killed, because its program has left background jobs")
        wait(lambda: "health check c is passing" in self.read("agent.log"), SECONDS)

    def test_a_check_is_removed(self):
        agent = self.start_check(". ./family; wait")
        self.family()
        self.write("agent.toml", "")
        agent.send_signal(signal.SIGHUP)
        self.expect_end("agent", "health check c: killed, because the check has changed")

    def test_a_check_ends_with_the_agent(self):
        agent = self.start_check(". ./family; wait")
        self.family()
        agent.terminate()
        self.expect_end("agent", "health check c: killed, because the agent ends")

    def test_a_handler_times_out(self):
        self.start_handler(". ./family; wait", "5s")
        self.expect_end("agent", "killed after its time limit of 5s")

    def test_a_process_gets_one_sigterm_before_sigkill(self):
        """On a busy machine a run may be killed before it notes the signal, so this waits for two that do."""
        self.write("job", "trap 'echo $$ >> signals' TERM; while :; do sleep 0.05; done")
        self.start_agent("[[health_check]]\nname = 'c'\nshell = 'setsid sh job; true'\ntimeout = '1s'\n"
                         "interval = '100ms'\n")
        wait(lambda: len(self.read("signals").split()) >= 2, SECONDS)
        first, second = self.read("signals").split()[:2]
        self.assertNotEqual(first, second)
        self.assertFalse(is_running(first))

    def test_a_handler_ends_with_the_agent(self):
        agent = self.start_handler(". ./family; wait")
        self.family()
        agent.terminate()
        self.expect_end("agent", "killed, because the agent ends")

    def test_a_handler_ends_with_a_killed_agent(self):
        agent = self.start_handler(". ./family; wait")
        self.family()
        agent.kill()
        self.expect_end("agent", "because the process that ran it has died")

    def test_a_handler_keeps_its_background_jobs(self):
        agent = self.start_handler(". ./family")
        wait(lambda: "done after" in self.read("agent.log"), SECONDS)
        agent.terminate()
        agent.wait(SECONDS)
        self.assertEqual(len(list(filter(is_running, self.family()))), 4)

    def test_a_command_ends_with_render(self):
        self.start_agent()
        render = self.follow("hosts", "n1", "out", "--exec", ". ./family; wait")
        self.family()
        render.terminate()
        self.assertEqual(render.wait(SECONDS), -signal.SIGTERM)
        self.expect_end("out", "because render ends")

    def test_a_foreign_proc_still_lets_a_group_be_stopped(self):
        """Its ids mean other processes, so it must not be used."""
        if not HAS_NAMESPACES:
            self.skipTest("no PID namespaces here")
        outer = self.start_handler("sleep 600 & wait", "1s", ["unshare", "--pid", "--kill-child"])
        wait(lambda: "killed after its time limit of 1s\n" in self.read("agent.log"), SECONDS)
        wait(lambda: not children_of(children_of(outer.pid)[0]), SECONDS)

    @unittest.skipUnless(HAS_NAMESPACES, "needs root")
    def test_a_guard_has_no_keys(self):
        agent = self.start_handler("echo $PPID > guard; exec sleep 600")
        wait(lambda: self.read("guard"), SECONDS)
        self.assertTrue(key_mappings(agent.pid))
        self.assertEqual(key_mappings(int(self.read("guard"))), [])

    @unittest.skipUnless(HAS_NAMESPACES, "needs root")
    def test_hidden_processes_are_stopped(self):
        """Root sees them only with CAP_SYS_PTRACE, or in the group that the mount names."""
        self.write("hidden", HIDDEN)
        agent = self.start_agent(
            f"[[health_check]]\nname = 'c'\ntimeout = '1h'\ninterval = '1h'\n"
            f"shell = '({sys.executable} hidden orphan &); {sys.executable} hidden child & wait'\n",
            [*with_proc("-t proc -o hidepid=2,gid=65534"), "setpriv", "--bounding-set", "-sys_ptrace"])
        wait(lambda: len(self.family()) == 2, SECONDS)
        agent.terminate()
        wait(lambda: not any(map(is_running, self.family())), SECONDS, "the end of all processes")
        self.assertEqual([self.read("orphan"), self.read("child")], ["TERM", "TERM"])

    def run_handler_after_upgrade(self, before):
        installed = self.place.program = shutil.copy(self.program, self.place.path("quorumor"))
        self.start_agent("[[handler]]\non = 'user'\nshell = 'echo > ran'\n", before)
        self.place.program = self.program
        os.replace(shutil.copy("/bin/false", self.place.path("next")), installed)
        self.place.run("event", "job", "--dir", self.place.path("n1"))
        wait(lambda: self.read("ran"), SECONDS)

    def test_a_handler_runs_after_an_upgrade(self):
        self.run_handler_after_upgrade([])

    @unittest.skipUnless(HAS_NAMESPACES, "needs root")
    def test_a_handler_runs_after_an_upgrade_without_proc(self):
        self.run_handler_after_upgrade(with_proc("-t tmpfs"))

    def test_render_and_a_waiting_lead_reap_as_process_1(self):
        if not HAS_NAMESPACES:
            self.skipTest("no PID namespaces here")
        self.start_agent()
        for words in (["render", "hosts", "--dir", "n1", "--out", "out"], ["lead", "--dir", "n1", "--", "true"]):
            with self.subTest(words[0]):
                job = f"(until test -s {words[0]}.log; do sleep 0.1; done; echo > {words[0]}.over) &"
                outer = self.spawn(words[0], "unshare", "--pid", "--kill-child", "--mount-proc", "sh", "-c",
                                   job + ' exec "$@"', "sh", self.program, *words)
                wait(lambda: self.read(words[0] + ".over"), SECONDS)
                wait(lambda: not children_of(children_of(outer.pid)[0]), SECONDS, "the job's zombie to go")


if __name__ == "__main__":
    RenderTest.main()
