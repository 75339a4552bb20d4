#!/usr/bin/env python3
"""Orders end the handler runs that already wait, and rules tell the pools of a gateway apart.

    ended_rights.py PATH_TO_QUORUMOR
"""
import json
import os
import pathlib
import sys

from agents import Place, end_well_on_signals, free_port, wait

PATIENCE = 60
HANDLER = """
[[handler]]
on = ["user", "message"]
timeout = "5m"
shell = 'echo "$SERF_USER_EVENT/$QUORUMOR_FROM" >> {root}/ran; until [ -e {root}/go ]; do sleep 0.05; done'
"""


def start(p, name, config, join):
    pathlib.Path(p.path(f"{name}.toml")).write_text(config)
    p.start(name, join=[join], more=["--config", p.path(f"{name}.toml")])


def runs(p):
    path = pathlib.Path(p.path("ran"))
    return path.read_text().split() if path.exists() else []


def send(p, sender, name, reader):
    p.run("event", name, "--dir", p.path(sender))
    wait(lambda: f"{name} of member {sender}" in p.log(reader), PATIENCE)


def orders_end_waiting_runs_without_any_rule(p):
    authority = ["--authority", p.path("authority")]
    handler = HANDLER.format(root=p.root)
    p.authority()
    p.node("k1", roles=["keymaster"])
    p.start("k1", bootstrap=True)
    for name in ("web", "stolen", "omitted"):
        p.node(name, roles=["ops"])
        start(p, name, handler if name == "web" else "", "k1")
    wait(lambda: p.all_alive(list(p.agents)), PATIENCE)
    key = json.loads(p.run("root", "keygen", "--key", p.path("holder"), "--json"))["file"]
    p.run("authority", "root", "--threshold", "1", key, *authority, "--dir", p.path("web"))
    send(p, "k1", "first", "web")
    for name in ("stolen", "omitted"):
        send(p, name, "deploy", "web")
        p.run("send", "web", "drain", "now", "--dir", p.path(name))
    send(p, "k1", "last", "web")

    p.run("authority", "revoke", "stolen", *authority, "--reason", "stolen", "--out", p.path("revocation"))
    p.run("apply", p.path("revocation"), "--dir", p.path("web"))
    wait(lambda: "2 waiting runs are dropped" in p.log("web"), PATIENCE)

    p.run("root", "propose", "--planned", "--drop", "omitted", "--from", p.path("web"), *authority, "--out",
          p.path("order"), "--new-authority", p.path("next"))
    p.run("root", "sign", p.path("order"), "--key", p.path("holder"))
    p.agents["web"].terminate()
    p.agents["web"].wait(PATIENCE)
    p.run("apply", p.path("order"), "--dir", p.path("web"))
    pathlib.Path(p.path("go")).touch()
    start(p, "web", handler, "k1")
    wait(lambda: "last/k1" in runs(p), PATIENCE)
    assert runs(p) == ["first/k1", "first/k1", "last/k1"], runs(p)  # the stop has interrupted the first
    assert "2 stored runs are dropped" in p.log("web")


def rules_tell_pools_apart(p):
    for pool in ("dc1", "wan", "far"):
        p.authority(pool, pool)
    for pool, name in (("dc1", "dc1-ops"), ("wan", "wan-ops")):
        p.node(name, pool, ["keymaster", "ops"])
        p.node(f"{pool}-gw", pool, ["ops"])
        p.start(name, bootstrap=True)
    far = json.loads(p.run("authority", "show", "--authority", p.path("far"), "--json"))["key"]
    pathlib.Path(p.path("go")).touch()
    start(p, "dc1-gw", HANDLER.format(root=p.root) + f"""pool = "*"
[[pool]]
name = "dc1"
[[pool]]
name = "wan"
dir = "{p.path('wan-gw')}"
bind = "{p.host}:{free_port(p.host)}"
join = ["{p.address('wan-ops')}"]
[[accept]]
name = "far"
label = "far"
authority = "{far}"
liars = 1
[[allow]]
on = "user:pair"
from = ["dc1/role:ops"]
signers = 2
[[allow]]
on = "user:theirs"
from = ["wan/role:ops", "far/role:ops"]
[[allow]]
on = "*"
from = ["role:ops"]
""", "dc1-ops")
    wait(lambda: p.all_alive(["dc1-ops", "dc1-gw"]) and p.all_alive(["wan-ops", "wan-gw"]), PATIENCE)
    for pool in ("dc1", "wan"):
        for sender, name in (("gw", "pair"), ("ops", "pair"), ("ops", "theirs"), ("ops", "any")):
            p.run("event", name, "--dir", p.path(f"{pool}-{sender}"))
        wait(lambda: f"any/{pool}-ops" in runs(p), PATIENCE)
    assert runs(p) == ["pair/dc1-ops", "any/dc1-ops", "theirs/wan-ops", "any/wan-ops"], runs(p)

    warning = "rule 3: 'role:ops' matches members of all pools"
    assert warning in p.log("dc1-gw")
    assert warning in p.call("config", "check", p.path("dc1-gw.toml")).stderr
    forwarded = json.loads(p.run("access", "--json", "--dir", p.path("dc1-gw")))["forwarded"]
    shown = {one["from"]: [(a["on"], a["signers"]) for a in one["abilities"]] for one in forwarded}
    assert shown == {"far/name:*": [("user", 0)], "far/role:ops": [("user", 1)]}, shown
    assert "far/role:ops" in p.run("access", "--dir", p.path("dc1-gw"))


def main():
    end_well_on_signals()
    for story in (orders_end_waiting_runs_without_any_rule, rules_tell_pools_apart):
        story(Place(os.path.abspath(sys.argv[1])))
        print("ok   ", story.__name__.replace("_", " "), flush=True)


if __name__ == "__main__":
    main()
