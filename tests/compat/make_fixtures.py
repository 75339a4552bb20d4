#!/usr/bin/env python3
"""Records what a released program stores: make_fixtures.py RELEASE PROGRAM writes tests/compat/RELEASE/stored/.

The cluster is stopped in the worst state that still has to work:

  n1  keymaster, sealed     holds epochs 3 and 4: a rotation whose old epoch is not retired yet
  n2  keymaster             also holds epoch 5, which it began after all others had stopped
  n3  member                holds epochs 3 and 4
  n4  member                stopped in epoch 1: has missed every rotation, and the eviction of n5
  n5  evicted               was down when it was evicted, so it does not know
  n6  not admitted yet      n6.bundle is waiting for it
  n7  not admitted yet      n7.request is its request
  n8, n9                    a cluster with a shared secret, if the release has them

There are also the authority, its backup, a sealed standby, and orders that no node has seen yet. Nothing here is
secret.
"""
import json
import pathlib
import shutil
import sys

from release import CENTURY, HERE, PATIENCE, Cluster, wait


def admit(c):
    c.authority(label="compat")
    c.sealed.add("n1")
    for number in range(1, 8):
        name = f"n{number}"
        made = json.loads(c.at(name, "node", "init", "--json", *c.unlock(name)))
        role = ["--role", "keymaster"] if number <= 2 else []
        if number <= 5:
            c.by("authority", "admit", "--name", name, "--zone", "a", "--dir", c.path(name), *role, *CENTURY)
        elif number == 6:
            c.by("authority", "admit", "--name", name, "--request", made["request"], "--out", c.path("n6.bundle"),
                 *CENTURY)
        else:
            c.write("n7.request", made["request"])


def stop(c, name, release):
    """Later releases store when a member left, and forget it after a day: their fixtures must show no leaves."""
    if release == "ca616dc":
        c.down(name)
    else:
        c.crash(name)


def wait_until_stored(c, names):
    def is_stored(name):
        file = pathlib.Path(c.path(name), "members")
        return file.exists() and all(bytes.fromhex(m["id"]) in file.read_bytes() for m in c.states(name).values())

    wait(lambda: all(is_stored(name) for name in names), 3 * PATIENCE)


def live(c, release):
    names = ["n1", "n2", "n3", "n4", "n5"]
    c.up("n1", bootstrap=True)
    for name in names[1:]:
        c.up(name, join=["n1"])
    c.formed(names)
    c.at("n3", "event", "deploy", "v1")
    wait(lambda: all(c.ask(n, "status")["counters"]["events_delivered"] == "1" for n in names), PATIENCE)
    wait_until_stored(c, names)
    stop(c, "n4", release)
    stop(c, "n5", release)
    wait(lambda: all(c.states("n1")[n]["state"] not in ("alive", "suspect") for n in ("n4", "n5")), PATIENCE)
    c.rotate("n1")
    c.at("n1", "evict", "n5", "--reason", "stolen", "--authority", c.path("authority"))
    c.rotate("n1", "--keep", "--suite", "aes-256-gcm", "--beta", "0.2")
    wait(lambda: all(c.epochs(n) == [3, 4] for n in names[:3]), PATIENCE)
    n4 = c.states("n1")["n4"]
    c.by("authority", "force-leave", "n4", "--generation", n4["generation"], "--out", c.path("n4.left"))
    stop(c, "n1", release)
    stop(c, "n3", release)
    c.may_rotate("n2")
    c.call("keys", "rotate", "--keep", "--timeout", "3s", "--dir", c.path("n2"))
    wait(lambda: c.epochs("n2") == [3, 4, 5], PATIENCE)
    stop(c, "n2", release)


def share_secret(c):
    c.write("shared-secret", "Zq3kV9mXw2Lr8TbN5cYh7JdF4sGa6PuE1oRi0KtWvBx=")
    for name in ("n8", "n9"):
        c.at(name, "node", "init", "--shared-secret-file", c.path("shared-secret"), "--name", name, *CENTURY)
    c.up("n8", bootstrap=True)
    c.up("n9", join=["n8"])
    c.formed(["n8", "n9"])
    c.at("n9", "tags", "--set", "role=web")
    wait_until_stored(c, ["n8", "n9"])
    c.crash("n8")
    c.crash("n9")


def main(release, program):
    c = Cluster(program, release)
    admit(c)
    live(c, release)
    if "--shared-secret-file" in c.run("node", "init", "--help"):
        share_secret(c)
        c.up("n3")
        c.at("n3", "audit", "n5", "--out", c.path("n5.certificate"))
        c.crash("n3")
    c.by("authority", "backup", "--out", c.path("authority.backup"))
    c.by("authority", "endorse", "--out", c.path("standby"), "--out-passphrase-file", c.path("passphrase"))
    c.by("authority", "revoke", "n6", "--reason", "retired", "--out", c.path("n6.revoked"))
    target = HERE / release / "stored"
    shutil.rmtree(target, ignore_errors=True)
    shutil.copytree(c.root, target, ignore=shutil.ignore_patterns("*.log", "*.sock", "lock", "agent.toml"))


if __name__ == "__main__":
    main(*sys.argv[1:])
