#!/usr/bin/env python3
"""Records the files that came with protocol 2: make_protocol2_fixtures.py RELEASE PROGRAM.

It writes tests/compat/RELEASE/stored_protocol2/, a cluster with agreed views that was killed as a whole:

  n1, n2, n3  keymasters    each has published the state key `home`; an event waits for its handler
  n4          member        admitted by `invitation`, which has five more uses

All credentials were renewed by `authority renew --all`. `expected.json` has the last view and the serials.
"""
import json
import pathlib
import sys

from release import CENTURY, CONFIG, HERE, PATIENCE, Cluster, wait

NAMES = ["n1", "n2", "n3", "n4"]
# It does not finish until the file NODEDIR.go exists.
HANDLER = """[[handler]]
on = "user:deploy"
timeout = "10m"
shell = '[ -e "$QUORUMOR_DIR.go" ] || exec sleep 100; cat >> "$QUORUMOR_DIR.got"'
"""


def form(c: Cluster) -> None:
    c.authority(label="compat")
    c.write("agent.toml", CONFIG + "views = true\n" + HANDLER)
    for name in NAMES[:3]:
        c.at(name, "node", "init")
        c.by("authority", "admit", "--name", name, "--role", "keymaster", "--dir", c.path(name))
        c.up(name, join=[] if name == "n1" else ["n1"], bootstrap=name == "n1")
    c.by("authority", "invite", "--uses", "6", "--expires", "87600h", "--introduce", c.address("n1"),
         "--out", c.path("invitation"), *CENTURY)
    c.invite("n4")
    c.agreed(NAMES)


def main(release: str, program: str) -> None:
    c = Cluster(program, release)
    form(c)
    c.by("authority", "renew", "--all", "--from", c.path("n1"), "--out", c.path("renewals"), *CENTURY)
    c.at("n1", "apply", c.path("renewals"))
    for name in NAMES[:3]:
        c.at(name, "state", "set", "home", f"of {name}")
    c.at("n1", "event", "deploy", "v1")
    wait(lambda: all(pathlib.Path(c.path(name), file).exists() for name in NAMES for file in ("pending", "renewals")),
         3 * PATIENCE)
    wait(lambda: all(c.has_stored_members(name, len(NAMES) - 1) for name in NAMES), 3 * PATIENCE)
    serials = {name: c.serial_at("n2", name) for name in NAMES}
    c.write("expected.json", json.dumps({"view": c.agreed(NAMES), "serials": serials}, indent=1) + "\n")
    c.save(HERE / release / "stored_protocol2")


if __name__ == "__main__":
    main(*sys.argv[1:])
