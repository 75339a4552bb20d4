#!/usr/bin/env python3
"""docs/guide/recovery.md and the other guides' procedures for keys, command by command, against real agents.

    runbook.py PATH_TO_QUORUMOR

Each test reads its section's `sh` blocks out of the document and runs the lines that a machine can run, with the
document's placeholders filled in: a command that is renamed, or a section that is dropped, fails here. Where a `text`
block follows, it is what the commands print (documents.py has the rules).
"""
import json
import os
import re
import shutil
import subprocess
import sys
import unittest

from agents import Place, end_well_on_signals, wait
from documents import command_lines, guides, read, same, words_without_shell, write_passphrase

PROGRAM = ""
PAGES = guides("recovery", "keys", "monitoring", "deploy")
STANDBY_TAKES_OVER = """\
quorumor authority admit --authority standby --name n4 --request TOKEN --out n4.bundle --passphrase-file pass.txt
quorumor node install --dir NODEDIR-4 n4.bundle
quorumor authority admit --authority standby --renew n2 --out n2.bundle --passphrase-file pass.txt
quorumor apply n2.bundle --dir NODEDIR-2
quorumor authority revoke n3 --reason stolen --authority standby --out n3.revoked --passphrase-file pass.txt
quorumor apply n3.revoked --dir NODEDIR
quorumor authority endorse --authority standby --out standby-2 --passphrase-file pass.txt
"""


def shown_blocks(section):
    """Each of the section's shell blocks: its lines, comments taken off, and what the document shows that they print."""
    text = "".join(map(read, PAGES))
    found = re.search(rf"^###? {re.escape(section)}\n(.*?)(?=^#+ |\Z)", text, re.M | re.S)
    assert found, f"no section '{section}' in {PAGES}"
    return [([words_without_shell(line) for line in command_lines(block) if line.startswith("quorumor ")], shown)
            for block, shown in re.findall(r"^```sh\n(.*?)^```\n(?:```text\n(.*?)^```)?", found.group(1), re.M | re.S)]


def blocks(section):
    return [lines for lines, _ in shown_blocks(section)]


def commands(section):
    return [words for block in blocks(section) for words in block]


class Runbook(unittest.TestCase):
    def setUp(self):
        self.place = Place(PROGRAM)
        self.addCleanup(self.place.close)
        config = self.place.path("agent.toml")
        with open(config, "w", encoding="utf-8") as out:
            out.write("preset = 'local'\n[bootstrap]\nepoch_interval_min = '1s'\n")
        self.more = ["--config", config]

    def form(self, n):
        names, _ = self.place.cluster(n, more=self.more)
        return names

    def keys(self, name):
        return self.place.ask(name, "keys") or {"epochs": []}

    def newest(self, name):
        return max([int(e["epoch"]) for e in self.keys(name)["epochs"] if e["state"] == "newest"], default=0)

    def settle(self, name="n1"):
        wait(lambda: self.keys(name).get("rotation_allowed_in_ms") == 0, 10)

    def fill(self, words, places):
        """The words behind `quorumor`: a command's own name is no placeholder, whatever it is called."""
        return [words[1]] + [places.get(word, word) for word in words[2:]]

    def run_all(self, section, places):
        """Runs a section's commands, and returns how many ran."""
        ran = 0
        for lines, shown in shown_blocks(section):
            printed = []
            for words in lines:
                filled = self.fill(words, places)
                if "rotate" in filled or "evict" in filled:
                    self.settle()
                printed.append(self.place.run(*filled))
            ran += len(printed)
            if shown:
                self.expect_shown(shown, "".join(printed), places)
        return ran

    def expect_shown(self, shown, printed, places):
        for placeholder, real in places.items():
            printed = printed.replace(real, placeholder) if os.sep in real else printed
        printed = printed.replace("Wrote cluster.export", "Wrote the export")  # the pages write to standard output
        self.assertTrue(same(shown, printed), f"the runbook shows\n\n{shown}\nbut this is printed:\n\n{printed}")

    def places(self, **more):
        p = self.place
        out = {"NODEDIR": p.path("n1"), "KEYMASTERDIR": p.path("n1"), "authority": p.path("authority"),
               "n5.revoked": p.path("n5.revoked"), "cluster.export": p.path("cluster.export"),
               "PASSFILE": write_passphrase(p.path("passphrase"))}
        out.update(more)
        return out

    def export(self):
        self.place.run("export", "--dir", self.place.path("n1"), "--out", self.place.path("cluster.export"))

    def test_rotating(self):
        names = self.form(3)
        self.assertEqual(self.run_all("Rotate the cluster key", self.places()), 2)
        wait(lambda: all(self.newest(n) == 2 for n in names), 5)
        wait(lambda: all(self.keys(n)["retired_floor"] == "1" for n in names), 10)

    def test_a_stolen_node_in_one_step(self):
        names = self.form(5)
        self.assertEqual(self.run_all("Revoke it with one command", self.places()), 1)
        wait(lambda: all(self.place.states(n)["n5"]["state"] == "evicted" for n in names[:4]), 2)
        wait(lambda: all(self.newest(n) == 2 for n in names[:4]), 5)

    def test_a_stolen_node_by_an_order(self):
        names = self.form(5)
        self.assertEqual(self.run_all("A stolen node", self.places()), 5)
        self.assertEqual(self.run_all("If a spare already has the name", self.places()), 2)
        wait(lambda: all(self.place.states(n)["n5"]["state"] == "evicted" for n in names[:4]), 2)
        wait(lambda: all(self.newest(n) == 2 for n in names[:4]), 5)

    def test_the_authoritys_log(self):
        self.form(2)
        self.assertEqual(self.run_all("Find out who did what", self.places()), 3)

    def test_a_half_finished_rotation(self):
        """The command is killed once the epoch is announced, while a member does not run."""
        p, names = self.place, self.form(4)
        p.agents["n4"].kill()
        p.agents["n4"].wait()
        self.settle()
        with subprocess.Popen([PROGRAM, "keys", "rotate", "--keep", "--dir", p.path("n1")], stdout=subprocess.PIPE) as rotate:
            rotate.stdout.readline()  # announced
            rotate.kill()
        p.start("n4", join=["n1"], more=self.more)
        wait(lambda: self.newest("n4") == 2, 10)
        wait(lambda: p.all_alive(names), 20)
        self.assertEqual(self.keys("n1")["retired_floor"], "0")
        ran = self.run_all("An unfinished rotation", self.places(n9="n4", **{"6": "1"}))
        self.assertEqual(ran, 3)
        wait(lambda: all(self.keys(n)["retired_floor"] == "1" for n in names), 10)

    def test_a_cluster_that_was_split(self):
        """Split in time: while one half runs and rotates, the other does not run; then the other way round."""
        p, names = self.place, self.form(4)
        p.run("authority", "admit", "--authority", p.path("authority"), "--renew", "n3", "--role", "keymaster", "--out",
              p.path("b"))
        p.run("apply", "--dir", p.path("n3"), p.path("b"))
        serial = p.ask("n3", "status")["serial"]
        wait(lambda: all(p.serial_at(n, "n3") == serial and p.has_stored_members(n, 3) for n in names), 60)
        for running, others in (("n1", "n2"), ("n3", "n4")):
            self.end([n for n in names if n not in (running, others)])
            for name in (running, others):
                if p.agents[name].poll() is not None:
                    p.start(name, join=[others if name == running else running], more=self.more)
            wait(lambda: p.all_alive_of((running, others)), 20)
            self.settle(running)
            with subprocess.Popen([PROGRAM, "keys", "rotate", "--keep", "--dir", p.path(running)],
                                  stdout=subprocess.PIPE) as rotate:
                rotate.stdout.readline()  # announced
                rotate.kill()
            wait(lambda: self.newest(running) == 2 and self.newest(others) == 2, 10)
            # Rings are written in the background, so an earlier kill would lose the epoch.
            for name in (running, others):
                wait(lambda: any(e["epoch"] == "2" for e in p.stored(name, "ring")["epochs"]), 20)
        for name in ("n1", "n2"):
            p.start(name, join=["n3"], more=self.more)
        wait(lambda: p.all_alive(names), 30)

        def second(name):
            return [e for e in self.keys(name)["epochs"] if e["epoch"] == "2"]

        wait(lambda: all(len(second(n)) == 2 for n in names), 20)
        wait(lambda: len({next((e["commitment"] for e in second(n) if e["state"] == "newest"), n) for n in names}) == 1, 20)
        self.assertEqual(self.run_all("A partition during a rotation", self.places()), 2)
        wait(lambda: all(self.newest(n) == 3 for n in names), 10)

    # --- "A lost authority key", and a leaked one --------------------------------------------------------------------

    def sealed_places(self, **more):
        """Places of the two sections on the authority's key; their passphrase, which seals what it is given for."""
        p = self.place
        write_passphrase(p.path("pass.txt"))
        names = ["authority.backup", "authority-restored", "authority-2", "standby", "standby-2",
                 "pass.txt", "n2.bundle", "n3.revoked", "n4.bundle"]
        return self.places(**{name: p.path(name) for name in names}, **more)

    def end(self, names):
        for name in names:
            if self.place.agents[name].poll() is None:
                self.place.agents[name].kill()
                self.place.agents[name].wait()

    def run_block(self, block, places):
        for words in block:
            self.place.run(*self.fill(words, places))

    def test_a_lost_authority_key_with_a_backup(self):
        names = self.form(3)[:2]
        p, places = self.place, self.sealed_places()
        restored = commands("Restore a backup")[1:]
        self.run_all("Back up the authority", places)
        p.run("authority", "revoke", "n3", "--reason", "lost", "--authority", p.path("authority"), "--out", p.path("o"))
        p.run("apply", p.path("o"), "--dir", p.path("n1"))
        wait(lambda: p.states("n1")["n3"]["state"] == "evicted", 5)
        wait(lambda: os.path.exists(p.path("n1") + "/verdicts") and p.has_stored_members("n1", 1), 30)
        shutil.rmtree(p.path("authority"))
        self.assertEqual(self.run_all("Restore a backup", places), 3)
        done = p.call("authority", "admit", "--authority", p.path("authority-restored"), "--renew", "n3", "--out", p.path("c"))
        self.assertEqual(done.returncode, 1, done)  # its revocation came after the backup
        self.assertIn("--pardon", done.stderr)

        # Copies of two files, which earlier releases asked for, still teach the same.
        offline = {**places, "authority-restored": p.path("offline")}
        self.run_block(restored[:1], offline)
        for file in ("members", "verdicts"):
            self.run_block(restored[1:], {**offline, "cluster.export": shutil.copy(p.path(f"n1/{file}"), p.root)})
        done = p.call("authority", "admit", "--authority", p.path("offline"), "--renew", "n3", "--out", p.path("c"))
        self.assertIn("--pardon", done.stderr)

        p.run("authority", "admit", "--authority", p.path("authority-restored"), "--renew", "n2", "--out", p.path("b"))
        p.run("apply", "--dir", p.path("n2"), p.path("b"))
        wait(lambda: p.all_alive(names), 20)

    def test_a_lost_authority_key_with_a_standby(self):
        names = self.form(3)
        p = self.place
        p.run("node", "init", "--dir", p.path("n4"))
        token = json.loads(p.run("node", "show", "--dir", p.path("n4"), "--json"))["request"]
        places = self.sealed_places(**{"NODEDIR-4": p.path("n4"), "NODEDIR-2": p.path("n2"), "TOKEN": token})
        self.run_all("Standby authorities", places)
        cluster = p.ask("n1", "status")["cluster"]
        before = {n: p.ask(n, "status")["serial"] for n in names}
        shutil.rmtree(p.path("authority"))
        self.run_block([line.split() for line in STANDBY_TAKES_OVER.splitlines()], places)

        wait(lambda: all(p.states(n).get("n3", {}).get("state") == "evicted" for n in ("n1", "n2")), 5)
        self.assertNotEqual(p.agents["n3"].wait(10), 0)  # it was shown the standby's word, and ended
        self.assertGreater(int(p.ask("n2", "status")["serial"]), int(before["n2"]))
        self.assertEqual(p.ask("n1", "status")["serial"], before["n1"])  # the old credential goes on
        p.start("n4", join=["n1"], more=self.more)
        left = ["n1", "n2", "n4"]
        wait(lambda: p.all_alive_of(left), 20)
        key = json.loads(p.run("authority", "show", "--authority", p.path("standby"), "--json"))["key"]
        for name in left:
            status = p.ask(name, "status")
            self.assertEqual((status["cluster"], status["standby_authorities"]), (cluster, [key]))
        self.assertIn("a standby authority may admit and revoke from now on (key " + key, p.log("n1"))

        self.end(left)
        for name in left:
            p.start(name, join=[n for n in left if n != name], more=self.more)
        wait(lambda: p.all_alive_of(left), 30)
        for name in left:
            status = p.ask(name, "status")
            self.assertEqual((status["standby_authorities"], status["revocations"]), ([key], 1))
        self.assertEqual(p.start("n3", join=["n1"], more=self.more).wait(10), 3)  # it remembers who revoked it

        # And the standby's own standby, with the key sealed by nothing, evicts in one step.
        self.settle()
        p.run("evict", "n4", "--dir", p.path("n1"), "--authority", p.path("standby-2"), "--reason", "test")
        wait(lambda: all(p.states(n)["n4"]["state"] == "evicted" for n in ("n1", "n2")), 5)
        self.assertEqual(len(p.ask("n2", "status")["standby_authorities"]), 2)

    def root_places(self, **more):
        """Also makes the root's keys."""
        p = self.place
        for key in ("alice", "bob", "carol"):
            p.run("root", "keygen", "--key", p.path(key))
        names = ["alice", "bob", "alice.pub", "bob.pub", "carol.pub", "order.txt"]
        return self.sealed_places(**{name: p.path(name) for name in names}, **more)

    def root_words(self):
        return ["--threshold", "2", *(self.place.path(key + ".pub") for key in ("alice", "bob", "carol"))]

    def form_with_root(self):
        p, names, places = self.place, self.form(2), self.root_places()
        p.run("authority", "root", *self.root_words(), "--authority", p.path("authority"), "--dir", p.path("n1"))
        wait(lambda: p.ask("n2", "term")["root"] and p.has_stored_members("n1", 1), 30)
        return names, places

    def expect_term_2(self, names):
        p = self.place
        wait(lambda: all((p.ask(name, "term") or {}).get("number") == 2 for name in names) and p.all_alive(names), 40)

    def test_a_lost_authority_key_with_a_root(self):
        names, places = self.form_with_root()
        shutil.rmtree(self.place.path("authority"))
        self.assertEqual(self.run_all("Use the root", places), 2)
        self.run_block(commands("Replace the authority")[2:], places)
        self.expect_term_2(names)

    def test_replacing_the_root(self):
        p, (names, places) = self.place, self.form_with_root()
        places.update({name: p.path(name) for name in ("dave", "dave.pub")})
        self.assertEqual(self.run_all("Replace the root", places), 7)
        wait(lambda: (p.ask("n2", "term") or {}).get("number") == 3 and p.all_alive(names), 40)

    def test_a_leaked_authority_key(self):
        p, (names, places) = self.place, self.form_with_root()
        shutil.copytree(p.path("authority"), p.path("stolen"))
        p.node("thief", authority="stolen")
        p.start("thief", join=["n1"], more=self.more)
        wait(lambda: p.all_alive(names + ["thief"]), 20)
        self.assertEqual(self.run_all("A leaked authority key", places), 3)
        self.run_block(commands("Replace the authority")[2:], places)
        self.expect_term_2(names)
        self.assertEqual(set(p.states("n2")), set(names))

    def test_a_leaked_shared_secret(self):
        p, places, names = self.place, self.root_places(), ["n1", "n2"]
        fingerprint, propose = blocks("A leaked shared secret")[0]
        with open(self.more[1], "w", encoding="utf-8") as out:
            out.write(f"preset = 'local'\nroot = '{p.run(*self.fill(fingerprint, places)).strip()}'\n")
        with open(p.path("pass.txt"), "w", encoding="ascii") as secret:
            secret.write(os.urandom(32).hex())
        for name in names:
            p.run("node", "init", "--dir", p.path(name), "--name", name, "--shared-secret-file", p.path("pass.txt"))
            p.start(name, bootstrap=name == "n1", join=[] if name == "n1" else ["n1"], more=self.more)
            places[f"{name}=KEY{name[1]}"] = name + "=" + p.run("node", "public-key", "--dir", p.path(name)).strip()
            wait(lambda: p.ask(name, "status"), 10)
        wait(lambda: p.all_alive(names) and p.has_stored_members("n1", 1), 40)
        self.export()
        self.run_block([propose] + commands("Replace the authority")[2:], places)
        self.expect_term_2(names)


if __name__ == "__main__":
    end_well_on_signals()
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main()
