#!/usr/bin/env python3
"""Rolls a cluster and its authority back to the last release, on directories that only this source has written.

    rollback.py OLD_QUORUMOR NEW_QUORUMOR

Each node takes the documented step: its handlers finish, its agent stops, and its file `pending` is deleted. The old
release must then read every other file, and handle every event. The cluster has too few revocations to need the step
for `verdicts`.

The layout is that of upgrade.py. scripts/upgrade-test builds both programs and runs this."""
import json
import os
from pathlib import Path

from agents import end_well_on_signals, wait
from mixed_cluster import KEYMASTERS, logs_on_failure, programs, step
from upgrade import KEYS, SECONDS, Production, succeed

LOWERED = "k1 changed beta from 0.2 to 0.15"


def authority(c, program, *words, directory="authority"):
    return c.using(program).run("authority", *words, "--authority", c.path(directory))


def newest_epoch(c, name):
    return max(int(epoch["epoch"]) for epoch in c.ask(name, "keys")["epochs"])


def rotate(c, name, *options):
    wait(lambda: c.ask(name, "keys").get("rotation_allowed_in_ms") == 0, SECONDS)
    former = newest_epoch(c, name)
    c.at(name, "keys", "rotate", *options)
    wait(lambda: all(newest_epoch(c, member) > former for member in c.running), SECONDS)


def admit_and_revoke(c, program, name):
    c.using(program).admit(name)
    c.begin(name, program)
    c.stop(name)
    c.end_lead(name)
    authority(c, program, "revoke", name, "--reason", "stolen", "--out", c.path(f"{name}.order"))
    c.at("k1", "apply", c.path(f"{name}.order"))


def form_new_cluster(c):
    step("a new cluster with an invitation, a root, a second term, a revocation and a changed protection")
    with open(c.path("views.toml"), "a", encoding="utf-8") as settings:
        settings.write('[bootstrap]\nepoch_interval_min = "1s"\n')
    for name in KEYMASTERS:
        c.using(c.new).admit(name, "--role", "keymaster", "--role", "voter")
        c.begin(name, c.new, ["--bootstrap", "--views", "--voters"] if name == "k1" else [])
    c.authorize("invite", "--uses", "2", "--introduce", c.address("k1"), "--out", c.path("invitation"))
    c.begin("m1", c.new)
    for name in c.running:
        c.publish(name)
    for key in KEYS:
        c.using(c.new).run("root", "keygen", "--key", c.path(key))
    c.at("k1", "authority", "root", "--threshold", "2", *[c.path(f"{key}.pub") for key in KEYS],
         "--authority", c.path("authority"))
    succeed(c, 2, "k2")
    admit_and_revoke(c, c.new, "thief1")
    for beta in ("0.2", "0.15"):
        rotate(c, "k1", "--beta", beta)
    wait(lambda: all(os.path.exists(c.path(f"{name}/parameters")) for name in c.running), SECONDS)


def remembered(c, name):
    """What the node must read from its own disk."""
    status = c.ask(name, "status")
    return status["id"], status["term"]["number"], newest_epoch(c, name)


def switch(c, name, program):
    """The node gets no seed, so it finds the others only in its stored member list."""
    step(f"{name} {'goes back' if program == c.old else 'is upgraded again'}")
    before = remembered(c, name)
    c.stop(name)  # this first waits for the handlers
    c.end_lead(name)
    if program == c.old:
        Path(c.path(f"{name}/pending")).unlink(missing_ok=True)
    c.begin(name, program, seeds=[])
    with c.traffic.paused():  # the node handles the events of its absence too
        pass
    assert remembered(c, name) == before, (before, remembered(c, name))
    set_aside = [file.name for file in Path(c.path(name)).iterdir() if file.suffix in (".damaged", ".later")]
    assert not set_aside and "damaged" not in c.log(name), (set_aside, c.log(name))
    c.check_state()
    c.check_job()


def check_authority(c):
    step("the old release reads the new authority's directory and its backup")
    members = json.loads(authority(c, c.new, "list", "--json"))["members"]
    old_members = json.loads(authority(c, c.old, "list", "--json"))["members"]
    assert old_members == members, (old_members, members)
    assert "thief1" in authority(c, c.old, "log")
    c.authorize("backup", "--out", c.path("backup"))
    c.using(c.old).run("authority", "restore", "--from", c.path("backup"), "--out", c.path("restored"))
    assert json.loads(authority(c, c.old, "list", "--json", directory="restored"))["members"] == members


def check_shut_out(c, name):
    c.using(c.old).start(name, join=["k1"])
    assert c.agents[name].wait(SECONDS) != 0, c.log(name)
    assert "revoked" in c.log(name), c.log(name)


def roll(c):
    form_new_cluster(c)
    check_authority(c)
    for name in list(c.running):
        switch(c, name, c.old)
    step("the old cluster keeps the revocation, and admits, revokes and rotates")
    check_shut_out(c, "thief1")
    admit_and_revoke(c, c.old, "thief2")
    rotate(c, "k2")
    for name in list(c.running):
        switch(c, name, c.new)
    for name in c.running:
        assert LOWERED in c.at(name, "keys", "list"), c.at(name, "keys", "list")
    log = c.authorize("log")
    assert all(name in log for name in ("thief1", "thief2")), log


def main():
    end_well_on_signals()
    c = Production(*programs(__doc__))
    with logs_on_failure(c):
        roll(c)
    print("ok: the cluster went back and forward again, and the job never ran twice")


if __name__ == "__main__":
    main()
