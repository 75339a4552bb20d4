#!/usr/bin/env python3
"""`quorumor init`, `authority renew` and `apply` with real agents.

    renew_all.py PATH_TO_QUORUMOR [unittest's arguments]
"""
import json
import os
import pathlib
import shlex
import subprocess
import sys
import time
import unittest

from agents import Place, die_with_parent, end_well_on_signals, free_port, wait

PROGRAM = os.path.abspath(sys.argv.pop(1))
TOLERANCE = 3600  # seconds for which an expired credential is still accepted


class Case(unittest.TestCase):
    def setUp(self):
        self.p = Place(PROGRAM)
        self.addCleanup(self.p.close)
        self.file = self.p.path("renewals")

    def issue(self, *words):
        return json.loads(self.p.run("authority", "renew", "--authority", self.p.path("authority"), "--out", self.file,
                                     "--json", *words))

    def refused(self, code, says, *words):
        done = self.p.call(*words)
        self.assertEqual(done.returncode, code, done.stderr)
        self.assertIn(says, done.stderr)

    def contents(self):
        return {f: f.read_bytes() for f in pathlib.Path(self.p.root).rglob("*") if f.is_file()}


class RemovedRole(Case):
    def setUp(self):
        super().setUp()
        p = self.p
        p.authority()
        for name in ("n1", "n2"):
            p.node(name, roles=["keymaster", "ops"])
            p.start(name, join=[] if name == "n1" else ["n1"], bootstrap=name == "n1")
        wait(lambda: p.all_alive(["n1", "n2"]), 20)

    def remove_roles(self):
        p = self.p
        p.run("authority", "admit", "--authority", p.path("authority"), "--renew", "n2", "--role", "guest",
              "--out", p.path("unused"))
        self.issue("n2")
        p.run("apply", self.file, "--dir", p.path("n1"))

    def listed_roles(self):
        return next(m["roles"] for m in self.p.ask("n1", "members") if m["name"] == "n2")

    def test_an_owner_that_cannot_store_its_renewal_uses_it(self):
        stored = pathlib.Path(self.p.path("n2/credential"))
        former = stored.read_bytes()
        aside = stored.rename(self.p.path("aside"))
        self.remove_roles()
        wait(lambda: self.listed_roles() == ["guest"], 20)
        wait(lambda: "only in memory" in self.p.log("n2"), 10)
        self.assertNotIn("lost_roles", self.p.ask("n1", "status"))
        aside.rename(stored)
        wait(lambda: stored.read_bytes() != former, 30)

    def test_a_former_keymasters_invitation_is_named_until_it_is_closed(self):
        p = self.p
        paths = {"EXPORT": p.path("export"), "DIR": p.path("authority"), "FILE": p.path("order")}
        p.run("authority", "invite", "--authority", paths["DIR"], "--keymaster", "n2", "--out", p.path("token"),
              "--name", "web-*", "--uses", "2", "--expires", "1h", "--introduce", p.address("n1"))
        renew = ["authority", "renew", "n2", "--authority", paths["DIR"], "--out", self.file]
        warning = p.call(*renew, "--remove-role", "keymaster").stderr
        self.assertIn("n2 is no longer a keymaster", warning)
        p.run("export", "--dir", p.path("n2"), "--out", paths["EXPORT"])
        p.run(*(paths.get(word, word) for word in warning.split("`")[1].split()[1:]))
        self.assertEqual(p.call(*renew).stderr, "")

    def test_an_absent_member_loses_its_roles_and_the_advice_revokes_it(self):
        p = self.p
        p.run("authority", "invite", "--authority", p.path("authority"), "--keymaster", "n2", "--out", p.path("token"),
              "--name", "web-*", "--uses", "2", "--expires", "1h", "--introduce", p.address("n1"))
        p.run("leave", "--dir", p.path("n2"))
        wait(lambda: not p.ask("n2", "status"), 20)
        self.remove_roles()
        self.assertEqual(self.listed_roles(), [])
        line = next(one for one in p.call("check", "--dir", p.path("n1")).stdout.splitlines() if " roles " in one)
        self.assertIn("n2 (keymaster, ops)", line)
        paths = {"EXPORT": p.path("export"), "DIR": p.path("authority"), "FILE": p.path("order")}
        p.run("export", "--dir", p.path("n1"), "--out", paths["EXPORT"])
        p.run(*(paths.get(word, word) for word in line.split("`")[1].split()[1:]))
        p.run("apply", paths["FILE"], "--dir", p.path("n1"))
        self.assertNotIn("lost_roles", p.ask("n1", "status"))
        listing = ["authority", "invitations", "--authority", paths["DIR"], "--from", p.path("n1")]
        wait(lambda: " closed\n" in p.run(*listing), 20)


class Expired(Case):
    def expired_cluster(self):
        p, names = self.p, [f"n{i}" for i in range(1, 21)]
        p.authority()
        begun = time.time()
        for name in names:
            p.node(name, roles=["keymaster"] if name == "n1" else [])
        ends = int(time.time() + 8 + 3 * (time.time() - begun))  # a busy machine needs longer to form the cluster
        for name in names:
            p.run("authority", "admit", "--authority", p.path("authority"), "--renew", name, "--dir", p.path(name),
                  "--not-after", str(ends - TOLERANCE), "--force")
        self.start_all(names)
        wait(lambda: p.all_alive(names), 20)
        time.sleep(max(0, ends + 1 - time.time()))
        checked = p.call("check", "--dir", p.path("n3")).stdout
        self.assertRegex(checked, r"warning +renewal +the credential of n\d+ has exp")
        return names

    def start_all(self, names):
        for name in names:
            self.p.start(name, join=[] if name == "n1" else ["n1"], bootstrap=name == "n1")
            wait(lambda: self.p.ask(name, "status"), 10)

    def renew_and_time(self, names):
        def is_renewed(name):
            status = self.p.ask(name, "status")
            return status["joined"] and status["earliest_expiry"]["credential"]["days_left"] >= 364

        self.issue("--all")
        begun = time.monotonic()
        self.p.run("apply", "--dir", self.p.path("n7"), self.file)
        wait(lambda: all(map(is_renewed, names)) and self.p.all_alive(names), 10)
        print(f"whole after {time.monotonic() - begun:.1f} s", flush=True)
        metrics = self.p.run("metrics", "--dir", self.p.path("n3")).splitlines()
        earliest = next(int(line.split()[1]) for line in metrics if line.startswith("quorumor_earliest_expiry_seconds"))
        self.assertGreater(earliest, time.time() + 364 * 86400)

    def test_agents_that_kept_running(self):
        self.renew_and_time(self.expired_cluster())

    def test_agents_that_all_restarted(self):
        names = self.expired_cluster()
        for name in names:
            self.p.agents[name].kill()
            self.p.agents[name].wait()
        self.start_all(names)
        time.sleep(4)
        self.assertFalse(any(self.p.ask(name, "status")["joined"] for name in names))
        self.renew_and_time(names)


class Commands(Case):
    def test_a_stopped_node_takes_the_file_and_lets_an_expired_member_in(self):
        p = self.p
        p.authority()
        p.node("n1", roles=["keymaster"], not_after=1_000_000_000)
        p.node("n2", not_after=1_000_000_000)
        p.node("n3")
        p.run("authority", "revoke", "n3", "--authority", p.path("authority"), "--out", p.path("order"),
              "--reason", "retired")
        issued = self.issue("--all")
        self.assertEqual([issued[k] for k in ("renewed", "revoked", "expired")], [["n1", "n2"], ["n3"], ["n1", "n2"]])
        self.assertIn("No agent runs", p.run("apply", "--dir", p.path("n1"), self.file))
        text = p.run("authority", "renew", "n1", "--days", "30", "--authority", p.path("authority"), "--out", "-")
        subprocess.run([PROGRAM, "apply", "--dir", p.path("n1"), "-"], input=text, text=True, check=True, timeout=60)
        self.assertEqual(json.loads(p.run("node", "show", "--dir", p.path("n1"), "--json"))["roles"], ["keymaster"])
        p.start("n1", bootstrap=True)
        p.start("n2", join=["n1"])
        wait(lambda: p.all_alive(["n1", "n2"]), 10)
        self.assertEqual(p.ask("n2", "status")["earliest_expiry"]["member"], "n1")

    def stored(self, file):
        return json.loads(self.p.run("apply", file, "--dir", self.p.path("n1"), "--json"))["credentials"]

    def next_second(self):
        began = int(time.time())
        wait(lambda: int(time.time()) > began, 10)

    def test_a_renewal_that_a_member_would_ignore_fails(self):
        p = self.p
        p.authority()
        for name in ("n1", "n2", "n3"):
            p.node(name)
        p.run("authority", "endorse", "--authority", p.path("authority"), "--out", p.path("standby"))
        p.run("authority", "renew", "n1", "n2", "--days", "30", "--authority", p.path("standby"),
              "--out", p.path("short"))
        self.assertEqual(self.stored(p.path("short")), 2)
        self.next_second()
        self.issue("--all", "--days", "700")
        for count in (1, 0):
            self.refused(1, f"stored {count} renewed", "apply", self.file, "--dir", p.path("n1"))
        self.refused(1, "not renewed: n1, n2; ", "apply", self.file, "--dir", p.path("n1"))
        self.refused(1, "--from EXPORT", "apply", self.file, "--dir", p.path("n1"))
        self.issue("n1", "n2", "--days", "700", "--from", p.path("n1"))
        self.assertEqual(self.stored(self.file), 2)

    def test_a_repeated_or_older_file_succeeds_and_stores_nothing(self):
        p = self.p
        p.authority()
        p.node("n1")
        p.node("n2")
        self.issue("--all")
        older = str(pathlib.Path(self.file).rename(p.path("older")))
        self.assertEqual([self.stored(older), self.stored(older)], [2, 0])
        for days in ("30", "700"):
            self.issue("--all", "--days", days)
            self.assertEqual([self.stored(self.file), self.stored(older)], [2, 0])

    def test_decode_lists_the_credentials(self):
        self.p.authority()
        self.p.node("n1")
        self.p.node("n2")
        self.issue("--all")
        decoded = json.loads(self.p.run("decode", "--json", self.file))
        self.assertEqual(sorted(one["name"] for one in decoded["credentials"]), ["n1", "n2"])

    def test_mistakes_change_nothing(self):
        p = self.p
        p.authority()
        p.authority("other", "other")
        p.node("n1")
        p.node("n2")
        p.node("x1", authority="other")
        self.issue("--all")
        p.run("authority", "revoke", "n2", "--authority", p.path("authority"), "--out", p.path("order"),
              "--reason", "retired")
        pathlib.Path(p.path("cut")).write_bytes(pathlib.Path(self.file).read_bytes()[:-1])
        before = self.contents()
        renew = ["authority", "renew", "--authority", p.path("authority"), "--out"]
        self.refused(2, "either --all or", *renew, self.file)
        self.refused(2, "either --all or", *renew, self.file, "--all", "n1")
        self.refused(1, "was revoked", *renew, self.file, "n1", "n2")
        self.refused(1, "no node named 'n9'", *renew, self.file, "n9")
        self.refused(1, "is not a file of renewals", *renew, p.path("order"), "--all")
        self.refused(1, "another cluster", "apply", "--dir", p.path("x1"), self.file)
        self.refused(1, "is damaged", "apply", "--dir", p.path("n1"), p.path("cut"))
        self.assertEqual(self.contents(), before)


class Init(Case):
    def words(self, node="n1", authority="authority"):
        return ["init", "--dir", self.p.path(node), "--authority", self.p.path(authority)]

    def launch(self, name, line):
        self.p.agents[name] = subprocess.Popen([PROGRAM, *shlex.split(line)[1:]], stderr=subprocess.DEVNULL,
                                               cwd=self.p.root, preexec_fn=die_with_parent)

    def test_the_printed_line_starts_a_cluster(self):
        made = json.loads(self.p.run(*self.words(), "--name", "n1", "--address", f"127.0.0.1:{free_port()}", "--json"))
        self.launch("n1", made["agent"])
        wait(lambda: (self.p.ask("n1", "status") or {}).get("joined"), 10)
        self.assertEqual(self.p.ask("n1", "status")["keymasters_alive"], 1)

    def test_a_second_run_loses_nothing(self):
        self.p.run(*self.words(), "--name", "n1")
        self.p.authority("other", "other")
        before = self.contents()
        self.assertIn("Kept the cluster", self.p.run(*self.words()))
        self.refused(1, "is the member 'n1'", *self.words(), "--name", "n2")
        self.refused(1, "leave --label out", *self.words(), "--label", "x")
        self.refused(1, "has members already", *self.words("n2"), "--name", "n2")
        self.refused(1, "is not its authority", *self.words(authority="other"))
        self.refused(1, "is not its authority", *self.words(authority="new"))
        self.refused(2, "overlap", *self.words("n3", "n3/authority"))
        self.refused(2, "not a valid name", *self.words("n3", "new"), "--name", "a b")
        self.assertEqual(self.contents(), before)

    def test_it_completes_an_interrupted_run(self):
        self.p.run(*self.words(), "--name", "n1")
        os.remove(self.p.path("n1/credential"))
        self.assertTrue(json.loads(self.p.run(*self.words(), "--name", "n1", "--json"))["created"])


if __name__ == "__main__":
    end_well_on_signals()
    unittest.main()
