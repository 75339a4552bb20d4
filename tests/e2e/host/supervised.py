#!/usr/bin/env python3
"""An agent under a supervisor: signals, exit codes, what a running agent reads again, and whether it is ready.

    supervised.py PATH_TO_QUORUMOR
"""
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import unittest

from agents import Place, free_port, wait

PROGRAM = ""
ROOT = os.path.abspath(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", ".."))
REVOKED, CLONED = 3, 4  # exit codes that RestartPreventExitStatus= names in docs/reference/agent.md


class Supervised(unittest.TestCase):
    def setUp(self):
        self.place = Place(PROGRAM)
        self.addCleanup(self.place.close)

    def first(self, **more):
        p = self.place
        p.authority()
        p.node("n1", roles=["keymaster"])
        p.start("n1", bootstrap=True, **more)
        wait(lambda: p.ask("n1", "status"), 10)

    def test_signals_without_a_meaning_are_ignored_and_sigquit_leaves(self):
        p = self.place
        self.first()
        agent = p.agents["n1"]
        for number in (signal.SIGHUP, signal.SIGUSR1, signal.SIGUSR2, signal.SIGALRM, signal.SIGVTALRM, signal.SIGPROF,
                       signal.SIGIO, signal.SIGPWR, signal.SIGRTMIN, signal.SIGRTMAX):
            agent.send_signal(number)
        wait(lambda: "SIGHUP: nothing to read again" in p.log("n1"), 5)
        self.assertIsNotNone(p.ask("n1", "status"))
        self.assertIsNone(agent.poll())
        agent.send_signal(signal.SIGQUIT)
        self.assertEqual(agent.wait(timeout=10), 0)
        self.assertIn("left the cluster", p.log("n1"))

    def test_the_service_manager_is_told_how_the_agent_is(self):
        path = self.place.path("notify")
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            manager.bind(path)
            manager.settimeout(60)

            def until(start):
                while not (told := manager.recv(4096).decode()).startswith(start):
                    pass
                return told

            os.environ.update(NOTIFY_SOCKET=path, WATCHDOG_USEC="200000")
            try:
                self.first()
            finally:
                del os.environ["NOTIFY_SOCKET"], os.environ["WATCHDOG_USEC"]
            self.assertEqual(manager.recv(4096), b"READY=1")
            self.assertRegex(until("STATUS="), r"member n1 of e2e; 1 alive, 0 in doubt, 0 dead$")
            until("WATCHDOG=1")
            until("WATCHDOG=1")
            self.place.agents["n1"].terminate()
            until("STOPPING=1")
            self.assertEqual(self.place.agents["n1"].wait(timeout=10), 0)

    def test_alerts_and_dashboard_are_about_metrics_that_exist(self):
        self.first()
        there = set(re.findall(r"^quorumor_\w+", self.place.run("metrics", "--dir", self.place.path("n1")), re.M))
        for name in ("alerts.yml", "grafana.json"):
            with open(os.path.join(ROOT, "docs", "monitoring", name), encoding="utf-8") as file:
                wanted = set(re.findall(r"\bquorumor_\w+", file.read()))
            self.assertGreater(len(wanted), 9, name)
            self.assertEqual(wanted - there, set(), name)

    @unittest.skipUnless(shutil.which("systemd-analyze"), "no systemd here")
    def test_the_unit_is_valid_and_exposes_little(self):
        unit = self.place.path("quorumor.service")
        with open(os.path.join(ROOT, "packaging", "systemd", "quorumor.service"), encoding="utf-8") as file:
            text = file.read().replace("/usr/local/bin/quorumor", PROGRAM)
        with open(unit, "w", encoding="utf-8") as file:
            file.write(text)
        for words in (["verify", "--man=no", unit], ["security", "--offline=true", "--threshold=20", "--no-pager", unit]):
            done = subprocess.run(["systemd-analyze", *words], capture_output=True, text=True, timeout=60, check=False)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_the_unit_gives_up_only_where_a_restart_cannot_help(self):
        with open(os.path.join(ROOT, "packaging", "systemd", "quorumor.service"), encoding="utf-8") as file:
            unit = dict(re.findall(r"^(\w+)=(.*)$", file.read(), re.M))
        with open(self.place.path("wrong.toml"), "w", encoding="utf-8") as file:
            file.write("no_such_key = 1\n")
        for config in (file.name, self.place.path("missing.toml")):
            code = self.place.call(*unit["ExecStart"].replace("/etc/quorumor/agent.toml", config).split()[1:]).returncode
            self.assertIn(str(code), unit["RestartPreventExitStatus"].split())
        self.assertNotIn("ExecStartPre", unit)  # systemd restarts after its failure, whatever the exit code
        self.assertEqual((unit["Restart"], unit["StartLimitIntervalSec"]), ("on-failure", "0"))
        self.assertEqual(unit["KillMode"], "mixed")

    def test_sighup_reads_the_file_again(self):
        p = self.place
        self.first()
        p.node("n2")
        p.ports["n2"] = free_port()
        file = p.path("n2.toml")

        def write(*lines):
            with open(file, "w", encoding="utf-8") as out:
                out.write("\n".join([f"dir = '{p.path('n2')}'", f"bind = '{p.address('n2')}'", *lines]))

        dead = f"127.0.0.1:{free_port()}"
        write(f"join = ['{dead}']", "log_level = 'error'")
        agent = p.start("n2", more=["--config", file])
        wait(lambda: p.ask("n2", "status"), 10)
        write("log_level = 'lowd'")
        agent.send_signal(signal.SIGHUP)
        wait(lambda: "the agent keeps its settings" in p.log("n2"), 5)
        self.assertIn("n2.toml:3:13: log_level: 'lowd'", p.log("n2"))
        self.assertFalse(p.ask("n2", "status")["joined"])
        write(f"join = ['{dead}', '{p.address('n1')}']", "log_level = 'info'", "gossip_fanout = 5")
        agent.send_signal(signal.SIGHUP)
        wait(lambda: p.ask("n2", "status")["joined"], 10)
        self.assertIn(f"log_level is info; joins by {p.address('n1')} too; restart the agent to apply the other changes: "
                      "gossip_fanout\n", p.log("n2"))
        self.assertIn("joined the cluster", p.log("n2"))  # an info line, which the old level left out

    def test_a_revoked_agent_says_so_by_its_exit_code_now_and_at_each_start(self):
        p = self.place
        self.first()
        p.node("n2")
        p.start("n2", join=["n1"])
        wait(lambda: p.all_alive(["n1", "n2"]), 20)
        p.run("authority", "revoke", "n2", "--authority", p.path("authority"), "--reason", "sold", "--out", p.path("order"))
        p.run("apply", p.path("order"), "--dir", p.path("n1"))
        self.assertEqual(p.agents["n2"].wait(timeout=10), REVOKED)
        done = p.call(*p.agent_words("n2", ["n1"])[1:])
        self.assertEqual(done.returncode, REVOKED, done.stderr)
        # The remedy that it names is one.
        own = p.states("n1")["n2"]["id"]
        self.assertIn(f"quorumor authority admit --renew {own} --pardon --out FILE --authority DIR", done.stderr)
        p.run("authority", "admit", "--authority", p.path("authority"), "--renew", own, "--pardon", "--out", p.path("b"))
        p.run("node", "install", "--dir", p.path("n2"), p.path("b"))
        p.start("n2", join=["n1"])
        wait(lambda: p.all_alive(["n1", "n2"]), 20)

    def test_of_two_with_one_identity_the_one_started_last_stays(self):
        p = self.place
        names, _ = p.cluster(3)
        shutil.copytree(p.path("n3"), p.path("copy"), ignore=shutil.ignore_patterns("agent.sock", "lock", "*.tmp-*"))
        p.start("copy", join=["n1"])
        self.assertEqual(p.agents["n3"].wait(timeout=60), CLONED)
        self.assertIn("another process runs with this node's identity", p.log("n3"))
        self.assertIsNone(p.agents["copy"].poll())
        wait(lambda: p.states("n1")["n3"]["endpoints"] == [p.address("copy")], 20)
        for name in ("n1", "n2", "copy"):  # who ends so can tell nobody: the other does
            wait(lambda: "member n3 was run by two processes" in p.log(name), 20)

    def test_who_has_joined_nobody_is_not_ready_and_says_why(self):
        p = self.place
        p.authority()
        p.node("n1", roles=["keymaster"])
        dead = f"127.0.0.1:{free_port()}"
        agent = p.start("n1", more=["--join", dead, "--join", "nowhere.invalid:7"])
        wait(lambda: all(s["failure"] for s in (p.ask("n1", "status") or {"seeds": [{"failure": None}]})["seeds"]), 20)
        for command in ("status", "members"):
            done = p.call(command, "--dir", p.path("n1"))
            self.assertEqual(done.returncode, 1, done)
            self.assertRegex(done.stderr, r"^quorumor: this node has not joined a cluster; .*\n$")
        text = p.call("status", "--dir", p.path("n1")).stdout
        self.assertRegex(text, rf"(?m)^seed +{dead}: failed at 20.*Z: cannot reach {dead} \(")
        self.assertRegex(text, r"(?m)^seed +nowhere.invalid:7: failed at 20.*Z: cannot resolve 'nowhere.invalid'")
        self.assertRegex(p.log("n1"), rf"(?m)^\S+ warning +cannot reach {dead}")
        self.assertRegex(p.log("n1"), r"(?m)^\S+ warning +cannot resolve 'nowhere.invalid'")
        done = p.run("leave", "--dir", p.path("n1"))
        self.assertEqual(done, "The agent has ended; it had not joined a cluster.\n")
        self.assertEqual(agent.wait(timeout=10), 0)
        self.assertNotIn("left the cluster", p.log("n1"))
        # It never was in a cluster, so it may start one.
        p.start("n1", bootstrap=True)
        wait(lambda: (p.ask("n1", "status") or {"joined": False})["joined"], 10)
        self.assertEqual(p.call("status", "--dir", p.path("n1")).returncode, 0)
        self.assertEqual(p.call("members", "--dir", p.path("n1")).returncode, 0)


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main(verbosity=2)
