#!/usr/bin/env python3
"""What a stolen voter or keymaster leaves behind, with real agents: stolen_roles.py QUORUMOR [CLASS[.TEST]]..."""
import hashlib
import struct
import sys
import unittest
from pathlib import Path

from agents import end_well_on_signals, wait
from view_cluster import ViewCluster

PROGRAM = ""
LAST_ROUND = 0x7FFF_FFFF
BOOTSTRAP = ("--bootstrap", "--views", "--voters")
DURABLE = ("--role", "voter", "--role", "keymaster")


def votes_in_last_round(cluster: str, view: dict[str, str]) -> bytes:
    """The file `votes` of a voter that has voted nil in the last round of the next decision."""
    era, count = map(int, view["view"].split("."))
    nil = struct.pack("<BI32x", 1, LAST_ROUND)
    content = (b"QVOTE1" + bytes.fromhex(cluster) + struct.pack("<II", era, count + 1) + bytes.fromhex(view["digest"])
               + struct.pack("<IB", LAST_ROUND, 0) + nil + nil + struct.pack("<BBIB", 0, 0, 0, 0))
    domain = b"quorumor vote file"
    return content + hashlib.blake2b(bytes([len(domain)]) + domain + content, digest_size=32).digest()


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.c = ViewCluster(PROGRAM)
        self.addCleanup(self.c.close)

    def add_two_voters(self) -> None:
        self.c.add("k2", *DURABLE)
        self.c.add("k3", *DURABLE)
        self.c.agree(["k1", "k2", "k3"])

    def authority(self, *words: str) -> str:
        """Returns all that the command prints."""
        done = self.c.call("authority", *words, "--authority", self.c.path("authority"))
        self.assertEqual(done.returncode, 0, done.stderr)
        return str(done.stdout + done.stderr)

    def order(self, file: str, *words: str) -> str:
        """Signs an order with the state of k1, and publishes it there."""
        said = self.authority(*words, "--from", self.c.path("k1"), "--out", self.c.path(file))
        self.c.at("k1", "apply", self.c.path(file))
        return said

    def views_check(self, name: str) -> str:
        lines = self.c.call("check", "--dir", self.c.path(name)).stdout.splitlines()
        return next(line for line in lines if line.split()[1] == "views")


class Voter(Case):
    def test_views_that_one_of_three_voters_has_stalled_fail_the_check_until_a_new_era(self) -> None:
        c = self.c
        c.admit("k1", *DURABLE)
        c.launch("k1", more=BOOTSTRAP)
        self.add_two_voters()
        c.add("n4")
        view = c.agree(["k1", "k2", "k3", "n4"])

        # The thief has k2. A voter repeats its stored votes only while a change is due, here the removal of n4.
        c.kill("k2", "k3", "n4")
        Path(c.path("k2/votes")).write_bytes(votes_in_last_round(c.ask("k1", "status")["cluster"], view))
        Path(c.path("k2/votes.stamp")).unlink()
        c.launch("k2", ["k1"])
        wait(lambda: "last round" in self.views_check("k1"), 40, "k1 to report the last round")
        self.assertRegex(self.views_check("k1"), "^FAILED.*start-views")

        c.launch("k3", ["k1"])
        c.launch("n4", ["k1"])
        wait(lambda: c.all_alive(["k1", "k2", "k3", "n4"]), 40, "k3 and n4 to return")
        wait(lambda: "last round" in self.views_check("k3"), 40, "k3 to follow")
        self.order("revocation", "revoke", "k2", "--reason", "stolen")
        wait(lambda: "k2 is still a voter" in self.views_check("n4"), 90, "n4 to report the revoked voter")
        self.assertRegex(self.views_check("n4"), "^FAILED.*start-views")

        self.order("era", "start-views")
        c.agree(["k1", "k3", "n4"], era=2)
        for name in ("k1", "n4"):
            self.assertNotIn("FAILED", self.views_check(name))


class Keymaster(Case):
    def bootstrap_until(self, name: str, wins: bool) -> None:
        """Of two first epochs, the one with the lower commitment to its random key wins."""
        c = self.c
        while True:
            for file in ("ring", "views", "votes", "members"):
                Path(c.path(f"{name}/{file}")).unlink(missing_ok=True)
            c.ports.pop(name, None)  # the others must not find it yet
            c.launch(name, more=BOOTSTRAP)
            wait(lambda: c.stored(name, "ring"), 20, "a first epoch")
            if (c.stored(name, "ring")["epochs"][0]["commitment"] < "8") == wins:
                return
            c.kill(name)

    def test_a_keymaster_that_has_stopped_the_views_is_revoked_without_force(self) -> None:
        c = self.c
        c.admit("k1", *DURABLE)
        self.bootstrap_until("k1", wins=False)
        self.add_two_voters()
        c.kill("k3")
        self.bootstrap_until("k3", wins=True)
        c.at("k3", "join", c.address("k1"))
        wait(lambda: "keys lost" in self.views_check("k1"), 40, "the views to stop")
        self.order("revocation", "revoke", "k3", "--reason", "stolen")
        wait(lambda: c.states("k2")["k3"]["state"] == "evicted", 20, "the revocation to spread")
        self.order("era", "start-views")
        c.agree(["k1", "k2"], era=2)

    def test_a_revocation_names_the_invitations_that_still_trust_the_keymaster(self) -> None:
        c = self.c
        for name in ("k1", "k2"):
            c.admit(name, "--role", "keymaster")
        c.admit("n3")
        c.launch("k1", more=["--bootstrap"])
        self.authority("invite", "--name", "web-*", "--uses", "4", "--introduce", c.address("k1"),
                       "--out", c.path("invitation"))
        self.assertNotIn("new invitation", self.order("n3.revoked", "revoke", "n3", "--reason", "stolen"))
        self.assertRegex(self.order("k2.revoked", "revoke", "k2", "--reason", "stolen"), "thief of k2.*new invitation")

    def test_start_views_warns_of_a_beta_that_a_keymaster_has_lowered(self) -> None:
        c = self.c
        Path(c.path("fast.toml")).write_text('minimum.beta = 0\nbootstrap.epoch_interval_min = "1s"\n', "utf-8")
        c.add("k1", more=["--config", c.path("fast.toml")])
        signing = ("start-views", "--from", c.path("k1"), "--out")
        self.assertNotIn("fewer liars", self.authority(*signing, c.path("usual")))
        wait(lambda: c.call("keys", "rotate", "--beta", "0", "--dir", c.path("k1")).returncode == 0, 20, "a rotation")
        self.assertIn("again with --beta 0.1", self.authority(*signing, c.path("copied")))
        self.assertNotIn("fewer liars", self.authority(*signing, c.path("chosen"), "--beta", "0"))


if __name__ == "__main__":
    PROGRAM = str(Path(sys.argv.pop(1)).resolve())
    end_well_on_signals()
    unittest.main(verbosity=2)
