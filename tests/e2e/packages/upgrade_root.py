#!/usr/bin/env python3
"""A cluster with nodes of the last release goes through two changes of the root.

    upgrade_root.py OLD_QUORUMOR NEW_QUORUMOR

scripts/upgrade-test builds both programs and runs this."""
import json
import os

from agents import end_well_on_signals, wait
from mixed_cluster import Mixed, logs_on_failure, programs, step

SECONDS = 60  # for each wait


def make_root(c, key):
    """Returns the fingerprint of a root of one key."""
    c.using(c.new).run("root", "keygen", "--key", c.path(key))
    return c.run("root", "fingerprint", "--threshold", "1", c.path(f"{key}.pub")).strip()


def term_of(c, name):
    return c.ask(name, "term") or {}


def propose(c, node, former_key, new_key):
    """The new release proposes the change, and both roots sign it. Returns the order's file."""
    order, former = c.path(f"{new_key}.order"), c.path(f"{former_key}-authority")
    os.rename(c.path("authority"), former)
    words = ["root", "propose", "--planned", "--authority", former, "--from", c.path(node), "--out", order,
             "--new-authority", c.path("authority"), "--new-threshold", "1", "--new-root", c.path(f"{new_key}.pub")]

    def has_stored_view():
        planned = c.using(c.new).call(*words, "--dry-run", "--json")
        return planned.returncode == 0 and set(json.loads(planned.stdout)["first_view"]["members"]) == set(c.running)

    wait(has_stored_view, SECONDS)
    c.run(*words)
    for key in (former_key, new_key):
        c.run("root", "sign", order, "--key", c.path(key))
    return order


def check_term(c, number, root):
    for name in c.running:
        wait(lambda: term_of(c, name).get("number") == number, SECONDS, f"{name} to enter term {number}")
        assert term_of(c, name)["root"] == root, (name, term_of(c, name))
    c.agree(list(c.running), era=1024 * (number - 1) + 1, seconds=SECONDS)
    c.check_state()


def change_roots(c):
    alice, bob, carol = (make_root(c, key) for key in ("alice", "bob", "carol"))
    absent = {"old1": c.old, "new1": c.new}
    step("each release has a node without a pin, one that pins the first root, and one that will be off")
    for name, program, more in (("k1", c.old, ["--bootstrap", "--views"]), ("k2", c.new, []),
                                ("old2", c.old, ["--root", alice]), ("new2", c.new, ["--root", alice]),
                                ("old1", c.old, []), ("new1", c.new, [])):
        c.using(c.old).admit(name, *(["--role", "keymaster"] if name.startswith("k") else []))
        c.begin(name, program, more)
        c.publish(name)
    c.at("k1", "authority", "root", "--threshold", "1", c.path("alice.pub"), "--authority", c.path("authority"))
    wait(lambda: all(term_of(c, name).get("root") == alice for name in c.running), SECONDS)
    for name in absent:
        c.stop(name)

    step("an old node carries out the first change")
    c.at("k1", "apply", propose(c, "k1", "alice", "bob"), "--timeout", "1s")
    check_term(c, 3, bob)
    step("the absent nodes return with the new root as their setting")
    for name, program in absent.items():
        c.begin(name, program, ["--root", bob])
    check_term(c, 3, bob)

    step("an upgraded node carries out the second change")
    c.stop("k1")
    c.begin("k1", c.new, ["--root", carol])
    c.at("k1", "apply", propose(c, "k1", "bob", "carol"), "--timeout", "1s")
    check_term(c, 5, carol)


def main():
    end_well_on_signals()
    c = Mixed(*programs(__doc__))
    with logs_on_failure(c):
        change_roots(c)
        print("ok: both releases have followed two changes of the root")


if __name__ == "__main__":
    main()
