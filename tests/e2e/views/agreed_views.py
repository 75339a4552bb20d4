#!/usr/bin/env python3
"""Agreed views with real agents: agreed_views.py QUORUMOR [CLASS[.TEST]]..."""
import contextlib
import json
import os
import subprocess
import sys
import unittest
from pathlib import Path

import networks
from agents import TOLERATE_STALLS, Followed, die_with_parent, end_well_on_signals, wait
from view_cluster import ViewCluster, members_of

PROGRAM = ""
HANDLERS = """
[[handler]]
on = "view"
shell = 'echo "$QUORUMOR_VIEW $(cut -f 1 | xargs)" >> {0}/views.txt'

[[handler]]
on = "leader"
shell = 'echo "$QUORUMOR_LEADER $QUORUMOR_VIEW_TOKEN" >> {0}/leaders.txt'
"""


class Case(unittest.TestCase):
    def cluster(self, network=None):
        self.c = ViewCluster(PROGRAM, network=network)
        self.addCleanup(self.c.close)
        return self.c

    def refused(self, code, needle, *words):
        done = self.c.call(*words)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        self.assertIn(needle, done.stdout + done.stderr)
        self.assertLessEqual(done.stderr.count("\n"), 1, done.stderr)

    def order(self, file, *words, authority="authority"):
        c = self.c
        words = ["authority", "start-views", *words, "--authority", c.path(authority), "--out", c.path(file), "--json"]
        return json.loads(c.run(*words))

    def lines_of(self, file):
        path = Path(self.c.path(file))
        return path.read_text(encoding="utf-8").splitlines() if path.exists() else []


class Failures(Case):
    def test_three_members_survive_the_crash_of_any_one(self):
        c = self.cluster()
        names = c.form(3)
        before = c.view("n1")
        for victim, leader in (("n3", "n1"), ("n1", "n2"), ("n2", "n3")):
            others = [name for name in names if name != victim]
            c.kill(victim)
            without = c.agree(others)
            c.launch(victim, others)
            back = c.agree(names)
            self.assertEqual((without["leader"], back["leader"]), (leader, leader))
            self.assertTrue(before["token"] < without["token"] < back["token"])
            before = back

    def test_a_whole_restart_goes_on_from_the_disks(self):
        c = self.cluster()
        names = c.form(3)
        before = c.view("n1")
        wait(lambda: all(before["view"] in c.run("decode", c.path(f"{name}/views")) for name in names), 20)
        c.kill(*names)
        c.launch("n3", ["n1"])
        self.assertEqual((c.view("n3")["digest"], c.view("n3")["in_touch"]), (before["digest"], False))
        c.launch("n1", ["n3"])
        c.launch("n2", ["n3"])
        c.agree(names, era=1)
        c.add("n4")
        self.assertGreater(c.agree([*names, "n4"], era=1)["token"], before["token"])

    def test_an_orderly_shrink_keeps_views_down_to_one_member(self):
        c = self.cluster()
        names = c.form(5)
        while len(names) > 1:
            leaver = names.pop(0)
            c.at(leaver, "leave")
            self.assertEqual(c.agents[leaver].wait(20), 0)
            self.assertEqual(c.agree(names, era=1)["leader"], names[0])
        c.launch("n1", ["n5"])
        self.assertEqual(c.agree(["n5", "n1"], era=1)["leader"], "n5")

    def test_without_a_quorum_views_stop_until_the_authority_restarts_them(self):
        c = self.cluster()
        c.form(4)
        before = c.view("n3")
        events = Followed(c.path("n3/agent.sock")).events
        c.kill("n1", "n2")
        wait(lambda: any(event["event"] == "view_alarm" for _, event in list(events)), 30)
        self.assertEqual((c.view("n3")["digest"], c.view("n3")["in_touch"]), (before["digest"], False))
        self.assertRegex(c.at("n3", "status"), "agreed view .*NO QUORUM: .*start-views")
        self.refused(1, "start-views", "check", "--dir", c.path("n3"))
        self.refused(0, "may be out of date", "leader", "--dir", c.path("n3"))
        c.at("n4", "event", "still-works")
        wait(lambda: "still-works" in c.log("n3"), 10)

        wait(lambda: all(c.states("n3")[name]["failed"] for name in ("n1", "n2")), 30)
        self.assertEqual(self.order("order", "--from", c.path("n3"))["members"], ["n3", "n4"])
        c.at("n4", "apply", c.path("order"))
        self.assertGreater(c.agree(["n3", "n4"], era=2)["token"], before["token"])
        c.launch("n1", ["n3"])
        self.assertEqual(c.agree(["n1", "n3", "n4"], era=2)["leader"], "n3")

        self.order("hopeless", "n2", "n3")
        publishing = ["apply", c.path("hopeless"), "--dir", c.path("n3")]
        self.refused(1, "only 1 of the order's 2 voters are alive", *publishing)
        c.agree(["n1", "n3", "n4"], era=2)
        self.refused(0, "3.1", *publishing, "--force")


class Partitions(Case):
    def test_at_most_one_side_gets_new_views(self):
        network = networks.Proxy()
        self.addCleanup(network.close)
        c = self.cluster(network)
        names = c.form(5)
        before = c.view("n1")
        network.cut(names[:1], names[1:])
        self.assertEqual(c.agree(names[1:])["leader"], "n2")
        wait(lambda: not c.view("n1")["in_touch"], 30)
        self.assertEqual(c.view("n1")["digest"], before["digest"])
        self.refused(1, "may be out of date", "leader", "--self", "--dir", c.path("n1"))
        network.heal(names)
        healed = c.agree(names)
        self.assertEqual(healed["leader"], "n2")

        network.cut(names[:2], names[2:])  # five members tolerate a liar, so a view needs four votes
        wait(lambda: not any(c.view(name)["in_touch"] for name in names), 30)
        wait(lambda: all(c.states("n3")[name]["failed"] for name in names[:2]), 30)
        self.assertEqual({c.view(name)["digest"] for name in names}, {healed["digest"]})
        network.heal(names)
        c.agree(names, era=1)


class Commands(Case):
    def test_a_new_member_moves_no_leader_and_only_its_share_of_keys(self):
        c = self.cluster()
        c.add("n1", "--zone", "a", more=["--views"])
        c.add("n2", "--zone", "a", "--role", "db")
        c.add("n3", "--zone", "b")
        c.agree(["n1", "n2", "n3"])

        def owners(reader):
            return [c.ask(reader, f"owners?key=k{i}")["owners"][0]["name"] for i in range(100)]

        before = owners("n1")
        self.assertEqual(owners("n3"), before)
        c.add("a0", "--zone", "b", "--role", "db")
        view = c.agree(["n1", "n2", "n3", "a0"])
        self.assertEqual({new for old, new in zip(before, owners("a0")) if new != old}, {"a0"})
        self.assertEqual(c.at("a0", "leader"), "n1\n")
        self.assertEqual(c.at("n1", "leader", "--role", "db"), "n2\n")
        self.assertEqual(c.at("n1", "leader", "--role", "db", "--zone", "B"), "a0\n")
        self.assertEqual(c.json_at("n1", "leader", "--self")["token"], (1 << 32) + view["count"])
        self.assertEqual(c.call("leader", "--self", "--dir", c.path("n2")).returncode, 1)
        self.assertEqual(members_of(c.json_at("n2", "view", "--zone", "b")), {"n3", "a0"})
        self.assertIn(f"View {view['view']} (token {view['token']}): 4 members, leader n1", c.at("n2", "view"))
        wait(lambda: "in touch with a quorum (4 of 4 voters, 3 needed)" in c.at("n2", "status"), 20)
        two = c.json_at("n1", "owners", "a b&c=ü", "--replicas", "2")["owners"]
        self.assertEqual({owner["zone"] for owner in two}, {"a", "b"})
        self.assertEqual(c.at("n3", "owners", "a b&c=ü", "--replicas", "2").split(), [owner["name"] for owner in two])
        here = ["--dir", c.path("n1")]
        self.refused(0, "only 4 of 9", "owners", "k", "--replicas", "9", *here)
        self.refused(1, "has the role web", "owners", "k", "--role", "web", *here)
        self.refused(2, "--replicas", "owners", "k", "--replicas", "0", *here)
        self.refused(2, "--role", "leader", "--role", "", *here)
        for query in ("owners", "owners?key=k&replicas=-1", "view?watch=1", "leader?zone=%00", "leader?key=k"):
            self.assertIn("error", c.ask("n1", query))

    def test_handlers_watchers_and_the_log_see_each_view(self):
        c = self.cluster()
        c.form(1)
        Path(c.path("handlers.toml")).write_text(TOLERATE_STALLS + HANDLERS.format(c.root), encoding="utf-8")
        c.add("n2", more=["--config", c.path("handlers.toml")])
        first = c.agree(["n1", "n2"])
        with subprocess.Popen([PROGRAM, "view", "--watch", "--count", "3", "--dir", c.path("n2")], text=True,
                              stdout=subprocess.PIPE, preexec_fn=die_with_parent) as watch:
            try:
                self.assertIn("leader n1; members n1, n2", watch.stdout.readline())
                c.add("n3")
                second = c.agree(["n1", "n2", "n3"])
                c.at("n1", "leave")
                third = c.agree(["n2", "n3"])
                self.assertEqual(watch.wait(20), 0)
                self.assertRegex(watch.stdout.read(), "leader n1; added n3\n.*leader n2; removed n1\n$")
            finally:
                watch.kill()
        expected = [f"{first['view']} n1 n2", f"{second['view']} n1 n2 n3", f"{third['view']} n2 n3"]
        wait(lambda: self.lines_of("views.txt")[-3:] == expected, 20)
        wait(lambda: self.lines_of("leaders.txt")[1:] == [f"n2 {third['token']}"], 20)
        self.assertIn(f"view {third['view']}: 2 members, leader n2; removed n1", c.log("n2"))
        self.assertEqual([event["view"] for event in c.ask("n2", "history")["events"] if event["view"]][-1],
                         {"view": third["view"], "token": third["token"], "digest": third["digest"], "size": 2,
                          "leader": "n2", "leader_changed": True, "added": [], "removed": ["n1"], "more": 0})

    def test_verify_proves_a_chain_and_refuses_a_tampered_one(self):
        c = self.cluster()
        c.form(4)
        chain, bad, authority = c.path("chain"), c.path("bad"), c.path("authority")
        c.at("n1", "view", "--export", chain)
        report = json.loads(c.run("verify", chain, "--authority", authority, "--members", "4", "--json"))
        self.assertEqual([view["size"] for view in report["views"]], [1, 2, 3, 4])
        self.assertEqual((report["digest"], report["ordered"], report["liars"]), (c.view("n4")["digest"], False, 1))
        key = json.loads(c.run("authority", "show", "--authority", authority, "--json"))["key"]
        self.refused(1, "--liars B", "verify", chain, "--authority", authority)
        self.refused(0, "Proved", "verify", chain, "--authority", key, "--members", "4")
        self.refused(1, "NOT PROVED", "verify", chain, "--authority", key, "--liars", str(len(report["vouchers"])))
        c.authority("other")
        self.refused(1, "0 admitted members", "verify", chain, "--authority", c.path("other"))
        self.assertNotIn("term", c.call("verify", chain, "--authority", c.path("other")).stdout)
        whole = Path(chain).read_bytes()
        for tampered in (whole.replace(b"\x02n1", b"\x02n9", 1), whole.replace(b"\x02n4", b"\x02n9", 1), whole[:-1]):
            Path(bad).write_bytes(tampered)
            self.refused(1, "NOT PROVED", "verify", bad, "--authority", authority, "--members", "4")
        Path(bad).write_text(c.at("n1", "view", "--export", "-"), encoding="ascii")
        self.refused(0, "Proved", "verify", bad, "--authority", authority, "--members", "4")
        self.refused(1, "not a chain", "view", "--export", c.path("authority/key"), "--dir", c.path("n1"))
        for file, name in ((chain, "chain of views"), (c.path("n1/views"), "views of a node"),
                           (c.path("n1/votes"), "votes of a node")):
            self.assertEqual(json.loads(c.run("decode", file, "--json"))["format"], name)

    def test_the_authority_starts_views_and_changes_beta(self):
        c = self.cluster()
        names = ["n1", "n2", "n3", "n4"]
        for name in names:
            c.add(name)
        wait(lambda: c.all_alive(names), 20)
        here = ["--dir", c.path("n1")]
        self.refused(1, "start-views", "leader", *here)
        self.assertNotIn("views", c.ask("n1", "status"))
        self.assertEqual(self.order("first", "n2", "n1")["view"], "2.1")
        for _ in range(2):
            c.at("n3", "apply", c.path("first"))
        view = c.agree(names, era=2)
        self.assertEqual((view["leader"], view["tolerated"]), ("n2", 1))
        c.at("n3", "view", "--export", c.path("chain"))
        self.refused(0, "the authority has signed view 2.1", "verify", c.path("chain"), "--liars", "9",
                     "--authority", c.path("authority"))

        # A standby knows no era, and no node knows the standby.
        c.run("authority", "endorse", "--authority", c.path("authority"), "--out", c.path("standby"))
        self.order("second", "--from", c.path("n4"), "--beta", "0", "--text", authority="standby")
        c.at("n1", "apply", c.path("second"))
        view = c.agree(names, era=3)
        self.assertEqual((view["leader"], view["beta"], view["tolerated"]), ("n2", "0.0", 0))
        self.assertEqual(json.loads(c.run("decode", c.path("second"), "--json"))["first"]["view"], "3.1")
        self.refused(1, "is an order", "verify", c.path("second"), "--authority", c.path("authority"))
        self.refused(1, "already holds view 3.1", "apply", c.path("first"), *here)
        self.assertEqual(self.order("first", "n1", authority="standby")["view"], "4.1")

        Path(c.path("bad")).write_bytes(Path(c.path("first")).read_bytes().replace(b"\x02n1", b"\x02n9"))
        self.refused(1, "damaged", "apply", c.path("bad"), *here)
        signing = ["authority", "start-views", "--authority", c.path("authority"), "--out"]
        self.refused(2, "--from", *signing, c.path("none"))
        self.refused(1, "no node named", *signing, c.path("none"), "n9")
        self.refused(1, "give another name", *signing, c.path("authority/key"), "n1")
        self.refused(0, "again with --voters", *signing, c.path("unused"), "n1")
        meant = c.call(*signing, c.path("unused"), "n1", "--no-voters")
        self.assertEqual(("All members vote." in meant.stdout, meant.stderr), (True, ""))

        def block_file():  # the agent may write it again in between
            stored = Path(c.path("n1")) / "views"
            stored.unlink(missing_ok=True)
            with contextlib.suppress(FileExistsError):
                stored.mkdir()
            return stored.is_dir()

        self.order("third", "--from", c.path("n4"))
        wait(block_file, 10)
        self.refused(1, "the order is not on disk", "apply", c.path("third"), *here)


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    end_well_on_signals()
    unittest.main(verbosity=2)
