#!/usr/bin/env python3
"""Records the files that came with release 0.7: make_history_fixtures.py RELEASE PROGRAM.

It writes tests/compat/RELEASE/stored_history/, a cluster that was killed as a whole:

  n1, n2  keymasters   n2 has raised beta to 0.2 and lowered it to 0.15. n1 has rotated so often since then that only
                       the file `parameters` remembers it.
  n3      invited      the authority has learnt it from n1

The authority's `log` has a line of each kind. Renewals of spare members have moved the oldest lines to `log-archive`.
`authority.backup` has both files. `expected.json` has the number of lines, and the first and the last one.
"""
import json
import os
import sys
import tempfile

from release import CENTURY, HERE, PATIENCE, Cluster, wait

NAMES = ["n1", "n2", "n3"]
ANNOUNCEMENTS_KEPT = 16  # in a ring
SPARES = 100


def form(c: Cluster) -> None:
    c.authority(label="compat")
    for name in NAMES[:2]:
        c.at(name, "node", "init")
        c.by("authority", "admit", "--name", name, "--role", "keymaster", "--dir", c.path(name), *CENTURY)
        c.up(name, join=[] if name == "n1" else ["n1"], bootstrap=name == "n1")
    c.by("authority", "invite", "--uses", "6", "--expires", "87600h", "--introduce", c.address("n1"),
         "--out", c.path("invitation"), *CENTURY)
    c.invite("n3")
    c.formed(NAMES)


def change_protection(c: Cluster) -> None:
    for beta in ("0.2", "0.15"):
        c.rotate("n2", "--beta", beta)
    for _ in range(ANNOUNCEMENTS_KEPT + 2):
        c.rotate("n1")
    wait(lambda: all(c.has_stored_members(name, 2) and c.stored(name, "parameters") for name in NAMES), 3 * PATIENCE)


def fill_log(c: Cluster) -> None:
    c.by("authority", "learn", "--from", c.path("n1"))
    spares = [f"spare{number}" for number in range(SPARES)]
    with tempfile.TemporaryDirectory() as folder:
        for name in spares:
            c.run("node", "init", "--dir", f"{folder}/{name}")
            c.by("authority", "admit", "--name", name, "--dir", f"{folder}/{name}", *CENTURY)
        c.by("authority", "endorse", "--out", f"{folder}/standby")
        c.by("authority", "enable", "event-rate-200", "--out", f"{folder}/feature")
        c.by("authority", "force-leave", "spare0", "--generation", "1", "--out", f"{folder}/left")
        while not os.path.exists(c.path("authority/log-archive")):
            c.by("authority", "renew", *spares, "--out", f"{folder}/renewals", *CENTURY)
        c.by("authority", "revoke", "spare1", "--reason", "retired", "--out", f"{folder}/revoked")
    c.by("authority", "backup", "--out", c.path("authority.backup"))


def main(release: str, program: str) -> None:
    c = Cluster(program, release)
    form(c)
    change_protection(c)
    for name in NAMES:
        c.crash(name)
    fill_log(c)
    lines = json.loads(c.by("authority", "log", "--json"))["log"]
    c.write("expected.json", json.dumps({"lines": len(lines), "first": lines[0], "last": lines[-1]}, indent=1) + "\n")
    c.save(HERE / release / "stored_history")


if __name__ == "__main__":
    main(*sys.argv[1:])
