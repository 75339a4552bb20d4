#!/usr/bin/env python3
"""The authority accounts for every admission by invitation, with real agents.

    accounts.py PATH_TO_QUORUMOR [unittest's arguments]
"""
import json
import os
import pathlib
import shutil
import sys
import unittest

from agents import Place, end_well_on_signals, wait

PROGRAM = os.path.abspath(sys.argv.pop(1))


class Accounts(unittest.TestCase):
    def setUp(self):
        p = self.p = Place(PROGRAM)
        self.addCleanup(p.close)
        p.authority()
        p.node("k1", roles=["keymaster"])
        p.node("n2")
        p.start("k1", bootstrap=True)
        wait(lambda: (p.ask("k1", "status") or {}).get("joined"), 10)
        self.order = p.path("order")
        self.invitation = self.answer("invite", "--uses", "3", "--introduce", p.address("k1"), "--out",
                                      p.path("invitation"))["id"]

    def authority(self, *words):
        return self.p.call("authority", *words, "--authority", self.p.path("authority"), "--json")

    def answer(self, *words):
        done = self.authority(*words)
        self.assertEqual(done.returncode, 0, done.stderr)
        return json.loads(done.stdout)

    def close(self, source, *more):
        return self.authority("close", self.invitation, "--from", self.p.path(source), "--out", self.order, *more)

    def invited(self, directory, name=None):
        self.p.start(directory, more=["--invitation", self.p.path("invitation"), "--name", name or directory])
        wait(lambda: (self.p.ask(directory, "status") or {}).get("joined"), 30)
        wait(lambda: self.p.all_alive_of(["k1"]) and any(
            m["name"] == (name or directory) and m["state"] == "alive" for m in self.p.ask("k1", "members")), 15)

    def stop(self, name):
        self.p.agents[name].terminate()
        self.p.agents[name].wait(30)

    def renew_all(self, source):
        answer = self.answer("renew", "--all", "--days", "700", "--from", self.p.path(source), "--out",
                             self.p.path("renewals"))
        self.p.run("apply", self.p.path("renewals"), "--dir", self.p.path(source))
        return answer

    def test_members_that_are_off_and_forgotten(self):
        p = self.p
        for name in ("web-1", "web-2", "web-3"):
            self.invited(name)
            self.stop(name)
            wait(lambda name=name: p.states("k1")[name]["state"] == "left", 10)
            p.run("forget", name, "--dir", p.path("k1"))
        self.stop("k1")
        p.start("k1")
        p.start("n2", join=["k1"])
        wait(lambda: p.all_alive_of(["k1", "n2"]), 15)

        listed = self.answer("invitations", "--from", p.path("n2"))
        self.assertEqual((listed["invitations"][0]["state"], len(listed["unknown"])), ("used up", 2))
        refused = self.close("n2")
        self.assertEqual(refused.returncode, 1)
        self.assertIn(listed["unknown"][0], refused.stderr)

        pathlib.Path(p.path("carried")).write_text(p.run("admissions", "--dir", p.path("k1")), encoding="ascii")
        self.assertEqual(json.loads(self.close("carried").stdout)["kept"], ["web-1", "web-2", "web-3"])
        p.run("apply", self.order, "--dir", p.path("k1"))
        self.assertIn("web-1", self.renew_all("k1")["renewed"])
        self.invited("web-1")

    def test_an_invited_heir_of_a_name(self):
        p = self.p
        p.start("n2", join=["k1"])
        wait(lambda: p.all_alive_of(["k1", "n2"]), 15)
        self.stop("n2")
        self.invited("heir", "n2")
        self.assertEqual(len(self.renew_all("k1")["superseded"]), 1)
        wait(lambda: p.ask("heir", "status")["credential"]["days_left"] > 600, 15)

    def test_close_names_a_superseded_member_by_its_id(self):
        p = self.p
        self.invited("former", "web")
        former = p.ask("former", "status")["id"]
        self.stop("former")
        self.invited("heir", "web")
        wait(lambda: any(m["id"] == former and m.get("superseded") for m in p.ask("k1", "members")), 15)
        self.assertEqual(self.close("k1", "--except", former).returncode, 0)
        self.assertIn(f"evicts {former},", p.call("apply", self.order, "--dir", p.path("k1")).stderr)
        self.assertIn(f"Evicted: {former}.", p.run("apply", self.order, "--force", "--dir", p.path("k1")))

    def test_a_member_that_returns_keeps_its_name_at_an_offline_authority(self):
        p = self.p
        p.start("n2", join=["k1"])
        wait(lambda: p.all_alive_of(["k1", "n2"]), 15)
        own = p.ask("n2", "status")["id"]
        self.stop("n2")
        self.invited("heir", "n2")
        p.start("n2", join=["k1"])
        wait(lambda: any(m["id"] == own and not m["superseded"] for m in p.ask("k1", "members")), 15)
        pathlib.Path(p.path("carried")).write_text(p.run("admissions", "--dir", p.path("k1")), encoding="ascii")
        answer = self.answer("renew", "--all", "--days", "700", "--from", p.path("carried"), "--out", p.path("new"))
        self.assertIn(p.ask("heir", "status")["id"], answer["superseded"][0])

    def test_close_names_a_keymaster_that_does_not_answer(self):
        p = self.p
        p.start("n2", join=["k1"])
        wait(lambda: p.all_alive_of(["k1", "n2"]), 15)
        wait(lambda: p.ask("n2", "status")["joined"], 15)
        self.assertNotIn("may not know", self.authority("learn", "--from", p.path("n2")).stderr)
        self.stop("k1")
        wait(lambda: p.states("n2")["k1"]["state"] == "left", 10)
        self.assertIn("may not know every member that k1 admitted", self.close("n2").stderr)

    def test_an_invited_member_is_replaced_without_from(self):
        self.invited("web-1")
        self.answer("learn", "--from", self.p.path("k1"))
        self.p.run("node", "init", "--dir", self.p.path("new"))
        self.answer("admit", "--name", "web-1", "--dir", self.p.path("new"), "--replace", self.order)

    def test_a_restored_keymaster(self):
        p = self.p
        self.stop("k1")
        shutil.copytree(p.path("k1"), p.path("backup"))
        p.start("k1")
        self.invited("web-1")
        p.start("n2", join=["k1"])
        wait(lambda: p.all_alive_of(["k1", "n2", "web-1"]), 15)
        for name in ("web-1", "n2", "k1"):
            self.stop(name)
        shutil.rmtree(p.path("k1"))
        os.rename(p.path("backup"), p.path("k1"))
        p.start("k1", join=["n2"])  # which does not answer
        self.invited("web-2")
        p.start("n2", join=["k1"])
        wait(lambda: "under one id" in p.log("k1"), 30)

        refused = self.close("k1")
        self.assertEqual(refused.returncode, 1)
        self.assertIn("web-1", refused.stderr)
        chosen = self.answer("renew", "web-1", "--from", p.path("k1"), "--out", p.path("renewals"))
        self.assertEqual(chosen["renewed"], ["web-1"])
        self.assertEqual(json.loads(self.close("n2").stdout)["kept"], ["web-1"])
        p.run("apply", self.order, "--dir", p.path("n2"))
        self.assertEqual(p.agents["web-2"].wait(30), 3)
        self.invited("web-1")


if __name__ == "__main__":
    end_well_on_signals()
    unittest.main()
