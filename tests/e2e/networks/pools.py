#!/usr/bin/env python3
"""Agents with several pools, and `dev --sites`: pools.py QUORUMOR [TEST...]"""
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import unittest
import urllib.request
from pathlib import Path

import documents
from agents import Followed, Place, die_with_parent, end_well_on_signals, free_port, wait

PROGRAM = ""
PATIENCE = 30
HANDLERS = """
[[handler]]
on = "user"
shell = 'echo "$QUORUMOR_POOL $SERF_USER_EVENT" >> {root}/{name}.first'

[[handler]]
on = "user"
pool = "*"
shell = 'echo "$QUORUMOR_POOL $SERF_USER_EVENT" >> {root}/{name}.all'
"""


class Case(unittest.TestCase):
    def setUp(self):
        self.p = Place(PROGRAM)
        self.addCleanup(self.p.close)

    def lines(self, name):
        path = Path(self.p.path(name))
        return path.read_text().splitlines() if path.exists() else []

    def spawn(self, name, *words):
        with open(self.p.path(name) + ".log", "ab") as log:
            self.p.agents[name] = subprocess.Popen([PROGRAM, *words], stdout=log, stderr=log,
                                                   stdin=subprocess.DEVNULL, preexec_fn=die_with_parent)
        return self.p.agents[name]

    def members(self, name, *more):
        return sorted(m["name"] for m in json.loads(self.p.run("members", "--dir", self.p.path(name), "--json", *more)))


class TwoPools(Case):
    """The agent g is in the pools lan (as g) and wan (as gw). The agents a and w have no pools."""

    def setUp(self):
        super().setUp()
        p = self.p
        for pool, first, second in (("lan", "g", "a"), ("wan", "gw", "w")):
            p.authority(pool, label=pool)
            p.node(first, pool, roles=["keymaster"])
            p.node(second, pool, roles=["ops"])
            p.bind_words(first)
        self.http = f"127.0.0.1:{free_port()}"
        self.configure()

    def configure(self, top="", wan=""):
        p = self.p
        Path(p.path("g.toml")).write_text(f"""{top}
dir = "{p.path("g")}"
bind = "{p.address("g")}"
http = "{self.http}"
[tags]
rack = "7"
[[pool]]
name = "lan"
[[pool]]
name = "wan"
dir = "{p.path("gw")}"
bind = "{p.address("gw")}"
{wan}
""" + HANDLERS.format(root=p.root, name="g"))

    def start(self):
        p = self.p
        agent = self.spawn("g", "agent", "--config", p.path("g.toml"), "--bootstrap", "--pool", "lan", "--pool", "wan")
        p.run("wait", "--dir", p.path("g"), "--pool", "wan")
        p.start("a", join=["g"])
        p.start("w", join=["gw"])
        wait(lambda: p.all_alive(["g", "a"]) and p.all_alive(["gw", "w"]), PATIENCE)
        return agent

    def get(self, path):
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{self.http}{path}") as answer:
            return answer.read().decode()

    def refused(self, code, text, *words):
        done = self.p.call(*words)
        self.assertEqual((done.returncode, len(done.stderr.splitlines())), (code, 1), done.stderr)
        self.assertIn(text, done.stderr)

    def test_commands_logs_metrics_and_handlers_name_their_pool(self):
        p, agent = self.p, self.start()
        self.assertEqual(self.members("g"), ["a", "g"])
        self.assertEqual(self.members("g", "--pool", "WAN"), ["gw", "w"])
        self.assertEqual(self.members("gw", "--pool", "lan"), ["a", "g"])
        self.refused(2, "no pool 'wna'; the pools are lan, wan", "members", "--dir", p.path("g"), "--pool", "wna")
        self.refused(1, "no agent with pools", "members", "--dir", p.path("a"), "--pool", "wan")
        shutil.copytree(p.path("g"), p.path("copy"), ignore=shutil.ignore_patterns("agent.sock", "*.tmp-*"))
        self.assertIn("No agent runs", p.run("leave", "--dir", p.path("copy")))

        self.assertRegex(p.log("g"), r"\[lan\] member a is alive")
        self.assertRegex(p.log("g"), r"\[wan\] member w is alive")
        self.assertNotIn("[lan]", p.log("a"))
        metrics = self.get("/metrics")
        for pool in ("lan", "wan"):
            self.assertIn(f'quorumor_members{{pool="{pool}",state="alive"}} 2', metrics)
        self.assertEqual(metrics.count("# TYPE quorumor_members gauge"), 1)
        self.assertNotIn("pool=", p.run("metrics", "--dir", p.path("a")))

        p.run("event", "far", "", "--dir", p.path("w"))
        wait(lambda: self.lines("g.all"), PATIENCE)
        p.run("event", "near", "", "--dir", p.path("a"))
        wait(lambda: self.lines("g.first") and len(self.lines("g.all")) == 2, PATIENCE)
        self.assertEqual((self.lines("g.first"), self.lines("g.all")), (["lan near"], ["wan far", "lan near"]))

        self.configure(wan='tags.role = "gateway"\n[[pool]]\nname = "new"\ndir = "x"\nbind = "127.0.0.1:0"')
        agent.send_signal(signal.SIGHUP)
        wait(lambda: "restart the agent to add, remove or rename pools" in p.log("g"), PATIENCE)
        self.assertEqual(p.ask("gw", "status")["tags"], {"rack": "7", "role": "gateway"})
        self.assertEqual(p.ask("g", "status")["tags"], {"rack": "7"})

        agent.terminate()
        self.assertEqual(agent.wait(PATIENCE), 0)
        wait(lambda: p.states("a")["g"]["state"] == p.states("w")["gw"]["state"] == "left", PATIENCE)

    def test_a_join_into_the_wrong_pool_is_explained_and_changes_nothing(self):
        p = self.p
        self.start()
        self.assertIn(f"wrong pool: {p.address('w')} belongs to the pool 'wan', not to 'lan'",
                      p.call("join", p.address("w"), "--dir", p.path("g")).stdout)
        p.authority("other", label="other")
        p.node("x", "other", roles=["keymaster"])
        p.start("x", bootstrap=True)
        wait(lambda: p.ask("x", "status"), PATIENCE)
        done = p.call("join", p.address("x"), "--dir", p.path("g"), "--pool", "wan")
        self.assertEqual(done.returncode, 1)
        self.assertIn("is not a member of the cluster 'wan'", done.stdout)
        self.assertEqual(p.log("g").count("wrong pool"), 2)
        self.assertEqual([self.members(name) for name in ("g", "w", "x")], [["a", "g"], ["gw", "w"], ["x"]])

    def test_one_pool_leaves_alone_and_the_last_one_ends_the_agent(self):
        p, agent = self.p, self.start()
        self.assertEqual(p.run("leave", "--dir", p.path("g"), "--pool", "wan"), "Left the pool wan.\n")
        wait(lambda: p.states("w")["gw"]["state"] == "left", PATIENCE)
        self.assertEqual(self.members("g"), ["a", "g"])
        self.assertIn("true", self.get("/readyz"))
        wait(lambda: re.findall('.*pool="wan".*', self.get("/metrics")) == ['quorumor_joined{pool="wan"} 0'], PATIENCE)
        wait(lambda: "agent --config FILE" in p.call("members", "--dir", p.path("g"), "--pool", "wan").stderr, PATIENCE)
        self.assertEqual(p.run("leave", "--dir", p.path("gw")), "Left the pool lan.\n")
        self.assertEqual(agent.wait(PATIENCE), 0)

        agent = self.spawn("g", "agent", "--config", p.path("g.toml"))
        wait(lambda: p.all_alive(["g", "a"]) and p.all_alive(["gw", "w"]), PATIENCE)
        self.assertEqual(json.loads(p.run("leave", "--dir", p.path("g"), "--json")),
                         {"left": True, "pools": {"lan": True, "wan": True}})
        self.assertEqual(agent.wait(PATIENCE), 0)

        p.start("g")
        wait(lambda: p.ask("g", "status"), PATIENCE)
        self.assertFalse(os.path.exists(p.path("g/pools")))

    def revoke(self, name, pool, at):
        p = self.p
        p.run("authority", "revoke", name, "--reason", "ended", "--authority", p.path(pool), "--out", p.path("order"))
        p.run("apply", p.path("order"), "--dir", p.path(at))

    def test_a_revoked_pool_stops_no_other_after_a_restart(self):
        p, agent = self.p, self.start()
        self.revoke("gw", "wan", "w")
        wait(lambda: "[wan] this node's credential is revoked" in p.log("g"), PATIENCE)
        agent.terminate()
        self.assertEqual(agent.wait(PATIENCE), 3)

        agent = self.spawn("g", "agent", "--config", p.path("g.toml"))
        wait(lambda: agent.poll() is not None or p.all_alive(["g", "a"]), PATIENCE)
        self.assertIsNone(agent.poll(), p.log("g"))
        self.assertIn("[wan] the authority has revoked the credential of this node", p.log("g"))
        self.assertEqual(self.members("gw", "--pool", "lan"), ["a", "g"])
        self.assertIn("true", self.get("/readyz"))
        self.assertIn('quorumor_joined{pool="lan"} 1\nquorumor_joined{pool="wan"} 0\n', self.get("/metrics"))

        self.revoke("g", "lan", "a")
        self.assertEqual(agent.wait(PATIENCE), 3)
        done = p.call("agent", "--config", p.path("g.toml"))
        self.assertEqual((done.returncode, done.stderr.count("has revoked the credential")), (3, 2), done.stderr)

    def test_a_wrong_start_names_the_pool(self):
        p = self.p
        start = ("agent", "--config", p.path("g.toml"), "--log-level", "error")
        self.refused(2, "--bootstrap needs --pool NAME", *start, "--bootstrap")
        self.refused(2, "pool wan: this node has not been in a cluster yet", *start, "--bootstrap", "--pool", "lan")
        shutil.rmtree(p.path("gw"))
        p.node("twin", "lan")
        os.rename(p.path("twin"), p.path("gw"))
        self.configure(wan=f'join = "{p.address("g")}"')
        self.refused(2, "the pools 'lan' and 'wan' are both the cluster 'lan'", *start)


class Dev(Case):
    def dev(self, *words):
        process = self.spawn("dev", "dev", "--dir", self.p.path("home"), "--preset", "lan", *words)
        wait(lambda: "are alive" in self.p.log("dev") or process.poll() is not None, PATIENCE)
        self.assertIsNone(process.poll(), self.p.log("dev"))
        return process

    def test_an_event_arrives_once_in_three_sites_also_without_one_gateway_of_each(self):
        p = self.p
        process = self.dev("--sites", "3", "--nodes", "5")
        names = [f"dc{site}-n{node}" for site in (1, 2, 3) for node in range(1, 6)]
        wait(lambda: self.members("home/dc2-n1", "--pool", "wan") == [n for n in names if n[-1] in "12"], PATIENCE)
        wait(lambda: all(p.all_alive([f"home/{n}" for n in names[at:at + 5]]) for at in (0, 5, 10)), PATIENCE)
        followed = {name: Followed(p.path(f"home/{name}/agent.sock")) for name in names}

        def heard(name):
            events = [e for _, e in followed[name].events if e["event"] == "user_event"]
            return sorted((e["user_event"]["name"], e["member"], e["user_event"].get("origin_pool")) for e in events)

        sent = []
        for topic, origin in (("one", "dc1-n5"), ("two", "dc2-n4"), ("three", "dc3-n3")):
            if topic == "two":
                for gateway in ("dc1-n1", "dc2-n2", "dc3-n1"):
                    os.kill(p.ask(f"home/{gateway}", "status")["pid"], signal.SIGKILL)
                    names.remove(gateway)
            p.run("event", topic, "", "--dir", p.path(f"home/{origin}"))
            sent.append((topic, origin))
            wait(lambda: all(len(heard(name)) >= len(sent) for name in names), PATIENCE)
        for name in names:
            self.assertEqual(heard(name), sorted((t, o, None if o[:3] == name[:3] else o[:3]) for t, o in sent), name)
        process.terminate()
        self.assertEqual(process.wait(PATIENCE), 0)


class Guide(Case):
    def test_the_guide_runs(self):
        documents.PROGRAM = PROGRAM
        documents.run_page(self, "docs/guide/sites.md", self.p.root)


class Views(Case):
    HANDLERS = """
[[handler]]
on = "leader"
shell = 'echo "$QUORUMOR_PREVIOUS_LEADER>$QUORUMOR_LEADER $QUORUMOR_IS_LEADER" >> "$QUORUMOR_DIR.leaders"'

[[handler]]
on = "view"
shell = 'echo $QUORUMOR_VIEW $(cut -f1) >> "$QUORUMOR_DIR.views"'
"""

    def test_handlers_check_and_metrics_follow_the_views(self):
        p = self.p
        Path(p.path("agent.toml")).write_text("[bootstrap]\nviews = true\n" + self.HANDLERS)
        names, _ = p.cluster(3, more=["--config", p.path("agent.toml")])
        wait(lambda: all(len("".join(self.lines(f"{n}.views")[-1:]).split()) == 4 for n in names), PATIENCE)
        wait(lambda: all(self.lines(f"{n}.leaders") for n in names), PATIENCE)  # another handler, with its own queue
        self.assertEqual(self.lines("n1.views")[0], "1.1 n1")
        self.assertEqual(self.lines("n1.leaders"), [">n1 true"])
        self.assertIn("quorumor_agreed_view_is_leader 1", p.run("metrics", "--dir", p.path("n1")))
        self.assertRegex(p.call("check", "--dir", p.path("n2")).stdout, r"ok +views +view 1\.\d+, led by n1")

        heir, other = self.lines("n1.views")[-1].split()[2:]
        p.agents["n1"].kill()
        wait(lambda: self.lines(f"{heir}.leaders")[-1] == f"n1>{heir} true", PATIENCE)
        wait(lambda: self.lines(f"{other}.leaders")[-1] == f"n1>{heir} false", PATIENCE)
        self.assertIn("one more failure stops them", p.call("check", "--dir", p.path(heir)).stdout)
        p.agents["n1"].wait()
        p.start("n1", more=["--config", p.path("agent.toml")])
        wait(lambda: len(self.lines("n1.leaders")) > 1, PATIENCE)
        self.assertEqual(self.lines("n1.leaders"), [">n1 true", f">{heir} false"])
        p.agents["n1"].kill()
        p.agents[other].kill()
        wait(lambda: "quorumor_agreed_view_in_touch 0" in p.run("metrics", "--dir", p.path(heir)), PATIENCE)
        self.assertIn("quorumor_agreed_view_stalled 1", p.run("metrics", "--dir", p.path(heir)))
        self.assertTrue(re.search(r"FAILED +views +\w", p.call("check", "--dir", p.path(heir)).stdout))

        p.agents[heir].kill()
        p.agents[heir].wait()
        told = self.lines(f"{heir}.leaders")
        p.start(heir, more=["--config", p.path("agent.toml")])
        wait(lambda: p.ask(heir, "status"), PATIENCE)
        self.assertIn("quorumor_agreed_view_is_leader 0", p.run("metrics", "--dir", p.path(heir)))
        with self.assertRaises(subprocess.TimeoutExpired):
            subprocess.run([PROGRAM, "view", "--watch", "--count", "1", "--dir", p.path(heir)], timeout=2, check=False)
        self.assertEqual(self.lines(f"{heir}.leaders"), told)


if __name__ == "__main__":
    end_well_on_signals()
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main()
