#!/usr/bin/env python3
"""The setting config_dir, and the warnings about rules that have no effect.

    config_directory.py PATH_TO_QUORUMOR
"""
import os
import pathlib
import re
import signal
import sys
import unittest

from agents import Place, end_well_on_signals, wait

PROGRAM = os.path.abspath(sys.argv.pop(1))
CHECK = '[[health_check]]\nname = "web"\nshell = "true"\n'


def rule(on, who="role:keymaster"):
    return f'[[allow]]\non = "{on}"\nfrom = ["{who}"]\n'


def handler(on, script="true"):
    return f'[[handler]]\non = "{on}"\nshell = "{script}"\n'


class ConfigDirectory(unittest.TestCase):
    def setUp(self):
        self.place = Place(PROGRAM)
        self.addCleanup(self.place.close)
        self.root = pathlib.Path(self.place.root)
        self.added = self.root / "etc/agent.d"
        self.added.mkdir(parents=True)
        self.main = self.root / "agent.toml"
        self.configure(rule("*"))

    def configure(self, text):
        self.main.write_text(f'config_dir = "{self.added}"\n{text}')

    def add(self, name, text):
        (self.added / name).write_text(text)
        return self.added / name

    def check(self, code, words=""):
        done = self.place.call("config", "check", str(self.main))
        self.assertEqual(done.returncode, code, done.stderr)
        self.assertIn(words, done.stderr)
        return done.stderr

    def test_files_come_in_name_order_and_before_the_main_file(self):
        self.add("b.toml", rule("user:b") + handler("user:hb") + CHECK)
        self.add("a.toml", rule("user:a1") + handler("user:ha") + rule("user:a2"))
        self.add("empty.toml", "")
        for pools in ("", '[[pool]]\nname = "dc1"\n'):
            self.configure(rule("*") + handler("user:main") + pools)
            shown = self.place.call("config", "show", "--config", str(self.main)).stdout
            self.assertEqual(re.findall(r'^on = \["(?:user:)?(.*)"\]', shown, re.M), "a1 a2 b * ha hb main".split())
            self.assertIn('name = "web"', shown)

    def test_backups_are_skipped_and_other_names_are_reported(self):
        for name in (".a.toml.swp", ".#a.toml", "#a.toml#", "a.toml~"):
            self.add(name, "not TOML")
        self.assertEqual(self.check(0), "")
        self.add("deploy.conf", "not TOML")
        self.check(0, "deploy.conf is ignored")

    def test_a_forgotten_setting_is_reported(self):
        self.main = self.root / "etc/agent.toml"
        self.main.write_text(rule("*"))
        self.assertEqual(self.check(0), "")
        self.add("deploy.toml", rule("user:deploy"))
        self.check(0, "deploy.toml is ignored, because config_dir is not set")

    def test_errors_name_the_file(self):
        self.add("a.toml", CHECK)
        for text in ("[[allow", 'log = "json"', "[tags]", "[[pool]]", rule("usr"), "[[handler]]", CHECK, "#" * 70_000):
            self.add("b.toml", text)
            self.check(2, "agent.d/b.toml")

    def test_what_cannot_be_read_is_an_error(self):
        for make in (os.mkfifo, lambda path: path.symlink_to("missing"), lambda path: path.symlink_to("a.toml")):
            make(self.added / "a.toml")
            self.check(2, "agent.d/a.toml")
            (self.added / "a.toml").unlink()
        self.added.rmdir()
        self.check(2, "agent.d does not exist")

    def test_limits(self):
        for i in range(64):
            self.add(f"{i}.toml", rule(f"user:e{i}"))
        self.check(2, "too many rules")
        self.add("64.toml", "")
        self.check(2, "more than 64")
        for i in range(1024):
            self.add(f".{i}", "")
        self.check(2, "more than 1024")

    def test_others_must_not_be_able_to_write(self):
        target = self.root / "elsewhere/target"
        target.parent.mkdir()
        target.write_text(rule("user:linked"))
        between = self.root / "between"
        between.mkdir()
        (between / "current").symlink_to("../elsewhere")
        (self.added / "link.toml").symlink_to(between / "current/target")
        for path in (self.added, self.added.parent, self.add("a.toml", ""), target, target.parent, between):
            for mode in (0o775, 0o757):
                path.chmod(mode)
                self.check(2, "chmod go-w")
            path.chmod(0o755)
        self.check(0)
        self.added.chmod(0o1777)
        self.check(2, "chmod go-w")

    @unittest.skipUnless(os.geteuid() == 0, "chown needs root")
    def test_another_owner_is_refused(self):
        for path in (self.add("a.toml", ""), self.added.parent, self.added):
            os.chown(path, 65534, -1)
            self.check(2, f"{path} belongs to user 65534")

    def test_a_regular_expression_in_a_rule_is_reported(self):
        self.add("a.toml", rule("user:ops.*", "name:web-*"))
        self.assertEqual(self.check(0), "")
        self.add("a.toml", rule("user:deploy-.*", "name:web-.*"))
        self.assertRegex(self.check(0), r"write 'deploy-\*'\n.*write 'web-\*'")
        self.add("a.toml", rule("user:deploy.*") + "signers = 2\n")
        self.check(0, "write 'deploy*'")

    def test_a_running_agent(self):
        p = self.place

        def at(*words):
            return p.call(*words, "--dir", p.path("n1")).stdout

        def reload(words):
            before = p.log("n1").count(words)
            p.agents["n1"].send_signal(signal.SIGHUP)
            wait(lambda: p.log("n1").count(words) > before, 30, words)

        two = rule("user:deploy") + "signers = 2\n"
        self.configure(rule("*") + two)
        self.check(2, "agent.toml:6: [[allow]] rule 2 never decides 'user:deploy'")
        self.configure(rule("*"))
        p.cluster(1, more=["--config", str(self.main)])
        self.configure(rule("*") + two)
        reload("rule 2 never decides")
        self.assertNotIn("signers", at("event", "deploy", "v0"))
        self.configure(rule("*"))
        file = self.add("deploy.toml", two + handler("user:fail", "exit 1"))
        reload("configuration read again")
        self.assertIn("1 of 2 signers", at("event", "deploy", "v1"))
        file = file.rename(self.added / "moved.toml")
        reload("configuration read again")
        at("event", "fail")
        wait(lambda: "moved.toml:6) for user:fail from n1: exit code 1" in p.log("n1"), 30)
        file.chmod(0o666)
        reload("the agent keeps its settings")
        self.assertIn("1 of 2 signers", at("event", "deploy", "v2"))
        file.unlink()
        reload("handlers: 0")
        self.assertNotIn("signers", at("event", "deploy", "v3"))


if __name__ == "__main__":
    end_well_on_signals()
    os.umask(0o022)
    unittest.main()
