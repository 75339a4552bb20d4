#!/usr/bin/env python3
"""Commands as a playbook runs them: several at once, and again on the next day.

    playbook.py PATH_TO_QUORUMOR
"""
import base64
import fcntl
import hashlib
import json
import pathlib
import shutil
import signal
import subprocess
import sys
import unittest

import networks
from agents import Place, die_with_parent, end_well_on_signals, wait

PROGRAM = ""
FORKS = 10
SEALED_FORKS = 2  # each use of a passphrase takes 64 MiB, and much CPU time
AUTHORITY = ("--authority", "authority")
SETTINGS = "[bootstrap]\nepoch_interval_min = '2s'\n"


class Playbook(unittest.TestCase):
    def setUp(self):
        self.place = Place(PROGRAM)
        self.addCleanup(self.place.close)
        self.at = pathlib.Path(self.place.root)
        self.config = self.at / "agent.toml"
        self.config.write_text(SETTINGS)
        for name in ("pass", "wrong"):
            (self.at / name).write_text(base64.b64encode(hashlib.sha256(name.encode()).digest()).decode())
            (self.at / name).chmod(0o600)

    def spawn(self, *words):
        return subprocess.Popen([PROGRAM, *words], cwd=self.at, text=True, stdin=subprocess.DEVNULL,
                                stdout=subprocess.PIPE, stderr=subprocess.PIPE, preexec_fn=die_with_parent)

    def answers(self, processes):
        """The last line of JSON of each process. All must succeed."""
        said = [process.communicate(timeout=200) for process in processes]
        for process, (_, errors) in zip(processes, said):
            self.assertEqual(process.returncode, 0, f"{process.args[1:]}: {errors}")
        return [json.loads(out.splitlines()[-1]) for out, _ in said]

    def together(self, commands):
        return self.answers([self.spawn(*words, "--json") for words in commands])

    def once(self, *words):
        return self.together([words])[0]

    def often(self, *words, forks=FORKS):
        """Runs the command several times at once, and then once more."""
        return self.together([words] * forks) + [self.once(*words)]

    def made_once(self, field, *words, forks=FORKS):
        """Exactly one run creates something, and all runs report that same thing."""
        answers = self.often(*words, forks=forks)
        self.assertEqual(sum(answer["created"] for answer in answers), 1, answers)
        self.assertEqual(len({answer[field] for answer in answers}), 1, answers)
        return answers[0][field]

    def secrets(self):
        return {path: path.read_bytes() for path in self.at.rglob("*") if path.name in ("key", "identity", "alice")}

    def refused(self, says, *words):
        before = self.secrets()
        process = self.spawn(*words)
        errors = process.communicate(timeout=200)[1]
        self.assertEqual(process.returncode, 1, errors)
        self.assertIn(says, errors.splitlines()[-1])
        self.assertEqual(self.secrets(), before)

    def form(self, count, roles=()):
        return self.place.cluster(count, more=["--config", str(self.config)], roles=roles)[0]


class Offline(Playbook):
    def test_authority(self):
        init = ("authority", "init", "--label", "a", "--out")
        cluster = self.made_once("cluster", *init, "authority")
        self.assertEqual(self.once("authority", "show", *AUTHORITY)["cluster"], cluster)
        self.refused("with the label 'a'", "authority", "init", "--label", "b", "--out", "authority")
        self.refused("is not sealed", *init, "authority", "--passphrase-file", "pass")

        self.made_once("cluster", *init, "sealed", "--passphrase-file", "pass", forks=SEALED_FORKS)
        self.refused("is sealed", *init, "sealed")
        self.refused("does not open", *init, "sealed", "--passphrase-file", "wrong")

        second = ("authority", "init", "--label", "b", "--out", "second", "--from")
        self.made_once("cluster", *second, "authority")
        self.refused("with another key", *second, "sealed")
        self.refused("absent does not exist", *second, "absent")

    def test_first_node(self):
        init = ("init", "--dir", "n1", *AUTHORITY, "--address", "127.0.0.1:1", "--invitation", "invitation", "--name")
        self.made_once("id", *init, "n1")
        self.assertEqual(len(self.once("authority", "invitations", *AUTHORITY)["invitations"]), 1)
        self.refused("is the member 'n1'", *init, "n2")
        self.refused("is not sealed", *init, "n1", "--passphrase-file", "pass")

    def test_init_keeps_only_an_invitation_of_its_cluster(self):
        init = ("init", "--address", "127.0.0.1:1", "--name", "n1", "--dir")
        self.once(*init, "n1", *AUTHORITY, "--invitation", "invitation")
        self.once(*init, "other", "--authority", "other-authority", "--invitation", "foreign")
        self.once("root", "keygen", "--key", "alice")
        for file in ("alice", "foreign"):
            self.refused("not an invitation of this cluster", *init, "n1", *AUTHORITY, "--invitation", file)

    def test_identity(self):
        request = self.made_once("request", "node", "init", "--dir", "n1")
        self.refused("is not sealed", "node", "init", "--dir", "n1", "--passphrase-file", "pass")
        self.often("node", "seal", "--dir", "n1", "--passphrase-file", "pass", forks=SEALED_FORKS)
        self.refused("sealed already", "node", "seal", "--dir", "n1", "--passphrase-file", "wrong")
        self.assertEqual(self.once("node", "init", "--dir", "n1")["request"], request)
        self.often("node", "unseal", "--dir", "n1", "--passphrase-file", "pass")
        self.assertEqual(self.once("node", "show", "--dir", "n1")["request"], request)

    def test_shared_secret(self):
        init = ("node", "init", "--dir", "n1", "--shared-secret-file", "pass", "--name")
        self.assertEqual(len({answer["id"] for answer in self.often(*init, "n1", forks=SEALED_FORKS)}), 1)
        self.refused("admitted already, as 'n1'", *init, "n2")

    def test_admissions(self):
        self.place.authority()
        names = [f"n{i}" for i in range(FORKS)]
        self.together([("node", "init", "--dir", name) for name in names])
        admit = [("authority", "admit", *AUTHORITY, "--name", name, "--dir", name, "--role", "db") for name in names]
        with open(self.at / "authority/lock", "wb") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            waiting = [self.spawn(*words, "--json") for words in admit]
            self.assertEqual(self.once("authority", "list", *AUTHORITY)["members"], [])
        ids = [answer["id"] for answer in self.answers(waiting)]
        self.assertEqual([answer["id"] for answer in self.together(admit)], ids)
        self.assertCountEqual([m["id"] for m in self.once("authority", "list", *AUTHORITY)["members"]], ids)

        self.often("authority", "admit", *AUTHORITY, "--renew", "n0", "--out", "bundle")
        self.often("node", "install", "bundle", "--dir", "n0")
        renew = ("authority", "renew", "n1", *AUTHORITY, "--out", "renewals", "--remove-role")
        self.often(*renew, "db")
        self.refused("does not have the role 'bd'", *renew, "bd")
        self.often("apply", "renewals", "--dir", "n1")
        self.assertEqual(self.once("node", "show", "--dir", "n1")["roles"], [])

    def test_standby_and_backup(self):
        self.place.authority()
        endorse = ("authority", "endorse", *AUTHORITY, "--out")
        self.assertEqual(sum(not answer["refreshed"] for answer in self.often(*endorse, "standby")), 1)
        self.often(*endorse, "sealed", "--out-passphrase-file", "pass", forks=1)
        self.refused("does not open", *endorse, "sealed", "--out-passphrase-file", "wrong")
        self.refused("a standby", "authority", "init", "--label", "e2e", "--out", "standby")

        backup = ("authority", "backup", *AUTHORITY, "--out")
        self.made_once("backup", *backup, "first")
        self.made_once("cluster", "authority", "restore", "--from", "first", "--out", "restored")
        self.place.node("n1")
        self.once(*backup, "second")
        self.refused("not restored from this backup", "authority", "restore", "--from", "second", "--out", "restored")
        self.refused("not restored from this backup", "authority", "restore", "--from", "first", "--out", "authority")

    def test_a_backup_replaces_only_an_earlier_state_of_its_authority(self):
        def refuse(authority):
            before = (self.at / "backup").read_bytes()
            self.refused("other content", "authority", "backup", "--authority", authority, "--out", "backup")
            self.assertEqual((self.at / "backup").read_bytes(), before)

        p = self.place
        p.authority()
        p.node("n1", roles=["keymaster"])
        backup = ("authority", "backup", *AUTHORITY, "--out", "backup")
        self.once(*backup)
        shutil.copytree(self.at / "authority", self.at / "copy")
        p.node("n1", roles=["keymaster"])
        p.node("n2")
        self.once("authority", "invite", *AUTHORITY, "--introduce", "127.0.0.1:1", "--out", "invitation")
        self.once("root", "keygen", "--key", "alice")
        self.once("authority", "root", "--threshold", "1", "alice.pub", *AUTHORITY, "--out", "root")
        self.made_once("backup", *backup)
        self.assertEqual(self.once("authority", "restore", "--from", "backup", "--out", "restored")["members"], 2)

        refuse("copy")
        p.node("n3", authority="copy")
        refuse("copy")
        self.once("authority", "init", "--label", "e2e", "--out", "stranger")
        refuse("stranger")
        self.once("authority", "endorse", *AUTHORITY, "--out", "standby")
        refuse("standby")


class Running(Playbook):
    def test_membership(self):
        p = self.place
        self.form(2)
        self.often("join", p.address("n1"), "--dir", "n2")
        self.together([("tags", "--set", f"t{i}=1", "--delete", "old", "--dir", "n1") for i in range(FORKS)])
        self.assertEqual(len(self.once("tags", "--dir", "n1")), FORKS)
        self.often("state", "set", "key", "value", "--dir", "n1")
        self.often("export", "--dir", "n1", "--out", "export")
        renders = [self.spawn("render", "hosts", "--once", "--out", "hosts", "--dir", "n1") for _ in range(FORKS)]
        said = [render.communicate(timeout=200)[1] for render in renders]
        self.assertEqual([render.returncode for render in renders], [0] * FORKS, said)
        self.assertEqual(sum(answer["left"] for answer in self.often("leave", "--dir", "n2")), 1)
        wait(lambda: p.states("n1")["n2"]["state"] == "left", 20)
        self.often("forget", "n2", "--dir", "n1")
        p.agents["n1"].kill()
        p.agents["n1"].wait()
        self.refused("has ended", "leave", "--dir", "n1")

    def test_a_stopped_voter_is_not_retired(self):
        p = self.place
        p.authority()
        p.node("n1", roles=["keymaster", "voter"])
        p.node("n2", roles=["voter"])
        p.node("plain")
        retire = ("leave", "--retire", "--dir")
        self.once(*retire, "plain")
        self.refused("may still be a voter", *retire, "n2")
        p.start("n1", bootstrap=True, more=["--views", "--voters"])
        wait(lambda: p.ask("n1", "status"), 10)

        def start_voter():
            p.start("n2", join=["n1"])
            wait(lambda: all([voter["reachable"] for voter in (p.ask(name, "view") or {}).get("named_voters", [])]
                             == [True] * 2 for name in ("n1", "n2")) and p.all_alive(["n1", "n2"]), 60)

        start_voter()
        self.once("leave", "--dir", "n2")
        p.agents["n2"].wait(30)
        self.refused("may still be a voter", *retire, "n2")
        start_voter()
        self.assertEqual([self.once(*retire, "n2")["left"] for _ in range(2)], [True, False])

    def test_orders(self):
        p = self.place
        self.form(2)
        self.often("authority", "invite", *AUTHORITY, "--introduce", p.address("n1"), "--uses", "2", "--out", "spare")
        invitation = self.once("authority", "invite", *AUTHORITY, "--introduce", p.address("n1"), "--out", "file")["id"]
        p.start("guest", more=["--invitation", p.path("file"), "--name", "guest"])
        wait(lambda: p.all_alive(["n1", "n2", "guest"]), 30)
        orders = [("enable", "event-rate-200"), ("start-views", "n1", "--no-voters"),
                  ("close", invitation, "--except", "guest", "--from", "n1"), ("revoke", "n2", "--reason", "stolen")]
        for order in orders:
            for _ in range(2):
                self.often("authority", *order, *AUTHORITY, "--out", "order", forks=3)
                self.often("apply", "order", "--force", "--dir", "n1", forks=3)
        self.assertEqual([p.states("n1")[name]["state"] for name in ("guest", "n2")], ["evicted"] * 2)

    def test_succession(self):
        self.form(2)
        self.made_once("key", "root", "keygen", "--key", "alice")
        self.refused("overwrites no file", "root", "keygen", "--key", "alice", "--passphrase-file", "pass")
        signers = ["alice", "bob", "carol", "dave", "erin"]
        self.together([("root", "keygen", "--key", name) for name in signers])
        self.refused("not this key's", "root", "keygen", "--key", "alice", "--out", "bob.pub")
        public = [f"{name}.pub" for name in signers]
        self.often("authority", "root", "--threshold", "5", *public, *AUTHORITY, "--dir", "n1")
        self.once("export", "--dir", "n1", "--out", "export")
        propose = ("root", "propose", "--planned", *AUTHORITY, "--from", "export", "--new-authority", "new",
                   "--out", "order")
        digest = self.made_once("digest", *propose)
        self.refused("is not its order", *propose, "--drop", "n2")
        self.together([("root", "sign", "order", "--key", name, "--digest", digest) for name in signers * 2])
        self.assertEqual(len(self.once(*propose)["signed_by"]), len(signers))
        self.assertEqual({answer["term"] for answer in self.often("apply", "order", "--dir", "n1")}, {2})

    def test_an_order_that_waits_for_members_holds_up_no_other(self):
        p = self.place
        self.config.write_text("suspicion_mult = 15\n" + SETTINGS)
        self.form(2)
        self.once("root", "keygen", "--key", "alice")
        self.once("authority", "root", "--threshold", "1", "alice.pub", *AUTHORITY, "--out", "root")
        self.once("authority", "enable", "event-rate-200", *AUTHORITY, "--out", "other")
        p.agents["n2"].kill()
        p.agents["n2"].wait()
        waiting = self.spawn("apply", "root", "--timeout", "1h", "--dir", "n1")
        self.addCleanup(waiting.communicate)
        self.addCleanup(waiting.kill)
        wait(lambda: self.once("status", "--dir", "n1")["term"]["root"], 20)
        self.once("apply", "other", "--force", "--dir", "n1")
        self.assertIsNone(waiting.poll())

    def test_an_interrupted_change_of_the_seal_is_no_success(self):
        self.form(1)
        self.once("leave", "--dir", "n1")
        ring, identity = self.at / "n1/ring", self.at / "n1/identity"
        seal, unseal = (("node", verb, "--dir", "n1", "--passphrase-file", "pass") for verb in ("seal", "unseal"))
        plain_ring, plain_identity = ring.read_bytes(), identity.read_bytes()
        self.once(*seal)
        identity.write_bytes(plain_identity)
        self.refused("was interrupted", *unseal)
        self.once(*seal)
        ring.write_bytes(plain_ring)
        self.refused("was interrupted", *seal)
        self.once(*unseal)

    def test_reload_names_what_it_has_not_applied(self):
        p = self.place
        self.config.write_text("[tags]\npool = 'blue'\nrack = '7'\nold = '1'\n")
        self.place.cluster(1, more=["--config", str(self.config), "--log-level", "info"])
        self.once("tags", "--set", "pool=none", "--set", "old=2", "--dir", "n1")
        self.config.write_text("log_level = 'debug'\n[tags]\npool = 'green'\nrack = '8'\n")
        p.agents["n1"].send_signal(signal.SIGHUP)
        for part in ("--set pool=green", "--delete old", "overrides them: log_level"):
            wait(lambda part=part: part in p.log("n1").replace("'", ""), 20, part)
        self.assertNotIn("tag rack", p.log("n1"))
        self.assertEqual(self.once("tags", "--dir", "n1"), {"pool": "none", "rack": "8", "old": "2"})


class Rotations(Playbook):
    def setUp(self):
        super().setUp()
        self.network = networks.Proxy()
        self.addCleanup(self.network.close)
        self.network.pids = lambda: {name: agent.pid for name, agent in self.place.agents.items()}
        self.place.address, self.place.bind_words = self.network.address, self.network.bind_words
        self.config.write_text("suspicion_mult = 15\n" + SETTINGS)  # no member fails during a cut

    def keys(self, name):
        return self.place.ask(name, "keys") or {"epochs": []}

    def newest(self, name):
        return next((e for e in self.keys(name)["epochs"] if e["state"] == "newest"), {})

    def cross(self, before=lambda: None):
        """Cuts two keymasters apart until each has begun epoch 2. Returns the answers of their commands."""
        self.form(2, roles=["keymaster"])
        wait(lambda: all(self.keys(name).get("rotation_allowed_in_ms") == 0 for name in ("n1", "n2")), 20)
        self.network.cut({"n1"}, {"n2"})
        before()
        commands = [self.spawn("keys", "rotate", "--json", "--dir", name) for name in ("n1", "n2")]
        wait(lambda: all(self.newest(name).get("epoch") == "2" for name in ("n1", "n2")), 20)
        self.network.heal(None)
        return self.answers(commands)

    def test_crossed_rotations_agree(self):
        self.assertEqual([(answer["epoch"], answer["retired_through"]) for answer in self.cross()], [("2", "1")] * 2)
        wait(lambda: all(self.keys(name)["retired_floor"] == "1" for name in ("n1", "n2")), 60)

    def test_a_rotation_follows_none_that_has_missed_a_revocation(self):
        def revoke():
            self.place.node("thief")
            self.once("authority", "revoke", "thief", "--reason", "stolen", *AUTHORITY, "--out", "order")
            self.once("apply", "order", "--dir", "n1")
            self.assertFalse(self.keys("n1")["excludes_revoked"])

        self.cross(revoke)
        self.assertEqual((self.newest("n1")["signer"], self.keys("n1")["excludes_revoked"]), ("n1", True))

    def test_a_rotation_is_repeated_if_a_key_from_before_the_revocation_wins(self):
        self.config.write_text("rotate_interval = '0s'\n" + self.config.read_text())  # only the command rotates
        self.form(2, roles=["keymaster"])
        self.place.node("thief")
        self.once("authority", "revoke", "thief", "--reason", "stolen", *AUTHORITY, "--out", "order")
        self.network.cut({"n1"}, {"n2"})
        for epoch in ("2", "3"):
            wait(lambda: self.keys("n2").get("rotation_allowed_in_ms") == 0, 20)
            interrupted = self.spawn("keys", "rotate", "--keep", "--dir", "n2")
            wait(lambda epoch=epoch: self.newest("n2").get("epoch") == epoch, 20)
            interrupted.kill()
            interrupted.communicate()
        self.once("apply", "order", "--dir", "n1")
        command = self.spawn("keys", "rotate", "--json", "--dir", "n1")
        wait(lambda: self.newest("n1").get("epoch") == "2", 20)
        # The command would otherwise race with n2's epoch 3, and could repeat its rotation before that arrives.
        command.send_signal(signal.SIGSTOP)
        try:
            self.network.heal(None)
            wait(lambda: self.newest("n1").get("epoch") == "3", 20)
        finally:
            command.send_signal(signal.SIGCONT)
        self.assertEqual(self.answers([command])[0]["epoch"], "4")
        for name in ("n1", "n2"):
            self.assertEqual((self.newest(name)["epoch"], self.newest(name)["signer"]), ("4", "n1"))
        self.assertTrue(self.keys("n1")["excludes_revoked"])

    def test_a_rotation_waits_for_a_suspect_keymaster(self):
        self.form(2, roles=["keymaster"])
        wait(lambda: self.keys("n1").get("rotation_allowed_in_ms") == 0, 20)
        self.network.cut({"n1"}, {"n2"})
        wait(lambda: self.place.states("n1")["n2"]["state"] == "suspect", 30)
        self.refused("waits for n2", "keys", "rotate", "--timeout", "1s", "--dir", "n1")

    def test_ten_at_once_on_three_keymasters(self):
        names = self.form(3, roles=["keymaster"])
        wait(lambda: all(self.keys(name).get("rotation_allowed_in_ms") == 0 for name in names), 20)
        answers = self.together([("keys", "rotate", "--dir", names[i % 3]) for i in range(FORKS)])
        self.assertTrue(all(int(a["epoch"]) > 1 and a["holders"] == 3 for a in answers), answers)
        wait(lambda: all(int(self.keys(name)["retired_floor"]) >= 1 for name in names), 60)
        self.often("keys", "retire", "1", "--dir", "n1")

    def test_no_command_loses_its_options(self):
        self.form(2, roles=["keymaster"])
        self.together([("keys", "rotate", "--dir", "n1", "--suite", "aes-256-gcm"),
                       ("keys", "rotate", "--dir", "n1", "--epsilon", "1e-6")])
        self.assertEqual((self.newest("n1")["suite"], self.newest("n1")["epsilon"]), ("aes-256-gcm", "1e-6"))

    def test_evictions(self):
        self.form(3)
        self.together([("evict", name, "--reason", "stolen", *AUTHORITY, "--dir", "n1") for name in ("n2", "n3") * 2])
        self.assertTrue(self.keys("n1")["excludes_revoked"])


if __name__ == "__main__":
    PROGRAM = str(pathlib.Path(sys.argv.pop(1)).resolve())
    end_well_on_signals()
    unittest.main()
