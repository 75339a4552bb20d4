#!/usr/bin/env python3
"""Records the files that came with release 0.5: make_rights_fixtures.py RELEASE PROGRAM.

It writes tests/compat/RELEASE/stored_rights/, a cluster that was killed as a whole in term 2:

  n1  keymaster            has `addresses`; two events and a message of n2 wait in `pending`, with their sender's roles
  n2  roles ops and web    in the zone east
  n3  evicted in term 1    the order lists it, and it has carried that order out, so n1 and n2 have it in `bans`
  n4  member               admitted by `invitation`, which `authority2` has not learnt yet

`running.export` and `stopped.export` are from n1. `expected.json` has the members' ids.
"""
import json
import pathlib
import sys

from release import CENTURY, CONFIG, HERE, PATIENCE, Cluster, wait

ADMISSIONS = {"n1": ["--role", "keymaster"], "n2": ["--role", "ops", "--role", "web", "--zone", "east"], "n3": []}
# The handler does not finish until the file NODEDIR.go exists. A run that has lost a role or its zone is dropped.
RULES = """[[handler]]
on = ["user", "message"]
timeout = "10m"
shell = '[ -e "$QUORUMOR_DIR.go" ] || exec sleep 600; echo "$(cat)" >> "$QUORUMOR_DIR.got"'
[[allow]]
on = "user:deploy"
from = ["role:ops"]
[[allow]]
on = "user:drain"
from = ["zone:east"]
[[allow]]
on = "message"
from = ["role:web"]
"""


def form(c: Cluster) -> None:
    c.authority(label="compat")
    c.write("agent.toml", CONFIG + RULES)
    for name, options in ADMISSIONS.items():
        c.at(name, "node", "init")
        c.by("authority", "admit", "--name", name, "--dir", c.path(name), *options, *CENTURY)
        c.up(name, join=[] if name == "n1" else ["n1"], bootstrap=name == "n1")
    c.formed(list(ADMISSIONS))
    c.run("root", "keygen", "--key", c.path("key1"))
    c.by("authority", "root", "--threshold", "1", c.path("key1.pub"), "--dir", c.path("n1"))
    wait(lambda: all(c.has_stored_members(name, 2) for name in ADMISSIONS), 3 * PATIENCE)


def ban(c: Cluster) -> None:
    order = c.path("term2.order")
    c.run("root", "propose", "--planned", "--authority", c.path("authority"), "--from", c.path("n1"),
          "--new-authority", c.path("authority2"), "--out", order)
    c.run("root", "sign", order, "--key", c.path("key1"))
    c.crash("n3")
    c.at("n1", "evict", "n3", "--reason", "stolen", "--authority", c.path("authority"))
    c.at("n3", "apply", order, "--force")
    c.up("n3", join=["n1"])
    wait(lambda: all(c.term(name).get("number") == 2 for name in ("n1", "n2")), PATIENCE)
    c.crash("n3")
    c.formed(["n1", "n2"])


def queue_runs(c: Cluster) -> None:
    pending = pathlib.Path(c.path("n1/pending"))
    for words in (["event", "deploy", "by-role"], ["event", "drain", "by-zone"], ["send", "n1", "note", "private"]):
        size = pending.stat().st_size if pending.exists() else 0
        c.at("n2", *words)
        wait(lambda: pending.exists() and pending.stat().st_size > size, 3 * PATIENCE)


def main(release: str, program: str) -> None:
    c = Cluster(program, release)
    form(c)
    ids = {name: member["id"] for name, member in c.states("n1").items()}
    ban(c)
    c.by("authority2", "invite", "--expires", "87600h", "--introduce", c.address("n1"), "--out", c.path("invitation"),
         *CENTURY)
    c.invite("n4")
    c.formed(["n1", "n2", "n4"])
    ids["n4"] = c.ask("n4", "status")["id"]
    wait(lambda: "n4" in c.at("n1", "render", "hosts"), PATIENCE)
    queue_runs(c)
    wait(lambda: pathlib.Path(c.path("n1/addresses")).exists(), 3 * PATIENCE)
    wait(lambda: all(bytes.fromhex(ids[name]) in c.read(f"n1/{file}")
                     for name in ("n2", "n4") for file in ("addresses", "members")), 3 * PATIENCE)
    c.at("n1", "export", "--out", c.path("running.export"))
    c.crash("n1")
    c.at("n1", "export", "--out", c.path("stopped.export"))
    c.write("expected.json", json.dumps({"ids": ids}, indent=1) + "\n")
    c.save(HERE / release / "stored_rights")


if __name__ == "__main__":
    main(*sys.argv[1:])
