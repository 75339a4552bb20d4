#!/usr/bin/env python3
"""Commands report what has happened, and name the member or the file that it concerns.

    reports.py PATH_TO_QUORUMOR
"""
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import unittest

from agents import Place, end_well_on_signals, free_port, wait

PROGRAM = os.path.abspath(sys.argv.pop(1))
RULES = """
events.refused = ["never"]
allow = [{on = "user:deploy", from = "role:ops", signers = 2}, {on = "*", from = "role:ops"}]
handler = [{on = "query:load", shell = "exit 1"}]
"""


class Reports(unittest.TestCase):
    def setUp(self):
        self.place = Place(PROGRAM)
        self.addCleanup(self.place.close)
        self.root = pathlib.Path(self.place.root)
        self.place.authority()
        self.place.node("n1", roles=["keymaster", "ops"])

    def says(self, command, words="", code=0, **options):
        done = subprocess.run([PROGRAM, *shlex.split(command)], cwd=self.root, text=True, timeout=120,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **options)
        self.assertEqual(done.returncode, code, done.stdout)
        self.assertIn(words, done.stdout)
        return done.stdout

    def start_two(self, roles):
        p = self.place
        (self.root / "rules.toml").write_text(RULES)
        p.node("n2", roles=roles)
        p.start("n1", bootstrap=True, more=["--config", p.path("rules.toml")])
        wait(lambda: p.ask("n1", "status"), 30)
        p.start("n2", join=["n1"], more=["--config", p.path("rules.toml")])
        wait(lambda: p.all_alive(["n1", "n2"]), 30)

    def test_a_sender_hears_of_its_own_rule(self):
        self.start_two([])
        for command in ("event sale", "event deploy", "event sale --quorum", "state set a/b 1", "state delete a/b"):
            self.says(f"{command} --dir n2", "own [[allow]] rule")
            self.assertNotIn("refuses", self.says(f"{command} --dir n1"))
        self.says("event never --dir n1", "events.refused")
        self.assertNotIn("has failed", self.says("query load --dir n2", "0 of 2 answered; 2 refused", code=1))
        self.says("query load --json --dir n2", code=1)
        self.says("query load --dir n1", "every handler has failed", code=1)
        self.place.node("n3")
        self.place.start("n3", join=["n1"])  # without rules and handlers, it only acknowledges
        wait(lambda: self.place.all_alive(["n1", "n2", "n3"]), 30)
        self.says("query load --dir n2", "2 refused")
        self.says("query load --dir n3", "2 refused", code=1)

    def test_signers_are_counted(self):
        def waiting():
            return [event["signers"] for event in json.loads(self.says("signers --json --dir n2"))["events"]]

        self.start_two(["ops"])
        self.says("event deploy 'v1 ' --ttl 1h --dir n2", "1 of 2 signers")
        self.assertRegex(self.says("signers deploy --dir n2"), r'1 of 2 +n2 .* "v1 "')
        self.says("signers other --dir n2", "No event waits")
        for payload in ("v1", "large" * 200):
            send = f"event deploy {payload} --ttl 1h --dir"
            self.says(f"{send} n1", "1 of 2 signers")
            self.says(f"{send} n1", "1 of 2 signers")
            wait(lambda: waiting() == [["n2"], ["n1"]], 30)
            self.says(f"{send} n2", "2 of 2 signers")
            self.says(f"{send} n2", "not delivered again")
            self.assertEqual(waiting(), [["n2"]])
        self.says("event deploy v2\u00a0 --dir n2")
        self.says("signers --dir n2", r'"v2\xc2\xa0"')

    def test_patterns_in_the_wrong_syntax(self):
        self.start_two([])
        for option in ("--name 'n*'", "--tag 'role=n*'"):
            self.says(f"members {option} --dir n1", "write 'n.*'")
        for right in ("n.*", "n[0-9]*", r"n\d*"):
            self.assertNotIn("warning", self.says(f"members --name '{right}' --dir n1", "n2"))
        self.says("authority invite --authority authority --name 'n.*' --introduce 127.0.0.1:1 --out i", "write 'n*'")

    def test_a_revocation_names_the_member_and_its_id(self):
        self.start_two([])
        member = self.place.states("n1")["n2"]["id"]
        self.says(f"authority revoke {member} --authority authority --reason sold --out o", f"Revoked n2 ({member})")
        self.says("apply o --dir n1", f"n2 ({member}) is revoked")
        wait(lambda: f"--renew {member} --pardon" in self.place.log("n2"), 30)

    def test_replaced_machines_keep_their_name(self):
        def replace(directory):
            self.says(f"node init --dir {directory}")
            self.says(f"authority admit --authority authority --name n1 --replace o --dir {directory}", "former n1 (")

        replace("second")
        replace("third")
        self.says("authority backup --authority authority --out backup")
        self.says("authority restore --from backup --out restored")
        self.assertEqual(self.says("authority list --authority restored").count("\nn1 "), 3)
        self.says("authority revoke n1 --authority authority --reason stolen --out o")
        replace("fourth")
        self.assertEqual(self.says("authority list --authority authority").count("\nn1 "), 4)

    def test_a_file_for_another_command_is_named(self):
        self.says("export --dir n1 --out export")
        self.says("authority invite --authority authority --introduce 127.0.0.1:1 --out invitation")
        self.says("authority backup --authority authority --out backup")
        self.says("authority renew n1 --authority authority --out renewals")
        kinds = {"export": "an export", "invitation": "an invitation", "backup": "an authority's backup",
                 "renewals": "a file of renewals", "n1/identity": "a node's private key"}
        for command, right in (("node install --dir n1", ""), ("apply --dir n1", "renewals"), ("root show", ""),
                               ("authority learn --authority authority --from", "export"),
                               ("authority restore --out new --from", "backup"), ("verify --authority authority", ""),
                               ("agent --dir new --bind 127.0.0.1:0 --name new --invitation", "invitation")):
            for file in kinds.keys() - {right}:
                with self.subTest(command=command, file=file):
                    self.says(f"{command} {file}", f"{file} is {kinds[file]}, not ", code=1)
        (self.root / "cut").write_bytes((self.root / "renewals").read_bytes()[:-9])
        self.says("apply cut --dir n1", "damaged", code=1)

    def test_a_closed_directory_is_named(self):
        options = {}
        if os.geteuid() == 0:
            options = {"user": 65534, "executable": shutil.copy(PROGRAM, self.root / "program")}
            for path in (self.root, *self.root.rglob("*")):
                os.chown(path, 65534, -1)
        (self.root / "closed").mkdir(0)
        self.addCleanup((self.root / "closed").rmdir)
        for command in ("export --dir n1 --out", "authority backup --authority authority --out", "root keygen --key",
                        "authority admit --authority authority --renew n1 --out"):
            self.says(f"{command} closed/file", "cannot write closed/file", code=1, **options)

    def test_a_suggestion_keeps_the_passphrase(self):
        (self.root / "pass").touch(0o600)
        (self.root / "pass").write_text("tundra-ANVIL-7731-mosaic-plinth-quorum\n")
        said = self.says("init --dir k1 --name k1 --authority ca --address 127.0.0.1:1 --passphrase-file pass")
        self.says(re.search(r"quorumor (authority invite .*)", said).group(1))

    def test_an_overwritten_invitation_is_reported(self):
        invite = "authority invite --authority authority --introduce 127.0.0.1:1 --out invitation"
        self.assertNotIn("overwrote", self.says(invite))
        self.says(invite, "overwrote the earlier invitation")

    def test_wait_names_the_seed_that_failed(self):
        self.place.node("n2")
        self.place.ports["n1"] = free_port()
        self.place.start("n2", join=["n1"])
        cause = f"seed {self.place.address('n1')}: failed"
        wait(lambda: cause in self.says("wait --timeout 100ms --dir n2", code=1), 30)

    def test_the_log_names_an_evicted_member_that_was_replaced(self):
        p = self.place
        self.start_two([])
        p.agents["n2"].terminate()
        p.agents["n2"].wait(30)
        self.says("node init --dir spare")
        self.says("authority admit --authority authority --name n2 --replace o --dir spare")
        p.start("spare", join=["n1"])
        wait(lambda: "superseded" in self.says("members --dir n1"), 30)
        self.says("apply o --dir n1")
        wait(lambda: "its name was n2" in p.log("n1"), 30)

    def test_likely_words(self):
        for typed, meant in (("invite", "authority invite"), ("rotate", "keys rotate"), ("rotat", "keys rotate"),
                             ("kick", "evict"), ("authority rotate", "quorumor keys rotate")):
            self.says(typed, f"did you mean '{meant}'?", code=2)


if __name__ == "__main__":
    end_well_on_signals()
    unittest.main()
