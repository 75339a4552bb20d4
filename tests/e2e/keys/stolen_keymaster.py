#!/usr/bin/env python3
"""A stolen keymaster lowers the protection, among real agents with the default minimum and with a lowered one.

    stolen_keymaster.py QUORUMOR [-k PATTERN]
"""
import argparse
import json
import os
import pathlib
import re
import sys
import unittest

from agents import TOLERATE_STALLS, Place, end_well_on_signals, wait

PROGRAM = ""
PATIENCE = 60
KEYMASTERS = ["strict-master", "plain-master", "thief"]
WITH_DEFAULTS = ["strict-master", "strict1", "strict2"]
ACCEPTING_ANY = ["plain-master", "plain1", "plain2"]
HONEST = WITH_DEFAULTS + ACCEPTING_ANY
CHANGES = ["thief changed defense from on to off in epoch 2", "thief changed beta from 0.1 to 0.05 in epoch 2"]
GAUGES = ["protection_below_minimum", "protection_lowered", "quorum_unstorable"]
SETTINGS = f"""preset = "local"
{TOLERATE_STALLS}
[bootstrap]
epoch_interval_min = "1s"

[events]
quorum = ["deploy"]

[[handler]]
on = "quorum:deploy"
shell = 'cat >> "$QUORUMOR_DIR.deployed"; echo >> "$QUORUMOR_DIR.deployed"'
"""


def minimum_of(name):
    return "" if name in WITH_DEFAULTS else "minimum.defense = false\n"


class StolenKeymaster(unittest.TestCase):
    def setUp(self):
        self.place = p = Place(PROGRAM)
        self.addCleanup(p.close)
        self.running = [*HONEST, "thief"]
        p.authority()
        for name in self.running:
            p.node(name, roles=["keymaster"] if name in KEYMASTERS else [])
            pathlib.Path(p.path(f"{name}.toml")).write_text(minimum_of(name) + SETTINGS, encoding="utf-8")
            self.start(name, bootstrap=name == "strict-master")
        self.wait_for_all()
        for name in HONEST:
            wait(lambda n=name: self.metrics(n)["liars_tolerated"] == 1, PATIENCE)
        self.before = {name: self.protection(name) for name in HONEST}

    def start(self, name, bootstrap=False):
        p = self.place
        agent = p.start(name, [] if bootstrap else ["strict-master"], bootstrap, ["--config", p.path(f"{name}.toml")])
        wait(lambda: agent.poll() is not None or p.ask(name, "status"), PATIENCE)
        self.assertIsNone(agent.poll(), p.log(name))

    def restart(self, *names):
        for name in names:
            self.place.agents[name].terminate()
            self.place.agents[name].wait(PATIENCE)
            self.start(name)
        self.wait_for_all()

    def wait_for_all(self):
        wait(lambda: self.place.all_alive_of(self.running), PATIENCE)

    def at(self, name, *words):
        return self.place.run(*words, "--dir", self.place.path(name))

    def keys(self, name):
        return self.place.ask(name, "keys") or {}

    def metrics(self, name):
        return {key: float(value) for key, value in re.findall(r"(?m)^quorumor_(\w+) (\S+)$", self.at(name, "metrics"))}

    def protection(self, name):
        """The node's report, without the history."""
        report = json.loads(self.at(name, "status", "--json")).get("protection", {})
        return {key: value for key, value in report.items() if key != "changes"}

    def check(self, name):
        """The exit code of `check`, and its line about the protection."""
        done = self.place.call("check", "--dir", self.place.path(name))
        line = re.search(r"(?m)^\S+ +protection .*", done.stdout)
        self.assertTrue(line, done)
        return done.returncode, line[0]

    def wait_for_turn(self, name):
        wait(lambda: self.keys(name).get("rotation_allowed_in_ms") == 0, PATIENCE)

    def rotate(self, name, *options):
        """Returns the command's output, once every running member holds the new epoch."""
        def newest(member):
            epochs = self.keys(member).get("epochs", [])
            return next((int(epoch["epoch"]) for epoch in epochs if epoch["state"] == "newest"), 0)

        self.wait_for_turn(name)
        former = newest(name)
        printed = self.at(name, "keys", "rotate", *options)
        wait(lambda: all(newest(member) > former for member in self.running), PATIENCE)
        return printed

    def lower(self):
        self.rotate("thief", "--defense", "off", "--beta", "0.05")

    def revoke_thief(self):
        """The steps of "A stolen node" in docs/guide/recovery.md."""
        p = self.place
        self.at("plain-master", "export", "--out", p.path("export"))
        p.run("authority", "revoke", "thief", "--reason", "stolen", "--authority", p.path("authority"),
              "--from", p.path("export"), "--out", p.path("order"))
        self.at("plain-master", "apply", p.path("order"))
        self.running.remove("thief")

    def deployed(self, name):
        file = pathlib.Path(self.place.path(f"{name}.deployed"))
        return file.read_text(encoding="utf-8").split() if file.exists() else []

    def expect_lowered(self):
        for name in HONEST:
            with self.subTest(name):
                has_defaults = name in WITH_DEFAULTS
                code, line = self.check(name)
                self.assertEqual(line.split()[0], "FAILED" if has_defaults else "warning", line)
                if has_defaults:
                    self.assertEqual(code, 1)
                else:
                    wait(lambda n=name: self.check(n)[0] == 0, PATIENCE)
                listed = self.at(name, "keys", "list")
                for change in CHANGES:
                    self.assertIn(change, listed)
                    self.assertIn(change, line)
                metrics, report = self.metrics(name), self.protection(name)
                self.assertEqual([metrics[gauge] for gauge in GAUGES], [has_defaults, not has_defaults, 0])
                self.assertEqual((report["stated"]["defense"], report["stated"]["beta"]), (False, "0.05"))
                in_force = self.before[name]["in_force"] if has_defaults else report["stated"]
                self.assertEqual(report["in_force"], in_force)

    def expect_as_before(self):
        for name in HONEST:
            with self.subTest(name):
                wait(lambda n=name: self.metrics(n)["liars_tolerated"] == 1, PATIENCE)
                self.assertEqual(self.protection(name), self.before[name])
                self.assertEqual([self.metrics(name)[gauge] for gauge in GAUGES], [0, 0, 0])
                self.assertRegex(self.check(name)[1], "^ok ")
                wait(lambda n=name: self.check(n)[0] == 0, PATIENCE)
        self.wait_for_all()

    def expect_no_lone_event(self, label):
        """The thief signs one event alone, and then all sign another. Only the second may run."""
        self.at("thief", "event", "--quorum", "--ttl", "10m", "deploy", f"alone-{label}")
        for name in self.running:
            wait(lambda n=name: self.metrics(n)["quorum"] == 1, PATIENCE)
            self.at(name, "event", "--quorum", "--ttl", "10m", "deploy", f"agreed-{label}")
        wait(lambda: all(f"agreed-{label}" in self.deployed(name) for name in WITH_DEFAULTS), PATIENCE)
        self.assertEqual([event for name in WITH_DEFAULTS for event in self.deployed(name) if "alone" in event], [])

    def test_a_change_is_reported_and_a_keymaster_keeps_its_minimum(self):
        self.lower()
        for name in HONEST:
            wait(lambda n=name: all(change in self.place.log(n) for change in CHANGES), PATIENCE)
        self.expect_lowered()

        self.wait_for_turn("strict-master")
        refused = self.place.call("keys", "rotate", "--defense", "off", "--dir", self.place.path("strict-master"))
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("below this keymaster's minimum", refused.stderr)
        self.assertIn("Epoch 3:", self.rotate("strict-master"))
        self.expect_as_before()

    def test_a_bootstrap_below_the_minimum_names_the_setting(self):
        p = self.place
        p.node("first", roles=["keymaster"])
        refused = p.call("agent", "--dir", p.path("first"), "--bind", "127.0.0.1:0", "--bootstrap", "--beta", "0.05")
        self.assertEqual(refused.returncode, 2, refused)
        self.assertIn("set minimum.beta = 0.05 on every node", refused.stderr)

    def test_one_keymaster_causes_no_quorum_event(self):
        self.lower()
        self.expect_no_lone_event("first")
        self.rotate("thief")
        self.restart("strict1", "plain1")
        self.expect_no_lone_event("restarted")

    def test_a_crash_is_reported(self):
        self.lower()
        self.place.agents["plain2"].kill()
        self.running.remove("plain2")
        for name in self.running:
            wait(lambda n=name: self.place.states(n).get("plain2", {}).get("failed"), PATIENCE, f"failed at {name}")
        self.wait_for_all()

    def test_the_revocation_restores_the_protection(self):
        self.lower()
        # This keymaster accepts any protection, so it copies the thief's values, and only its history can restore them.
        self.rotate("plain-master")
        self.restart("plain-master", "strict1", "plain1")
        self.expect_lowered()

        self.revoke_thief()
        printed = self.rotate("plain-master")
        self.assertIn("Changed defense from off to on.", printed)
        self.assertIn("Changed beta from 0.05 to 0.1.", printed)
        self.expect_as_before()

    def test_check_warns_of_the_key_of_a_revoked_keymaster(self):
        def check():
            return self.place.call("check", "--dir", self.place.path("plain-master")).stdout

        warning = r"(?m)^warning key .* a credential of thief that is evicted"
        self.rotate("thief")
        self.assertNotRegex(check(), warning)
        self.assertIn("quorumor_revoked_key 0", self.place.run("metrics", "--dir", self.place.path("plain-master")))
        self.revoke_thief()
        self.assertRegex(check(), warning)
        self.assertIn("quorumor_revoked_key 1", self.place.run("metrics", "--dir", self.place.path("plain-master")))
        self.rotate("plain-master")
        self.assertNotRegex(check(), warning)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=os.path.abspath)
    parser.add_argument("-k", default="*", metavar="PATTERN", help="run only the tests that match")
    arguments = parser.parse_args()
    PROGRAM = arguments.program
    end_well_on_signals()
    unittest.main(argv=[sys.argv[0], "-k", arguments.k])
