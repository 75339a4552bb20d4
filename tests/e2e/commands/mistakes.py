#!/usr/bin/env python3
"""What operators get wrong with the authority's commands, and commands that are killed: one clear line, nothing half-done.

    mistakes.py PATH_TO_QUORUMOR

The first half needs no agent. After every mistake all files are to the byte what they were.
"""
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import time
import unittest

import cli_offline
from agents import Place, end_well_on_signals, wait
from cli_offline import Offline, limit_file_size


class Desk(Offline):
    """An authority with n1 (a keymaster) and n2, another one with z, a new node's request."""

    def setUp(self):
        super().setUp()
        self.authority()
        self.authority("other", "other")
        self.node("n1")
        self.first = self.admit("n1", "--dir", "n1", "--role", "keymaster", "--zone", "a")
        self.second = self.admit("n2", "--request", self.node("n2")["request"], "--out", "n2.bundle")
        self.node("z")
        self.admit("z", "--dir", "z", authority="other")
        self.secret("z/ring", "of the other cluster")
        self.request = self.node("new")["request"]
        (self.at / "thesis").write_text("years of work")
        (self.at / "folder").mkdir()

    def files(self):
        """Every file's content, but for locks, which hold none."""
        return {str(p.relative_to(self.at)): p.read_bytes() for p in sorted(self.at.rglob("*"))
                if p.is_file() and p.name != "lock"}


class Mistakes(Desk):
    def test_each_is_one_line_and_changes_nothing(self):
        admit = ["authority", "admit", "--authority", "auth"]
        revoke = ["authority", "revoke", "--authority", "auth", "--reason", "x"]
        leave = ["authority", "force-leave", "--authority", "auth"]
        new = ["--request", self.request]
        cases = [
            # Places that cannot be written.
            (1, "cannot write absent/b", [*admit, "--name", "n3", *new, "--out", "absent/b"]),
            (1, "cannot write thesis/b", [*admit, "--name", "n3", *new, "--out", "thesis/b"]),
            (1, ["folder", "is a directory; name a file in it"], [*admit, "--name", "n3", *new, "--out", "folder"]),
            (1, "cannot write /proc/b", [*admit, "--name", "n3", *new, "--out", "/proc/b"]),
            (1, "thesis exists and is not a bundle", [*admit, "--renew", "n1", "--out", "thesis"]),
            (1, "cannot write absent/b", [*admit, "--renew", "n1", "--out", "absent/b"]),
            (1, ["a node's directory", "--dir n1"], [*admit, "--renew", "n1", "--out", "n1/credential"]),
            (1, "cannot write absent/o", [*revoke, "n2", "--out", "absent/o"]),
            (1, ["folder/", "name a file in it"], [*revoke, "n2", "--out", "folder/"]),
            (1, "n2.bundle exists and is not an authority's order", [*revoke, "n2", "--out", "n2.bundle"]),
            (1, "cannot write absent/o", [*leave, "n2", "--generation", "7", "--out", "absent/o"]),
            # Other people's directories and files.
            (1, "belongs to the cluster 'other'", [*admit, "--name", "n3", "--dir", "z"]),
            (1, "another key than the ledger has for 'n1'", [*admit, "--renew", "n1", "--dir", "new"]),
            (1, "this is not an authority's directory", ["authority", "admit", "--authority", "n1", "--name", "n3", "--dir", "new"]),
            (1, "auth is an authority's directory", ["node", "install", "--dir", "auth", "n2.bundle"]),
            (1, "another node ('n2')", ["node", "install", "--dir", "n1", "n2.bundle"]),
            (1, "thesis is damaged or not a bundle", ["node", "install", "--dir", "n1", "thesis"]),
            (1, "is open to others", ["node", "init", "--dir", "folder"]),
            (1, "auth holds an authority", ["node", "init", "--dir", "auth"]),
            (1, "n1 holds a node's identity", ["authority", "init", "--label", "x", "--out", "n1"]),
            # Names.
            (1, ["belongs to another key", "--replace FILE"], [*admit, "--name", "n1", *new, "--out", "b"]),
            (1, "admitted already, as 'n1'", [*admit, "--name", "n3", "--dir", "n1"]),
            (1, "did you mean", [*revoke, "n3", "--out", "o"]),
            (1, "no node has the name 'n3'", [*admit, "--name", "n3", "--replace", "o", *new, "--out", "b"]),
            (1, "belongs to this key already", [*admit, "--name", "n1", "--replace", "o", "--dir", "n1"]),
            (1, "cannot write absent/o", [*admit, "--name", "n1", "--replace", "absent/o", *new, "--out", "b"]),
            (1, "cannot write absent/b", [*admit, "--name", "n1", "--replace", "o", *new, "--out", "absent/b"]),
            (1, "belongs to the cluster 'other'", [*admit, "--name", "n1", "--replace", "o", "--dir", "z"]),
            (2, "name the same file", [*admit, "--name", "n1", "--replace", "b", *new, "--out", "b"]),
            (2, "--replace goes with --name", [*admit, "--renew", "n1", "--replace", "o", "--out", "b"]),
            # Commands for agents, at places where none can run.
            (1, ["absent does not exist", "`quorumor node init`"], ["members", "--dir", "absent"]),
            (2, "unknown subcommand 'revoke'", ["revoke", "n2", "--dir", "n1"]),
            (2, "unknown subcommand 'renew' of `quorumor node`", ["node", "renew", "b", "--dir", "n1"]),
            (1, "auth is an authority's directory", ["members", "--dir", "auth"]),
            (1, "is not a node's directory", ["leave", "--dir", "folder"]),
            (1, "give --dir a directory for the whole cluster", ["dev", "--dir", "n1"]),
            (1, "File name too long", ["node", "init", "--dir", "n" * 300]),
            # What the agent need not be asked to refuse.
            (2, "16 hexadecimal digits", ["keys", "adopt", "xyz", "--dir", "n1"]),
            (2, "for what nodes tell one another", ["event", "quorumor.cloned", "--dir", "n1"]),
            (2, "a URL; write HOST:PORT", ["join", "http://127.0.0.1:7947", "--dir", "n1"]),
            # What is legal and hardly meant.
            (2, ["nothing is issued", "did you mean 'keymaster'?"], [*admit, "--name", "n3", "--role", "keymastr", "--dir", "new"]),
            (2, ["nothing is issued", "in the past"], [*admit, "--renew", "n1", "--not-after", "2026-01-01T00:00:00Z", "--out", "b"]),
            (2, "not a whole number above 0", [*leave, "n2", "--generation", "0", "--out", "o"]),
            (2, "printable ASCII", ["authority", "revoke", "n2", "--authority", "auth", "--reason", "a\tb", "--out", "o"]),
        ]
        for code, says, words in cases:
            before = self.files()
            with self.subTest(words=" ".join(words)[:200]):
                self.fails(code, says, *words)
                after = self.files()
                self.assertEqual(sorted(after), sorted(before))
                self.assertEqual([name for name in after if after[name] != before[name]], [])

    def test_an_authority_whose_making_was_cut_off(self):
        (self.at / "other/authority").unlink()
        self.fails(1, ["cut off", "remove the directory", "backup"], "authority", "init", "--label", "x", "--out", "other")
        self.fails(1, ["other/authority is missing", "restore"], "authority", "show", "--authority", "other")

    def test_a_full_disk_revokes_nobody(self):
        before = self.files()
        size = len(before["auth/ledger"])
        self.fails(1, "cannot write auth/ledger", "authority", "revoke", "n2", "--authority", "auth", "--reason", "x", "--out",
                   "o", preexec_fn=limit_file_size(size))
        self.assertEqual(self.files(), before)

    def test_the_advice_for_a_revoked_node_works(self):
        self.ok("authority", "revoke", "n1", "--authority", "auth", "--reason", "found again", "--out", "o")
        refused = self.fails(1, "--pardon", "authority", "admit", "--authority", "auth", "--name", "n1", "--dir", "n1")
        advised = re.search(r"--renew n1 --pardon", refused.err).group().split()
        self.ok("authority", "admit", "--authority", "auth", *advised, "--dir", "n1")


class Killed(Desk):
    """kill -9 at any moment: the same command again completes it, and nothing else is left."""

    def kill_at_each_moment(self, words, moments=25):
        begun = time.monotonic()
        self.ok(*words)
        whole = time.monotonic() - begun
        killed = 0
        for i in range(moments):
            with subprocess.Popen([cli_offline.PROGRAM, *words], cwd=self.at, stdout=subprocess.DEVNULL,
                                  stderr=subprocess.DEVNULL) as process:
                time.sleep(whole * i / moments)
                process.kill()
                killed += process.wait() < 0
            self.ok("authority", "list", "--authority", "auth")
        self.assertGreater(killed, 0)
        return self.json(*words)

    def hidden(self):
        return [str(p) for p in self.at.rglob(".*")]

    def test_admit(self):
        words = ["authority", "admit", "--authority", "auth", "--name", "n3", "--request", self.request, "--out", "b"]
        first = self.json(*words)
        self.assertEqual(self.kill_at_each_moment(words)["id"], first["id"])
        self.assertEqual(self.hidden(), [])
        self.ok("node", "install", "--dir", "new", "b")

    def test_a_name_for_a_new_machine(self):
        """As if killed behind the ledger, before either file was in place."""
        words = ["authority", "admit", "--authority", "auth", "--name", "n1", "--replace", "o", "--request", self.request,
                 "--out", "b"]
        first = self.json(*words)
        order = (self.at / "o").read_bytes()
        (self.at / "o").unlink()
        (self.at / "b").unlink()
        again = self.kill_at_each_moment(words)
        self.assertEqual((again["id"], again["replaced"]), (first["id"], first["replaced"]))
        self.assertEqual((first["replaced"]["id"], first["zone"], first["roles"]), (self.first["id"], "a", ["keymaster"]))
        self.assertEqual((self.at / "o").read_bytes(), order)
        self.assertEqual(self.hidden(), [])
        self.assertEqual([m["name"] for m in self.json("authority", "list", "--authority", "auth")["members"]], ["n2", "n1"])


class Live(unittest.TestCase):
    """The same where agents run: what the cluster holds changes with the ledger, or not at all."""

    def setUp(self):
        self.place = Place(cli_offline.PROGRAM)
        self.addCleanup(self.place.close)
        with open(self.place.path("agent.toml"), "w", encoding="utf-8") as out:
            out.write("preset = 'local'\n[bootstrap]\nepoch_interval_min = '4s'\n")
        self.more = ["--config", self.place.path("agent.toml")]
        self.authority = ["--authority", self.place.path("authority")]

    def ledger(self):
        with open(os.path.join(self.place.path("authority"), "ledger"), "rb") as ledger:
            return ledger.read()

    def fails(self, code, says, *words):
        done = self.place.call(*words)
        self.assertEqual((done.returncode, done.stdout, done.stderr.count("\n")), (code, "", 1), done)
        self.assertIn(says, done.stderr)

    def at(self, name):
        return ["--dir", self.place.path(name)]

    def test_orders_that_the_cluster_would_refuse(self):
        p = self.place
        p.cluster(3, more=self.more)
        before = self.ledger()
        evict = ["evict", *self.at("n1"), *self.authority, "--reason", "x"]
        self.fails(1, "use the directory of another keymaster", *evict, "n1")
        self.fails(2, "'rot13'", *evict, "n2", "--suite", "rot13")
        self.fails(2, "double or halve", *evict, "n2", "--epoch-interval-min", "24h")
        self.fails(2, "the value is empty", *evict[:-1], "", "n2")
        self.assertEqual(self.ledger(), before)
        rotate = ["keys", "rotate", *self.at("n1")]
        self.fails(2, "'rot13'", *rotate, "--suite", "rot13")
        self.fails(2, "the value is empty", *rotate, "--suite", "")
        self.assertEqual(str(p.ask("n1", "status")["epoch"]), "1")

        self.fails(2, "an event's name is", "query", *self.at("n1"), "Bad N")
        self.fails(2, "512 bytes", "tags", *self.at("n1"), "--set", "role=" + 600 * "x")

        p.run("authority", "revoke", "n3", *self.authority, "--reason", "old", "--out", p.path("old"))
        p.run("authority", "admit", *self.authority, "--renew", "n3", "--pardon", "--out", p.path("new"))
        serial = lambda: json.loads(p.run("why", "n3", "--json", *self.at("n1")))["serial"]
        before = serial()
        p.run("apply", *self.at("n3"), p.path("new"))
        wait(lambda: serial() != before, 10)
        self.fails(1, "has no effect", "apply", "--json", p.path("old"), *self.at("n1"))

        generation = int(p.states("n1")["n3"]["generation"])
        for wrong in (generation + 1, 7):
            p.run("authority", "force-leave", "n3", "--generation", str(wrong), *self.authority, "--out", p.path("left"))
            self.fails(1, f"--generation {generation}", "apply", "--json", p.path("left"), *self.at("n1"))
        self.assertEqual(p.ask("n1", "status")["force_leaves"], 0)

        p.run("authority", "admit", *self.authority, "--renew", "n2", "--not-after", "1000000000", "--force", "--out", p.path("b"))
        with open(os.path.join(p.path("n2"), "credential"), "rb") as credential:
            good = credential.read()
            self.fails(1, "it has expired", "apply", "--json", *self.at("n2"), p.path("b"))
        with open(os.path.join(p.path("n2"), "credential"), "rb") as credential:
            self.assertEqual(credential.read(), good)  # its next start goes on with what it uses

    def test_starts_that_cannot_go_well(self):
        p = self.place
        p.authority()
        p.node("n1", roles=["keymaster"])
        with open(os.path.join(p.path("n1"), "agent.sock"), "w", encoding="ascii"):
            self.fails(1, "agent.sock is in the way", *p.agent_words("n1", bootstrap=True)[1:])
        os.remove(os.path.join(p.path("n1"), "agent.sock"))
        self.assertNotIn("ring", os.listdir(p.path("n1")))  # no cluster was started
        agent = p.start("n1", join=["n1"])
        wait(lambda: "--join names this node alone" in p.log("n1"), 10)
        agent.kill()
        agent.wait()
        p.start("n1", bootstrap=True)
        wait(lambda: (p.ask("n1", "status") or {}).get("joined"), 10)
        self.fails(1, "holds no epoch of that number", "keys", "retire", "7", *self.at("n1"))

    def test_evict_within_the_interval_rotates_by_itself(self):
        p = self.place
        p.cluster(3, more=self.more)
        done = p.call("evict", "n3", *self.at("n1"), *self.authority, "--reason", "x", "--timeout", "2s")
        self.assertEqual(done.returncode, 0, done)
        self.assertIn("minimum interval: rotates by itself in ", done.stdout)
        self.assertIn("Epoch 2: every alive member (2)", done.stdout)

    def test_a_rotation_names_whose_credential_has_expired(self):
        p = self.place
        p.cluster(2, more=self.more)
        end = int(time.time()) + 20  # long enough to join, on a busy machine too
        p.node("n3", not_after=end - 3600)  # an hour's tolerance for clocks
        p.start("n3", join=["n1"], more=self.more)
        wait(lambda: p.all_alive(["n1", "n2", "n3"]), 20)
        wait(lambda: time.time() > end + 1, 30)
        done = p.call("keys", "rotate", *self.at("n1"), "--timeout", "2s")
        self.assertEqual(done.returncode, 1, done)
        self.assertIn("no key is given to: n3 (`quorumor authority admit --renew NAME --out FILE ", done.stderr)
        self.assertIn("no key is given to: n3", p.run("keys", "list", *self.at("n1")))

    def test_a_reinstalled_machine_has_its_name_back(self):
        p = self.place
        names, _ = p.cluster(3, more=self.more)
        old = p.states("n1")["n3"]["id"]
        p.agents["n3"].kill()
        p.agents["n3"].wait()
        shutil.rmtree(p.path("n3"))
        p.run("node", "init", *self.at("n3"))
        p.run("authority", "admit", *self.authority, "--name", "n3", "--replace", p.path("old"), *self.at("n3"))
        p.run("apply", p.path("old"), *self.at("n1"))
        p.start("n3", join=["n1"], more=self.more)

        def is_back(reader):
            of_name = {m["id"]: m["state"] for m in p.ask(reader, "members") if m["name"] == "n3"}
            return of_name.pop(old, "evicted") == "evicted" and list(of_name.values()) == ["alive"]

        wait(lambda: all(is_back(n) for n in names), 20)
        self.assertEqual(json.loads(p.run("why", "n3", *self.at("n1"), "--json"))["state"], "alive")
        self.assertEqual(p.ask("n1", "status")["revocations"], 1)

    def test_printed_next_steps_run(self):
        """From nothing to two members by what each command prints, its words in capitals filled in."""
        p = self.place
        address = {"n1": p.bind_words("n1")[1], "n2": p.bind_words("n2")[1]}

        def steps(text):
            return [shlex.split(line, comments=True)[1:] for line in text.splitlines() if line.startswith("  quorumor ")]

        def fill(words, name, **more):
            places = {"NODEDIR": p.path(name), "NAME": name, "DIR": p.path("authority"), "FILE": p.path(name + ".bundle"),
                      "THIS_HOST:7947": address[name], "MEMBER:7947": address["n1"], **more}
            return [places.get(word, word) for word in words]

        for word in steps(p.run("authority", "init", "--label", "l", "--out", p.path("authority"))):
            p.run(*fill(word, "n1"))
        made = p.run("node", "init", *self.at("n2"))
        token = re.search("qreq2-[0-9a-f]+", made).group()
        admitted, installed = steps(made)[1:]
        p.run(*fill(admitted, "n2", TOKEN=token))
        (join,) = steps(p.run(*fill(installed, "n2")))
        p.run("authority", "admit", *self.authority, "--renew", "n1", "--out", p.path("n1.bundle"))
        bootstrap = steps(p.run("node", "install", *self.at("n1"), p.path("n1.bundle")))[-1]
        for name, words in (("n1", bootstrap), ("n2", join)):
            self.assertEqual(words[0], "agent")
            p.agent_words = lambda *_, words=words, name=name: [p.program, *fill(words, name)]
            p.start(name)
            wait(lambda name=name: (p.ask(name, "status") or {}).get("joined"), 10)
        wait(lambda: p.all_alive(["n1", "n2"]), 20)


if __name__ == "__main__":
    end_well_on_signals()
    cli_offline.PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main()
