#!/usr/bin/env python3
"""Replaces machines of every kind with the commands of docs/guide/members.md, "Replace a machine".

    replace_machine.py PATH_TO_QUORUMOR [unittest's arguments]
"""
import json
import os
import pathlib
import sys
import unittest

from agents import Place, end_well_on_signals, wait
from documents import procedure, words_without_shell, write_passphrase

PROGRAM = os.path.abspath(sys.argv.pop(1))
REVOKED = 3


def documented_commands():
    """Those after the export."""
    return [words_without_shell(line)[1:] for line in procedure("members", "Replace a machine")[1:]]


class Replacing(unittest.TestCase):
    def bootstrap(self, init=(), agent=()):
        p = self.p = Place(PROGRAM)
        self.addCleanup(p.close)
        p.run("init", "--dir", p.path("n1"), "--name", "n1", "--authority", p.path("authority"), "--address",
              p.bind_words("n1")[1], "--invitation", p.path("invitation"), *init)
        pathlib.Path(p.path("n1.toml")).write_text('[bootstrap]\nepoch_interval_min = "1s"\n', encoding="ascii")
        p.start("n1", bootstrap=True, more=["--config", p.path("n1.toml"), *agent])

    def replace(self, name, witness, keymaster, without=None):
        """Returns the words of the first command, and what `apply` has written to standard error."""
        p = self.p
        token = json.loads(p.run("node", "init", "--dir", p.path("new"), "--json"))["request"]
        real = {"authority": p.path("authority"), "n2": name, "TOKEN": token, "NODEDIR": p.path(witness),
                "old-n2.revoked": p.path("order"), "n2.bundle": p.path("bundle"), "HOST:PORT": p.address(witness),
                "KEYMASTERDIR": p.path(keymaster), "cluster.export": p.path("cluster.export"),
                "PASSFILE": write_passphrase(p.path("passphrase"))}
        p.run("export", "--dir", p.path(witness), "--out", p.path("cluster.export"))
        admit, revoke, rotate = [[words[0]] + [real.get(word, word) for word in words[1:]]
                                 for words in documented_commands()]
        given = admit[:admit.index(without)] + admit[admit.index(without) + 2:] if without else admit
        admitted = p.call(*given)
        self.assertEqual(admitted.returncode, 0, admitted.stderr)
        applied = p.call(*revoke)
        self.assertEqual(applied.returncode, 1 if without else 0, applied.stderr)
        self.assertNotIn("--bootstrap", p.run("node", "install", "--dir", p.path("new"), p.path("bundle")))
        self.assertRegex(admitted.stdout, "(?s)quorumor apply.*node install.*Start the new node.*keys rotate")
        p.start("new")
        wait(lambda: (p.ask("new", "status") or {}).get("joined"), 20)
        wait(lambda: p.ask(keymaster, "keys")["rotation_allowed_in_ms"] <= 0, 10)
        p.run(*rotate)
        for reader in ("new", witness):
            wait(lambda reader=reader: self.alive(reader) == ["n1", "n2", "n3"], 20)
        return admit, applied.stderr

    def alive(self, reader):
        return sorted(m["name"] for m in self.p.ask(reader, "members") if m["state"] == "alive")


class InvitedCluster(Replacing):
    """The cluster of the README: the only keymaster n1, and n2 and n3 from an invitation that is still open."""

    def setUp(self):
        self.bootstrap()
        for name in ("n2", "n3"):
            self.start_invited(name, "n1")
        wait(lambda: self.p.all_alive(["n1", "n2", "n3"]), 20)

    def start_invited(self, name, seed):
        return self.p.start(name, join=[seed], more=["--invitation", self.p.path("invitation"), "--name", name])

    def test_the_only_keymaster_is_lost(self):
        p = self.p
        p.agents["n1"].kill()
        self.replace("n1", witness="n2", keymaster="new")
        self.assertEqual(self.start_invited("n4", "n2").wait(20), 1)
        self.assertIn("closed", p.log("n4"))
        p.run("authority", "invite", "--authority", p.path("authority"), "--introduce", p.address("new"), "--out",
              p.path("invitation"))
        self.start_invited("n4", "n2")
        wait(lambda: "n4" in self.alive("n3"), 20)

    def test_without_from_no_member_is_voided_and_the_share_can_be_closed_later(self):
        p = self.p
        admit, warnings = self.replace("n1", witness="n2", keymaster="new", without="--from")
        self.assertEqual(p.agents["n1"].wait(20), REVOKED)
        self.assertIn("stays open", warnings)
        p.run(*admit)
        p.run("apply", p.path("order"), "--dir", p.path("n2"))
        self.assertEqual(self.start_invited("n4", "n2").wait(20), 1)
        self.assertEqual(self.alive("new"), ["n1", "n2", "n3"])

    def test_an_invited_member_that_still_runs(self):
        self.replace("n3", witness="n2", keymaster="n1")
        self.assertEqual(self.p.agents["n3"].wait(20), REVOKED)


class NamedVoters(Replacing):
    def test_the_new_machine_votes_in_place_of_the_old_one(self):
        self.bootstrap(init=["--voters"], agent=["--views", "--voters"])
        p = self.p
        for name in ("n2", "n3"):
            p.node(name, roles=["keymaster", "voter"])
            p.start(name, join=["n1"])

        def votes(name):
            views = (p.ask(name, "status") or {}).get("views", {})
            return views.get("voter") and (views["voters"], views["voters_reachable"]) == (3, 3)

        wait(lambda: all(votes(name) for name in ("n1", "n2", "n3")), 30)
        p.agents["n1"].kill()
        self.replace("n1", witness="n2", keymaster="n3")
        wait(lambda: all(votes(name) for name in ("new", "n2", "n3")), 30)


if __name__ == "__main__":
    end_well_on_signals()
    unittest.main()
