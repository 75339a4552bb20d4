#!/usr/bin/env python3
"""Records clusters without `protocol-3`: make_levels_fixtures.py RELEASE PROGRAM. No release after 0.7 can make them.

It writes four clusters to tests/compat/RELEASE/. Each has the keymasters n1 and n2 and the member n3, has sent an
event and rotated once, and was killed as a whole.

  stored_level1/     bootstrapped with `--protocol 1`
  stored_level2/     bootstrapped with `--protocol 2`
  stored_switched/   bootstrapped with `--protocol 1`, and then given the order for `protocol-2`
  stored_convicted/  bootstrapped with `--protocol 2`. n2 admitted n4, was restored from a backup, and gave the same id
                     to n5. So n1, n3 and n4 hold a proof that evicts n2. The directory of n5 is not kept.
"""
import shutil
import sys

from release import CENTURY, HERE, PATIENCE, Cluster, wait

NAMES = ["n1", "n2", "n3"]


def form(c: Cluster, level: int) -> None:
    c.authority(label="compat")
    for name in NAMES:
        c.at(name, "node", "init")
        role = [] if name == "n3" else ["--role", "keymaster"]
        c.by("authority", "admit", "--name", name, "--dir", c.path(name), *role, *CENTURY)
    c.up("n1", bootstrap=True, more=["--protocol", str(level)])
    for name in NAMES[1:]:
        c.up(name, join=["n1"])
    c.formed(NAMES)
    c.at("n1", "event", "deploy", "v1")
    c.rotate("n1")
    wait(lambda: all(c.epochs(name) == [2] and c.has_stored_members(name, 2) for name in NAMES), 3 * PATIENCE)


def switch(c: Cluster) -> None:
    c.by("authority", "enable", "protocol-2", "--out", c.path("order"))
    c.at("n1", "apply", c.path("order"))
    wait(lambda: all("protocol-2" in str(c.stored(name, "verdicts")) for name in NAMES), PATIENCE)


def convict(c: Cluster) -> None:
    c.by("authority", "invite", "--uses", "6", "--expires", "87600h", "--keymaster", "n2",
         "--introduce", c.address("n2"), "--out", c.path("invitation"), *CENTURY)
    c.crash("n3")  # it must not know n4 when the restored keymaster syncs with it
    shutil.copytree(c.path("n2"), c.path("backup"), ignore=shutil.ignore_patterns("*.sock"))
    c.invite("n4")
    wait(lambda: all(c.has_stored_members(name, 3) for name in ("n1", "n4")), 3 * PATIENCE)
    for name in ("n1", "n2", "n4"):
        c.crash(name)
    shutil.rmtree(c.path("n2"))
    shutil.move(c.path("backup"), c.path("n2"))
    for name in ("n2", "n3"):
        c.up(name)
    c.formed(["n2", "n3"])
    c.invite("n5")
    for name in ("n1", "n4"):
        c.up(name)
    holders = ["n1", "n3", "n4"]
    wait(lambda: all("proof" in str(c.stored(name, "verdicts")) for name in holders), 3 * PATIENCE)
    assert all(c.states(name)["n2"]["state"] == "evicted" for name in holders)
    c.crash("n5")
    shutil.rmtree(c.path("n5"))


def main(release: str, program: str) -> None:
    for folder, level, change in (("level1", 1, None), ("level2", 2, None), ("switched", 1, switch),
                                  ("convicted", 2, convict)):
        c = Cluster(program, release)
        form(c, level)
        if change:
            change(c)
        c.save(HERE / release / f"stored_{folder}")
        c.close()


if __name__ == "__main__":
    main(*sys.argv[1:])
