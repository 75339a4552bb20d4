#!/usr/bin/env python3
"""Records the files that came with protocol 3: make_protocol3_fixtures.py RELEASE PROGRAM.

It writes tests/compat/RELEASE/stored_protocol3/, a cluster that was killed as a whole in term 2:

  n1, n2, n3  keymasters and named voters, with a lease of 2 s
  n4, n8      stopped in term 1, before `root.order` named the root
  n5          stopped in term 1, with the root
  n6, n9      admitted in term 2 by `invitation`; n1's `issued` has both, and its `admissions` only the last
  n7          not started yet: `n7.bundle` is waiting for it, and no node has seen `n7.revoked`

The root is two of the keys `key1`, `key2` (sealed) and `key3`. `authority`, `authority2` and `authority3` belong to
terms 1 to 3. `term2.order` has been applied, and `term3.order` has one signature. `expected.json` has the last view and
the root's fingerprint.
"""
import json
import pathlib
import sys

from release import CENTURY, CONFIG, HERE, PATIENCE, Cluster, wait

VOTERS = ["n1", "n2", "n3"]
INVITED = ["n6", "n9"]
KEYS = ["key1", "key2", "key3"]


def wait_until_stored(c: Cluster, names: list[str]) -> None:
    wait(lambda: all(c.has_stored_members(name, len(names) - 1) for name in names), 3 * PATIENCE)


def form(c: Cluster) -> None:
    c.authority(label="compat")
    c.write("agent.toml", 'view_quarantine = "1s"\n' + CONFIG)
    names = [*VOTERS, "n4", "n5", "n8"]
    for name in names:
        c.at(name, "node", "init")
        roles = ["--role", "keymaster", "--role", "voter"] if name in VOTERS else []
        c.by("authority", "admit", "--name", name, "--dir", c.path(name), *roles, *CENTURY)
        c.up(name, join=[] if name == "n1" else ["n1"], bootstrap=name == "n1")
    c.formed(names)
    c.by("authority", "start-views", *names, "--voters", "--lease", "2s", "--out", c.path("views.order"))
    c.at("n1", "apply", c.path("views.order"))
    c.agreed(names)
    wait_until_stored(c, names)


def name_root(c: Cluster) -> None:
    c.sealed.add("key2")
    for key in KEYS:
        c.run("root", "keygen", "--key", c.path(key), *c.unlock(key))
    c.by("authority", "root", "--threshold", "2", *[c.path(f"{key}.pub") for key in KEYS],
         "--out", c.path("root.order"))
    c.at("n5", "apply", c.path("root.order"), "--timeout", "30s")


def propose(c: Cluster, authority: str, term: int, keys: list[str]) -> None:
    order = c.path(f"term{term}.order")
    c.run("root", "propose", "--planned", "--authority", c.path(authority), "--from", c.path("n1"),
          "--new-authority", c.path(f"authority{term}"), "--out", order)
    for key in keys:
        c.run("root", "sign", order, "--key", c.path(key))


def use_second_authority(c: Cluster) -> None:
    c.by("authority2", "invite", "--uses", "6", "--expires", "87600h", "--keymaster", "n1",
         "--introduce", c.address("n1"), "--out", c.path("invitation"), *CENTURY)
    for name in INVITED:
        c.invite(name)
    c.agreed(VOTERS + INVITED)
    wait(lambda: pathlib.Path(c.path("n1/issued")).exists(), PATIENCE)
    last = bytes.fromhex(c.ask("n9", "status")["id"])
    wait(lambda: all(last in c.read(f"{name}/members") for name in VOTERS), 3 * PATIENCE)
    wait_until_stored(c, VOTERS + INVITED)
    c.by("authority2", "learn", "--from", c.path("n1"))  # this writes `own-ledger`
    c.at("n7", "node", "init")
    c.by("authority2", "admit", "--name", "n7", "--request", c.request("n7"), "--out", c.path("n7.bundle"), *CENTURY)
    c.by("authority2", "revoke", "n7", "--reason", "retired", "--out", c.path("n7.revoked"))
    c.by("authority2", "backup", "--out", c.path("authority2.backup"))


def main(release: str, program: str) -> None:
    c = Cluster(program, release)
    form(c)
    c.crash("n4")
    c.crash("n8")
    c.agreed([*VOTERS, "n5"])
    name_root(c)
    c.crash("n5")
    c.agreed(VOTERS)
    propose(c, "authority", 2, ["key1", "key3"])
    c.succeed("term2.order", 2, VOTERS)
    use_second_authority(c)
    propose(c, "authority2", 3, ["key1"])
    c.at("n1", "view", "--export", c.path("views.chain"))
    expected = {"view": c.agreed(VOTERS + INVITED), "root": c.term("n1")["root"]}
    c.write("expected.json", json.dumps(expected, indent=1) + "\n")
    c.save(HERE / release / "stored_protocol3")


if __name__ == "__main__":
    main(*sys.argv[1:])
