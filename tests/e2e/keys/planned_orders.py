#!/usr/bin/env python3
"""A planned succession undoes nothing, whatever happens between the proposal and the order's use.

    planned_orders.py PATH_TO_QUORUMOR [TEST...]
"""
import os
import pathlib
import shutil
import sys
import time
import unittest

from agents import end_well_on_signals, wait
from succession import Operator
from view_cluster import ViewCluster

PROGRAM = ""
THREE = ["n1", "n2", "n3"]


class PlannedOrders(unittest.TestCase):
    def setUp(self):
        self.p = ViewCluster(PROGRAM)
        self.addCleanup(self.p.close)
        self.operator = Operator(self.p)
        with open(self.p.path("views.toml"), "a", encoding="utf-8") as file:
            file.write('[bootstrap]\nepoch_interval_min = "1s"\n')

    def form(self, names, *options, first=()):
        for name in names:
            self.p.add(name, *options, more=first if name == names[0] else ())
        self.operator.together(names, 1)
        self.operator.name_root(names[0], names)

    def form_by_introducer(self):
        self.p.add("n1")
        self.p.admit("n2", "--introduce", self.p.address("n1"))
        self.p.launch("n2")
        self.operator.together(THREE[:2], 1)
        self.operator.name_root("n1", THREE[:2])

    def order(self, *more, name="order", node="n1"):
        """Returns once a new credential is later than the proposal."""
        proposed = self.operator.propose(name, node, "authority", "--planned", *more)
        self.operator.sign(name, "alice", "bob")
        latest = max(int(member["serial"]) for member in proposed["members"])
        wait(lambda: time.time() > latest, 30)
        return proposed

    def authority(self, *words, name="authority"):
        return self.p.run("authority", *words, "--authority", self.p.path(name))

    def succeed(self, *more, name="order", node="n1"):
        return self.p.call(*self.operator.succeed_words(name, node), "--timeout", "1s", *more)

    def refused(self, *says, **where):
        done = self.succeed(**where)
        self.assertEqual(done.returncode, 1, done)
        for words in says:
            self.assertIn(words, done.stderr)
        return done.stderr

    def trouble(self, name):
        return self.operator.term(name).get("reason") or ""

    def test_an_evicted_member_stays_out(self):
        p, operator = self.p, self.operator
        self.form(THREE)
        self.order()
        evicted = p.states("n1")["n3"]["id"]
        operator.stop("n3")  # a node that knows of its own eviction refuses the order
        p.at("n1", "evict", "n3", "--reason", "stolen", "--authority", p.path("authority"))
        wait(lambda: p.states("n2")["n3"]["state"] == "evicted", 30)
        self.refused("would readmit them: n3", "--drop")
        operator.stop("n2")
        shutil.copytree(p.path("n2"), p.path("stopped"), ignore=shutil.ignore_patterns("*.sock"))
        p.launch("n2", ["n1"])
        self.assertIn("quorumor evict " + evicted, self.succeed("--force", node="stopped").stdout)
        self.assertEqual(self.succeed("--force", node="n3").returncode, 0)
        p.launch("n3", ["n1"])
        wait(lambda: all("quorumor evict " + evicted in self.trouble(name) for name in ("n1", "n2")), 60)
        operator.stop("n2")
        p.launch("n2", ["n1"])
        wait(lambda: "quorumor evict" in self.trouble("n2") and p.ask("n2", "status")["joined"], 60)
        self.assertFalse(p.ask("n3", "status")["joined"])
        self.assertEqual(p.states("n1")["n3"]["state"], "evicted")
        self.assertEqual(p.call("check", "--dir", p.path("n1")).returncode, 1)
        self.assertIn("quorumor evict " + evicted, self.succeed().stdout)
        self.assertIn("\nquorumor_open_bans 1\n", p.at("n1", "metrics"))
        again = operator.propose("next", "n1", "order-authority", "--planned", "--dry-run")
        self.assertEqual([member["name"] for member in again["left_out"]], ["n3"])

        p.at("n1", "evict", evicted, "--reason", "banned", "--authority", p.path("order-authority"))
        wait(lambda: not self.trouble("n1") and not self.trouble("n2"), 60)
        self.assertIn("\nquorumor_open_bans 0\n", p.at("n1", "metrics"))

    def test_a_stopped_voter_keeps_its_vote_and_a_minority_is_refused(self):
        p, operator = self.p, self.operator
        self.form(THREE, "--role", "voter", first=["--views", "--voters"])
        p.agree(THREE)
        operator.stop("n3")
        p.agree(THREE[:2])
        dry_run = ["order", "n1", "authority", "--planned", "--dry-run"]
        wait(lambda: operator.propose(*dry_run)["first_view"].get("retained") == ["n3"], 30)
        self.order()
        p.kill("n2")
        wait(lambda: p.states("n1")["n2"]["failed"], 60)
        self.refused("needs 2 of its 3 voters", "start them")
        operator.refused("reaches 1 of the 2 voters", "root", "propose", "--planned", "--from", p.path("n1"), "--out",
                         p.path("other"), "--new-authority", p.path("other-authority"))
        p.launch("n2", ["n1"])
        p.agree(THREE[:2])
        self.assertEqual(self.succeed().returncode, 0)
        self.assertEqual(p.agree(THREE[:2], era=1025)["voters"], 3)
        p.kill("n2")
        p.launch("n3", ["n1"])
        p.agree(["n1", "n3"], era=1025, seconds=90)

    def test_the_return_of_a_former_leader_is_warned_of(self):
        def wait_for_stored_view(count):
            dry_run = ["dry", "n3", "authority", "--planned", "--dry-run"]
            wait(lambda: len(self.operator.propose(*dry_run)["first_view"]["members"]) == count, 30)

        self.operator.name_root("n1", self.p.form(3))
        wait_for_stored_view(3)
        self.order(node="n3")
        self.operator.stop("n1")
        self.p.agree(THREE[1:])
        wait_for_stored_view(2)
        self.assertIn("the lead moves from n2 to n1;", self.succeed("--force", node="n3").stderr)
        self.assertNotIn("the lead moves", self.succeed(node="n3").stderr)

    def test_later_decisions_are_named(self):
        p, operator = self.p, self.operator
        self.form(THREE, first=["--views"])
        p.agree(THREE)
        dry_run = ["order", "n1", "authority", "--planned", "--dry-run"]
        wait(lambda: len(operator.propose(*dry_run)["first_view"]["members"]) == 3, 30)
        self.order("--drop", "n3", name="dropping")
        self.assertNotIn("again", self.refused("cut off: n3", "add --force if they are to leave", name="dropping"))

        self.order()
        operator.stop("n3")
        p.agree(THREE[:2])
        wait(lambda: len(operator.propose("dry", *dry_run[1:])["first_view"]["members"]) == 2, 30)
        self.refused("differ in these voters: n3")
        self.authority("admit", "--renew", "n2", "--role", "ops", "--out", p.path("bundle"))
        p.at("n2", "apply", p.path("bundle"))
        wait(lambda: p.serial_at("n1", "n2") == p.ask("n2", "status")["serial"], 30)
        self.refused("would undo that: n2")
        self.authority("enable", "event-rate-200", "--out", p.path("feature"))
        p.at("n1", "apply", p.path("feature"))
        self.refused("would switch off event-rate-200")
        operator.stop("n1")
        self.refused("would switch off event-rate-200")
        self.assertFalse(os.path.exists(p.path("n1/succession")))

    def test_a_renewal_is_warned_of_and_a_failed_command_leaves_no_order(self):
        p, operator = self.p, self.operator
        self.form_by_introducer()
        self.order()
        self.authority("admit", "--renew", "n2", "--out", p.path("bundle"))
        p.at("n2", "apply", p.path("bundle"))
        os.mkdir(p.path("n2/introducers"))  # so the new credential cannot be stored
        self.refused("undoes the renewal of these members", "stays in its term", node="n2")
        wait(lambda: not os.path.exists(p.path("n2/succession")), 30)
        os.rmdir(p.path("n2/introducers"))
        self.assertEqual(self.succeed(node="n2").returncode, 0)
        operator.together(THREE[:2], 2)

    def test_the_advice_keeps_a_member_that_has_just_expired(self):
        p, operator = self.p, self.operator
        self.form(THREE[:2])
        expiry = int(time.time()) + 4
        self.authority("admit", "--renew", "n2", "--not-after", str(expiry), "--out", p.path("bundle"))
        wait(lambda: time.time() > expiry, 30)
        self.assertIn("have expired: n2", " ".join(self.order()["warnings"]))
        self.refused("cut off: n2", "--keep NAME=KEY")
        self.order("--keep", "n2=" + p.at("n2", "node", "public-key").strip(), name="kept")
        self.assertEqual(self.succeed(name="kept").returncode, 0)
        operator.together(THREE[:2], 2)

    def test_introducers_outlast_two_terms(self):
        p, operator = self.p, self.operator
        self.form_by_introducer()
        for term, former, name in ((2, "authority", "second"), (3, "second-authority", "third")):
            operator.propose(name, "n1", former, "--planned")
            operator.sign(name, "alice", "bob")
            self.assertEqual(self.succeed(name=name).returncode, 0)
            operator.together(THREE[:2], term)
        operator.stop("n2")
        os.remove(p.path("n2/members"))
        p.launch("n2")
        self.assertEqual([seed["address"] for seed in p.ask("n2", "status")["seeds"]], [p.address("n1")])
        operator.together(THREE[:2], 3)

    def test_both_roots_sign_a_change_of_the_root(self):
        p, operator = self.p, self.operator
        self.form(THREE)
        operator.stop("n3")
        self.order(name="stolen")
        proposed = operator.propose("order", "n1", "authority", "--planned", "--new-threshold", "1", "--new-root",
                                    *operator.make_keys(["dave"]))
        self.assertEqual(proposed["root"]["fingerprint"], operator.term("n1")["root"])
        p.run("root", "sign", p.path("order"), "--key", p.path("dave"), "--out", p.path("copy"))
        self.refused("0 of the 2 signatures that the present root needs", name="copy")
        operator.sign("order", "alice", "bob")
        self.refused("0 of the 1 signatures that the new root needs")
        operator.refused("signatures that would be lost", "root", "sign", p.path("copy"), "--key", p.path("dave"),
                         "--out", p.path("order"))
        with open(p.path("copy"), "a", encoding="ascii") as file:
            file.write(pathlib.Path(p.path("order")).read_text(encoding="ascii"))
        shown = operator.json("root", "show", p.path("copy"))
        self.assertEqual((len(shown["signed_by"]), len(shown["next_signed_by"])), (2, 1))
        p.at("n1", "apply", p.path("copy"), "--timeout", "1ms")
        p.launch("n3", ["n1"], ["--root", proposed["next_root"]["fingerprint"]])
        operator.together(THREE, 3)
        operator.stop("n2")
        operator.refused("already in term 3", *operator.succeed_words("stolen", "n2"), "--force", "--root",
                         proposed["root"]["fingerprint"])

    def test_a_rival_order_raises_an_alarm(self):
        p = self.p
        p.add("n1")
        p.add("n2", "--role", "keymaster")
        self.operator.together(THREE[:2], 1)
        self.operator.name_root("n1", THREE[:2])
        self.order(name="one")
        self.order(name="other")
        self.operator.stop("n2")
        self.assertEqual(self.succeed(name="one").returncode, 0)
        self.assertEqual(self.succeed(name="other", node="n2").returncode, 0)
        p.launch("n2", ["n1"])
        wait(lambda: all("has an order for term 2 that this node refuses" in self.trouble(n) for n in THREE[:2]), 60)

    def test_a_copy_without_the_key_and_signatures_in_parallel(self):
        p, operator = self.p, self.operator
        self.form(["n1"])
        for term, former, name in ((2, "authority", "second"), (3, "second-authority", "third")):
            operator.stop("n1")
            copy = shutil.copytree(p.path("n1"), p.path(name + "-copy"),
                                   ignore=shutil.ignore_patterns("identity", "*.sock"))
            os.chmod(copy, 0o755)
            operator.propose(name, name + "-copy", former, "--planned")
            replies = [p.run("root", "sign", p.path(name), "--key", p.path(key), "--out", "-")
                       for key in ("alice", "alice", "bob")]
            pathlib.Path(p.path("both")).write_text("Regards\n".join(replies), encoding="ascii")
            p.launch("n1")
            self.assertEqual(self.succeed(name="both").returncode, 0)
            operator.together(["n1"], term)
        with open(p.path("both"), "a", encoding="ascii") as file:
            file.write(pathlib.Path(p.path("second")).read_text(encoding="ascii"))
        self.refused("holds different orders", name="both")


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv[1])
    end_well_on_signals()
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
