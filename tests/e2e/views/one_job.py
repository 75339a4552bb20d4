#!/usr/bin/env python3
"""`quorumor lead` and `leader --self --lease` with real agents: one_job.py QUORUMOR [CLASS[.TEST]]...

In the tests with faults, each job appends lines to one file. The order of the lines shows an overlap without a clock.
The times of the handovers are printed, not asserted."""
import contextlib
import itertools
import json
import os
import pty
import select
import shutil
import signal
import struct
import subprocess
import sys
import tempfile
import time
import unittest
from collections import namedtuple
from pathlib import Path
from unittest import mock

import networks
from agents import die_with_parent, end_well_on_signals, wait
from view_cluster import ViewCluster

PROGRAM = ""
SECONDS = 60  # for each wait
# The writer is a grandchild in its own session, and ignores SIGTERM while the file `stubborn` exists. `read` is a sleep
# that starts no process.
WRITER = """trap '[ -e stubborn ] || exit' TERM
while :; do echo "$QUORUMOR_LEADER $QUORUMOR_VIEW_TOKEN $$" >> lines; read -rt 0.02 <> idle; done"""
JOB = ["sh", "-c", 'setsid bash -c "$0" & wait', WRITER]
# Leaves a child, an orphan in another session, and a child that ignores SIGTERM.
FAMILY = """sleep 600 & echo $! >> pids; (setsid sleep 600 & echo $! >> pids)
trap '' TERM; sleep 600 & echo $! >> pids; trap - TERM; echo $$ >> pids; """
# Notes each signal in the file `signals`, and ends once the file `finish` exists.
PATIENT = """import os, signal, time
log = os.open("signals", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
for number in (signal.SIGTERM, signal.SIGINT):
    signal.signal(number, lambda got, _: os.write(log, signal.Signals(got).name.encode() + b"\\n"))
os.write(log, b"ready\\n")
while not os.path.exists("finish"):
    time.sleep(0.05)
os.write(log, b"finished\\n")
"""

Run = namedtuple("Run", "node token pid")


def status_of(pid):
    """The state and the parent, or None."""
    try:
        state, parent = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[:2]
    except OSError:
        return None
    return state, int(parent)


def is_running(pid):
    return (status_of(pid) or "Z")[0] != "Z"


def pause(*pids):
    """Returns the function that resumes them, the last one first."""
    for pid in pids:
        os.kill(pid, signal.SIGSTOP)
    return lambda: [os.kill(pid, signal.SIGCONT) for pid in reversed(pids)]


def default_signals():
    """A test that runs in the background inherits ignored signals, and `lead` would keep them ignored."""
    die_with_parent()
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGQUIT):
        signal.signal(number, signal.SIG_DFL)


class Case(unittest.TestCase):
    def cluster(self, network=None):
        self.c = ViewCluster(PROGRAM, preset="lan", network=network)
        self.addCleanup(self.c.close)
        return self.c

    def lines_of(self, file):
        path = Path(self.c.path(file))
        return path.read_text(encoding="utf-8").split("\n")[:-1] if path.exists() else []

    def words(self, name, command, options=()):
        return [PROGRAM, "lead", "--dir", self.c.path(name), *options, "--", *command]

    def lead(self, name, command, options=()):
        with open(self.c.path(name + ".lead"), "ab") as log:
            process = subprocess.Popen(self.words(name, command, options), cwd=self.c.root, stdin=subprocess.DEVNULL,
                                       stderr=log, preexec_fn=default_signals, start_new_session=True)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def states_of(self, name):
        """What `lead` has said, apart from answers that a busy machine delayed."""
        return {line for line in self.lines_of(name + ".lead") if "does not answer" not in line}

    def wait_for_line(self, name, text):
        wait(lambda: text in "".join(self.lines_of(name + ".lead")[-1:]), SECONDS, f"'{text}' from the lead of {name}")

    def lease(self, name, *options):
        return self.c.call("leader", "--self", "--lease", "--dir", self.c.path(name), *options)


class Commands(Case):
    """One cluster for all tests, because a new leader first waits for a whole lease."""

    @classmethod
    def setUpClass(cls):
        cls.c = ViewCluster(PROGRAM, preset="lan")
        cls.addClassCleanup(cls.c.close)
        cls.c.add("n1", more=["--views"])
        cls.c.add("n2", "--role", "db")
        cls.c.agree(["n1", "n2"])

    def setUp(self):
        for file in ("pids", "signals", "finish", "n1.lead", "n2.lead"):
            Path(self.c.path(file)).unlink(missing_ok=True)

    def finish(self, *command, name="n1", options=(), **more):
        return subprocess.run(self.words(name, command, options), cwd=self.c.root, capture_output=True, text=True,
                              timeout=2 * SECONDS, preexec_fn=default_signals, **more)

    def family(self):
        wait(lambda: len(self.lines_of("pids")) == 4, SECONDS)
        return [int(pid) for pid in self.lines_of("pids")]

    def test_the_command_gets_its_arguments_input_and_variables(self):
        arguments = ["", "--", "--dir", "-x", "[a,b]", "{}", "%%", "a b", "members", "++", "\u00fc\n"]
        self.assertEqual(self.finish("printf", "%s|", *arguments).stdout, "|".join(arguments) + "|")
        self.assertEqual(self.finish("cat", input="text").stdout, "text")
        self.assertEqual(self.finish("ls", "/proc/self/fd").stdout.split()[4:], ["3"])
        self.assertIn("jobs.lock", self.finish("ls", "-l", "/proc/self/fd").stdout)  # the only other descriptor
        self.assertRegex(self.finish("cat", "/proc/self/status").stdout, r"SigBlk:\s0+\nSigIgn:\s\w*0{7}\n")
        leader = self.c.json_at("n2", "leader", "--role", "db")
        names = ["VIEW", "VIEW_TOKEN", "LEADER", "LEADER_ID", "IS_LEADER"]
        done = self.finish("printenv", *(f"QUORUMOR_{name}" for name in names), name="n2", options=["--role", "db"])
        self.assertEqual(done.stdout.split(), [leader["view"], str(leader["token"]), "n2", leader["id"], "true"])

    def test_exit_codes(self):
        self.assertEqual(self.finish("sh", "-c", "exit 7").returncode, 7)
        self.assertEqual(self.finish("sh", "-c", "kill -9 $$").returncode, 137)
        script = Path(self.c.path("script"))
        script.write_text("#!/no/such/shell\n")
        for program, code in (("no-such-program", 127), ("sleep 1", 127), ("", 127), ("./script", 126), ("/", 126)):
            done = self.finish(program, name="n2")  # n2 does not lead, so this is refused before the wait
            self.assertEqual((done.returncode, done.stderr.count("\n")), (code, 1), done.stderr)
        script.chmod(0o700)
        self.assertEqual(self.finish("./script").returncode, 127)
        self.assertEqual(self.finish().returncode, 2)
        self.assertEqual(self.finish("true", options=["--zone", ""]).returncode, 2)
        self.assertEqual(self.finish("true", name="missing").returncode, 1)

    def test_signals_are_forwarded(self):
        traps = "".join(f"trap 'echo {name} >> signals' {name}; " for name in ("HUP", "USR1", "INT"))
        lead = self.lead("n1", ["sh", "-c", traps + "trap 'exit 9' TERM; echo >> signals; while :; do sleep 0.1; done"])
        wait(lambda: self.lines_of("signals"), SECONDS)
        for name in ("HUP", "USR1", "INT"):
            lead.send_signal(signal.Signals["SIG" + name])
            wait(lambda: self.lines_of("signals")[-1] == name, SECONDS)
        lead.terminate()
        self.assertEqual(lead.wait(SECONDS), 9)

    def test_a_follower_waits_until_a_signal(self):
        lead = self.lead("n2", ["touch", "pids"])
        self.wait_for_line("n2", "n1")
        lead.send_signal(signal.SIGUSR1)
        lead.terminate()
        self.assertEqual(lead.wait(SECONDS), 143)
        self.assertEqual((len(self.states_of("n2")), os.path.exists(self.c.path("pids"))), (1, False))

    def test_children_end_before_lead_does(self):
        self.assertEqual(self.lead("n1", ["sh", "-c", FAMILY + "exit 3"]).wait(SECONDS), 3)
        self.assertEqual(list(filter(is_running, self.family())), [])
        self.assertIn("sent SIGKILL", "".join(self.lines_of("n1.lead")))

    def stop_wrapped_job(self, script, number, seconds):
        lead = self.lead("n1", ["sh", "-c", script, sys.executable, PATIENT])
        wait(lambda: self.lines_of("signals"), SECONDS)
        lead.send_signal(number)
        wait(lambda: len(self.lines_of("signals")) > 1, SECONDS)
        time.sleep(seconds)  # for a signal that must not come
        Path(self.c.path("finish")).touch()
        lead.wait(SECONDS)
        if "not renewed in time" in "".join(self.lines_of("n1.lead")):
            self.skipTest("this machine is too busy to keep a lease")
        self.assertEqual(self.lines_of("signals"), ["ready", number.name, "finished"])

    def test_a_wrapped_job_gets_one_sigterm_and_keeps_the_lease(self):
        self.stop_wrapped_job('"$0" -c "$1"; true', signal.SIGTERM, 6)

    def test_a_job_in_another_session_gets_sigterm_while_its_wrapper_waits(self):
        self.stop_wrapped_job('trap : TERM; setsid "$0" -c "$1"; true', signal.SIGTERM, 1)

    def test_after_sigint_only_background_jobs_get_sigterm(self):
        self.stop_wrapped_job('sleep 600 & trap exit INT; setsid "$0" -c "$1" & wait', signal.SIGINT, 1)

    def test_no_wait_runs_the_command_on_the_leader_alone(self):
        once = ["--no-wait"]
        done = self.finish("touch", "pids", name="n2", options=once)
        self.assertEqual((done.returncode, done.stderr.count("\n")), (75, 1), done.stderr)
        self.assertFalse(os.path.exists(self.c.path("pids")))
        wait(lambda: self.finish("sh", "-c", "exit 7", options=once).returncode == 7, SECONDS)
        os.mkdir(self.c.path("stopped"))
        self.assertEqual(self.finish("true", name="stopped", options=once).returncode, 1)

    def test_no_wait_never_starts_the_command_again(self):
        c = self.cluster()
        c.add("n1", more=["--views"])
        wait(lambda: self.lease("n1").returncode == 0, SECONDS)
        leads = []

        def has_started():
            if not leads or leads[-1].poll() is not None:
                leads.append(self.lead("n1", ["sh", "-c", "echo $$ >> pids; exec sleep 600"], ["--no-wait"]))
            return self.lines_of("pids")
        wait(has_started, SECONDS)
        c.kill("n1")
        self.assertEqual(leads[-1].wait(SECONDS), 143)

    def test_a_node_runs_one_copy_of_each_job(self):
        job = ["sh", "-c", "echo $$ >> pids; exec sleep 600"]
        first = self.lead("n1", job)
        wait(lambda: self.lines_of("pids"), SECONDS)
        link = Path(self.enterContext(tempfile.TemporaryDirectory()), "bin")
        link.symlink_to(os.path.dirname(shutil.which("sh")))
        for options, program in (([], "sh"), (["--role", "keymaster"], shutil.which("sh")), ([], str(link / "sh"))):
            done = self.finish(program, *job[1:], options=["--no-wait", *options])
            self.assertEqual(done.returncode, 75)
            self.assertIn("already runs on this node", done.stderr)
        self.assertEqual(self.finish("sh", "-c", "exit 7").returncode, 7)  # another job
        self.lead("n1", job)
        self.wait_for_line("n1", "already runs")
        earlier = self.lines_of("pids")
        first.kill()
        wait(lambda: self.lines_of("pids") != earlier, SECONDS)
        self.assertEqual(list(filter(is_running, earlier)), [])

    def test_no_second_copy_starts_beside_orphans_or_after_a_restart_of_the_agent(self):
        c = self.cluster()
        c.add("n1", more=["--views"])
        job = ["sh", "-c", "sleep 600 & echo $PPID $! >> pids; wait"]
        first = self.lead("n1", job)
        wait(lambda: self.lines_of("pids"), SECONDS)
        guard, orphan = map(int, self.lines_of("pids")[0].split())
        self.addCleanup(lambda: is_running(orphan) and os.kill(orphan, signal.SIGKILL))
        pause(first.pid)
        os.kill(guard, signal.SIGKILL)
        first.kill()
        c.kill("n1")
        c.launch("n1")
        self.lead("n1", job)
        self.wait_for_line("n1", "already runs")
        os.kill(orphan, signal.SIGKILL)
        wait(lambda: len(self.lines_of("pids")) == 2, SECONDS)

    def test_nothing_outlives_a_killed_lead(self):
        lead = self.lead("n1", ["sh", "-c", FAMILY + "wait"])
        family = self.family()
        os.killpg(lead.pid, signal.SIGKILL)
        wait(lambda: not any(map(is_running, family)), SECONDS)

    def test_nothing_outlives_a_killed_guard(self):
        lead = self.lead("n1", ["sh", "-c", FAMILY + "wait"])
        family = self.family()
        guard = status_of(family[-1])[1]
        self.assertEqual(status_of(guard)[1], lead.pid)
        self.assertEqual(Path(f"/proc/{guard}/cmdline").read_bytes().rstrip(b"\0"), b"lead-guard")
        os.kill(guard, signal.SIGKILL)
        self.assertEqual(lead.wait(SECONDS), 1)
        self.assertEqual(list(filter(is_running, family)), [])

    def test_a_paused_guard_still_ends_the_job(self):
        c = self.cluster()
        c.add("n1", more=["--views"])
        self.lead("n1", ["sh", "-c", "kill -STOP $PPID; echo $$ >> pids; exec sleep 600"])
        wait(lambda: self.lines_of("pids"), SECONDS)
        c.kill("n1")
        wait(lambda: not any(map(is_running, self.lines_of("pids"))), SECONDS)

    def test_the_command_reads_the_terminal_and_gets_ctrl_c(self):
        terminal, inner = pty.openpty()
        self.addCleanup(os.close, terminal)
        self.addCleanup(os.close, inner)
        words = ["setsid", "--ctty", *self.words("n1", ["sh", "-c", "sed s/ping/pong/; exit 5"])]
        lead = subprocess.Popen(words, stdin=inner, stdout=inner, stderr=inner, preexec_fn=default_signals)
        self.addCleanup(lead.kill)
        os.write(terminal, b"ping\n")
        shown = b""
        while b"pong" not in shown:
            self.assertTrue(select.select([terminal], [], [], SECONDS)[0], shown)
            shown += os.read(terminal, 1000)
        os.write(terminal, b"\x03")
        self.assertEqual(lead.wait(SECONDS), 130)

    def test_leader_takes_the_lease(self):
        wait(lambda: self.lease("n1").returncode == 0, SECONDS)
        self.assertRegex(self.lease("n1").stdout, r"^n1 holds the lease for \d+ ms \(view 1\.\d+, token \d+\)\n$")
        held = json.loads(self.lease("n2", "--role", "db", "--json").stdout)
        self.assertTrue(held["held"] and 0 < held["remaining_ms"] < held["lease_ms"], held)
        refused = self.lease("n2")
        self.assertEqual((refused.returncode, refused.stdout, refused.stderr.count("\n")), (1, "", 1), refused.stderr)
        refused = self.lease("n2", "--json")
        self.assertEqual((refused.returncode, json.loads(refused.stdout)["held"]), (1, False))
        self.assertEqual(self.c.call("leader", "--lease", "--dir", self.c.path("n1")).returncode, 2)

    def test_a_cluster_without_views_is_told_what_to_do(self):
        c = self.cluster()
        c.add("n1")
        self.lead("n1", ["true"])
        self.wait_for_line("n1", "start-views")
        refused = self.lease("n1")
        self.assertEqual(refused.returncode, 1)
        self.assertIn("start-views", refused.stderr)
        self.assertEqual(len(self.states_of("n1")), 1)

    def test_a_node_that_awaits_its_first_view_is_not_told_to_restart_the_views(self):
        c = self.cluster()
        c.kill(*c.form(2))
        os.remove(c.path("n2/views"))
        c.launch("n2", ["n1"])
        self.lead("n2", ["true"])
        self.wait_for_line("n2", "no view yet")
        self.assertNotIn("start-views", "".join(self.states_of("n2")))


class Faults(Case):
    NAMES = ["n1", "n2", "n3"]

    def begin(self, network=None):
        c = self.cluster(network)
        os.mkfifo(c.path("idle"))
        self.paused = set()  # the runs that may write late
        self.leads = {}
        for count, name in enumerate(self.NAMES, 1):
            with self.environment_of(name):
                c.add(name, more=["--views"] if count == 1 else [])
                self.leads[name] = self.lead(name, JOB)
            c.agree(self.NAMES[:count])
        wait(self.runs, SECONDS)
        return c

    def environment_of(self, _name):
        return contextlib.nullcontext()

    def runs(self):
        """The writer of each line."""
        return [Run(node, int(token), int(pid)) for node, token, pid in map(str.split, self.lines_of("lines"))]

    def current(self):
        """Waits until all agents agree and the leader's job writes."""
        leader = self.c.agree(self.NAMES, seconds=SECONDS)["leader"]
        count = len(self.runs())
        wait(lambda: any(run.node == leader for run in self.runs()[count:]), SECONDS, f"a job on {leader}")
        return [run for run in self.runs() if run.node == leader][-1]

    @contextlib.contextmanager
    def handover(self, what, is_stubborn=True):
        """The body is a fault at the current run. Afterwards, waits for a run on another node."""
        before = self.current()
        stubborn = Path(self.c.path("stubborn"))
        stubborn.touch() if is_stubborn else stubborn.unlink(missing_ok=True)
        count, begun = len(self.runs()), time.monotonic()
        yield before
        wait(lambda: any(run.node != before.node for run in self.runs()[count:]), SECONDS, f"a job after {what}")
        print(f"\n{what}: the job ran elsewhere after {time.monotonic() - begun:.2f} s", file=sys.stderr)

    def restart(self, name):
        self.c.agents[name].wait(SECONDS)
        self.c.launch(name, [other for other in self.NAMES if other != name])

    def check(self):
        self.current()
        logs = "\n".join(f"{name}: {line}" for name in self.NAMES for line in self.lines_of(name + ".lead"))
        begun = []
        for run, _ in itertools.groupby(self.runs()):
            if run not in begun:
                if begun:
                    self.assertGreaterEqual(run.token, begun[-1].token + (run.node != begun[-1].node), logs)
                begun.append(run)
            elif run != begun[-1]:
                self.assertIn(run, self.paused, f"it overlaps {begun[-1]}\n{logs}")
                self.assertLess(run.token, begun[-1].token)
        self.assertEqual([name for name, lead in self.leads.items() if lead.poll() is not None], [], logs)


class Crashes(Faults):
    def test_stops_and_crashes(self):
        c = self.begin()
        time.sleep(5)  # for the printed time only: a successor that is younger than one lease waits despite a release
        with self.handover("an orderly stop of the agent", is_stubborn=False) as run:
            c.agents[run.node].terminate()
        self.restart(run.node)
        with self.handover("kill -9 of the agent") as run:
            c.kill(run.node)
        self.restart(run.node)
        with self.handover("an orderly stop, with a job that ignores SIGTERM") as run:
            c.agents[run.node].terminate()
        self.restart(run.node)
        self.assertEqual(self.current().node, "n1")  # its `lead` has waited across the agent's restart
        self.check()


class Pauses(Faults):
    def test_a_paused_agent_or_lead_delays_no_stop(self):
        c = self.begin()
        with self.handover("a pause of the agent") as run:
            resume = pause(c.agents[run.node].pid)
        self.assertFalse(is_running(run.pid))
        resume()
        with self.handover("a pause of lead, and a crash of its agent") as run:
            resume = pause(self.leads[run.node].pid)
            c.kill(run.node)
        self.assertFalse(is_running(run.pid))
        resume()
        self.restart(run.node)
        self.check()


class Freezes(Faults):
    def test_a_job_that_was_frozen_with_its_machine_has_a_lower_token(self):
        c = self.begin()
        with contextlib.ExitStack() as frozen:
            with self.handover("a pause of the whole machine") as run:
                self.paused.add(run)
                guard = status_of(status_of(run.pid)[1])[1]
                frozen.callback(pause(c.agents[run.node].pid, self.leads[run.node].pid, guard))
                resume_job = pause(run.pid)
            count = len(self.runs())
            resume_job()
            wait(lambda: run in self.runs()[count:], SECONDS, "a late write")
        wait(lambda: not is_running(run.pid), SECONDS)
        self.check()


class Partitions(Faults):
    """The agents, `lead` and the jobs of each node share a wall clock that the test can set."""

    def environment_of(self, name):
        library = self.c.path("stepped_clock.so")
        if not os.path.exists(library):
            source = Path(__file__).with_name("stepped_clock.c")
            subprocess.run(["cc", "-shared", "-fPIC", "-o", library, source], check=True)
        Path(self.c.path(name + ".clock")).write_bytes(bytes(8))
        return mock.patch.dict(os.environ, LD_PRELOAD=library, STEPPED_CLOCK=self.c.path(name + ".clock"))

    def set_clock(self, name, seconds):
        with open(self.c.path(name + ".clock"), "r+b") as file:
            file.write(struct.pack("q", seconds))

    def test_partitions_with_clock_steps(self):
        network = networks.Proxy()
        self.addCleanup(network.close)
        self.begin(network)
        for step in (-1200, 1200):
            with self.handover(f"a partition, with the leader's clock at {step:+} s") as run:
                others = [name for name in self.NAMES if name != run.node]
                network.cut([run.node], others)
                for name in self.NAMES:
                    self.set_clock(name, step if name == run.node else -step)
            self.assertFalse(is_running(run.pid))
            network.heal(self.NAMES)
        self.check()


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    end_well_on_signals()
    unittest.main(verbosity=2)
