#!/usr/bin/env python3
"""Three sites of five real agents with two gateways each: every member gets a forwarded event exactly once, also
while one gateway of each site is killed.

    federation.py PATH_TO_QUORUMOR
"""
import json
import os
import signal
import sys

from agents import Followed, Place, free_port, wait

SITES = ("a", "b", "c")
NAMES = [f"{site}{i}" for site in SITES for i in range(1, 6)]
GATEWAYS = [name for name in NAMES if name[1] in "12"]

HANDLER = """
[[allow]]
on = "query:load"
from = ["name:*", "a/name:*"]
[[handler]]
on = "query:load"
shell = 'echo "$SERF_SELF_NAME for $QUORUMOR_ORIGIN_POOL"'
"""
ACCEPT = """
[[accept]]
name = "{site}"
label = "{site}"
authority = "{key}"
liars = 1
"""
GATEWAY = """
[[pool]]
name = "lan"

[[pool]]
name = "wan"
dir = "{directory}"
bind = "{address}"
{join}

[[forward]]
from = "lan"
to = "wan"
events = ["deploy*"]
queries = ["load"]

[[forward]]
from = "wan"
to = "lan"
events = ["deploy*"]
queries = ["load"]
"""


class Sites:
    def __init__(self, place):
        self.place = place
        self.followed = {}
        self.running = list(NAMES)
        keys = {}
        for pool in (*SITES, "wan"):
            place.authority("authority-" + pool, label=pool)
            shown = place.run("authority", "show", "--authority", place.path("authority-" + pool), "--json")
            keys[pool] = json.loads(shown)["key"]
        for name in GATEWAYS:
            self.admit(name + "-wan", "wan", is_first=name == "a2")
        for name in NAMES:
            self.admit(name, name[0], is_first=name[1] == "2")
            self.configure(name, keys)
        for name in sorted(NAMES, key=lambda name: name[1] != "2"):
            self.start(name)
        for site in SITES:
            members = [name for name in NAMES if name[0] == site]
            wait(lambda: place.all_alive(members), 30)
        wait(lambda: place.all_alive([name + "-wan" for name in GATEWAYS]), 30)

    def admit(self, name, pool, is_first):
        place = self.place
        place.ports[name] = free_port()
        place.run("node", "init", "--dir", place.path(name))
        more = ["--role", "keymaster"] if is_first else []
        if pool == "a":
            more += ["--zone", "east" if name[1] in "123" else "west"]
        place.run("authority", "admit", "--authority", place.path("authority-" + pool), "--name", name,
                  "--dir", place.path(name), *more)

    def configure(self, name, keys):
        text = HANDLER + "".join(ACCEPT.format(site=site, key=keys[site]) for site in SITES if site != name[0])
        if name in GATEWAYS:
            join = "" if name == "a2" else f'join = ["{self.place.address("a2-wan")}"]'
            text += GATEWAY.format(directory=self.place.path(name + "-wan"), address=self.place.address(name + "-wan"),
                                   join=join)
        with open(self.place.path(name + ".toml"), "w", encoding="utf-8") as file:
            file.write(text)

    def start(self, name):
        is_first = name[1] == "2"
        more = ["--config", self.place.path(name + ".toml")]
        if is_first:
            more += ["--pool", "lan"] + (["--pool", "wan"] if name == "a2" else [])
        self.place.start(name, bootstrap=is_first, join=[] if is_first else [name[0] + "2"], more=more)
        wait(lambda: self.place.ask(name, "status"), 20, f"{name} to start")
        self.followed.setdefault(name, []).append(Followed(os.path.join(self.place.path(name), "agent.sock")))

    def run(self, name, command, *words):
        return self.place.run(command, "--dir", self.place.path(name), *words)

    def heard(self, name, topic):
        """In all runs of the agent."""
        return [line for run in self.followed[name] for _, line in run.events
                if line.get("user_event") and line["user_event"]["name"] == topic]

    def await_everywhere(self, topic):
        wait(lambda: all(self.heard(name, topic) for name in self.running), 30, f"{topic} at all members")

    def counts(self, reader):
        sites = (self.place.ask(reader, "sites") or {}).get("sites", [])
        return {site["name"]: (site["live"], site["failed"], len(site["gateways"]), site["disagree"]) for site in sites}


def check_events(sites):
    sites.run("a4", "event", "private", "stays")
    sites.run("a1", "event", "deploy-west", "v0", "--zone", " West")
    sites.run("a4", "event", "deploy-small", "v1", "--ttl", "5m")
    with open(sites.place.path("large"), "wb") as file:
        file.write(os.urandom(200_000))
    sites.run("b4", "event", "deploy-large", "--file", sites.place.path("large"))
    for name in ("c2", "c3", "c4", "c5"):
        sites.run(name, "event", "deploy-agreed", "v2", "--quorum")
    for topic in ("deploy-small", "deploy-large", "deploy-agreed"):
        sites.await_everywhere(topic)
    small = sites.heard("c5", "deploy-small")[0]
    assert (small["member"], small["user_event"]["payload"]) == ("a4", "v1"), small
    assert small["user_event"]["origin_pool"] == "a" and small["user_event"]["gateway"] in ("c1", "c2"), small
    assert sites.heard("a5", "deploy-large")[0]["user_event"]["size"] == 200_000
    agreed = sites.heard("a5", "deploy-agreed")[0]["user_event"]
    assert agreed["mode"] == "quorum" and len(agreed["signers"]) >= 2, agreed
    mistyped = sites.place.call("event", "--dir", sites.place.path("a1"), "deploy", "--zone", "wset")
    assert mistyped.returncode == 1 and "use one of east, west" in mistyped.stderr, mistyped


def check_queries(sites):
    answers = sites.run("a5", "query", "load", "--timeout", "30s")
    assert "c/c4: c4 for a\n" in answers and answers.endswith("15 of 15 answered\n"), answers
    answers = sites.run("a1", "query", "load", "--zone", "west")
    assert sorted(line[:3] for line in answers.splitlines()) == ["2 o", "a4:", "a5:"], answers


def check_killed_gateways(sites):
    sites.run("b3", "event", "deploy-during", "v3")
    for name in ("a1", "b1", "c1"):
        sites.place.agents[name].send_signal(signal.SIGKILL)
        sites.running.remove(name)
    sites.run("c3", "event", "deploy-after", "v4")
    sites.await_everywhere("deploy-during")
    sites.await_everywhere("deploy-after")
    wait(lambda: sites.counts("a5") == {site: (4, 1, 1, False) for site in SITES}, 40)
    table = [line.split() for line in sites.run("a5", "sites").splitlines()]
    assert ["b", "4", "1", "b2", "ok"] in table and ["a*", "4", "1", "a2", "ok"] in table, table


def check_restarts(sites):
    """A member that restarts gets live carriers again. A gateway that returns forwards what it has missed."""
    sites.place.agents["b5"].terminate()
    sites.place.agents["b5"].wait()
    sites.start("b5")
    sites.start("c1")
    wait(lambda: sites.counts("b5").get("c") == (5, 0, 2, False), 40)
    sites.run("c1", "event", "deploy-last", "v5")
    sites.await_everywhere("deploy-last")


def check_lost_site(sites):
    asking = ["query", "--dir", sites.place.path("a5"), "load", "--timeout", "2s"]
    assert "no gateway" not in sites.place.call(*asking).stderr
    sites.place.agents["b2"].terminate()
    wait(lambda: "no gateway of b reports" in sites.place.call(*asking).stderr, 40)
    assert "without its pool" in sites.place.call(*asking, "--node", "a/a4", "--zone", "west").stderr


def main():
    place = Place(sys.argv[1])
    sites = Sites(place)
    wait(lambda: sites.counts("a5") == {site: (5, 0, 2, False) for site in SITES}, 40)
    check_events(sites)
    check_queries(sites)
    check_killed_gateways(sites)
    check_restarts(sites)
    check_lost_site(sites)
    for name in sites.running:
        for topic in ("small", "large", "agreed", "during", "after", "last"):
            assert len(sites.heard(name, "deploy-" + topic)) == 1, (name, topic)
        assert len(sites.heard(name, "private")) == (name[0] == "a"), name
        assert len(sites.heard(name, "deploy-west")) == (name in ("a4", "a5")), name
    print("federation: ok")


if __name__ == "__main__":
    main()
