#!/usr/bin/env python3
"""A rolling upgrade from release 0.3 with views, state and an open invitation in use, then named voters.

    upgrade_views.py OLD_QUORUMOR NEW_QUORUMOR

scripts/upgrade-test builds both programs and runs this."""
import contextlib
import os
import sys

from agents import Watchdog, end_well_on_signals, wait
from view_cluster import ViewCluster

KEYMASTERS = ["k1", "k2", "k3"]


class Mixed(ViewCluster):
    def __init__(self, old, new):
        super().__init__(old, preset="lan")
        self.old, self.new = old, new
        self.running = {}  # the program, by name

    def using(self, program):
        self.program = program
        return self

    def at(self, name, *words):
        self.using(self.running.get(name, self.program))
        return super().at(name, *words)

    def authorize(self, *words):
        return self.using(self.new).run("authority", *words, "--authority", self.path("authority"))

    def begin(self, name, program, more=(), seeds=None):
        """Names that begin with m join by the invitation."""
        if seeds is None:
            seeds = [other for other in KEYMASTERS if other != name and other in self.running]
        invited = ["--invitation", self.path("invitation"), "--name", name] if name.startswith("m") else []
        self.using(program).launch(name, seeds, [*invited, *more])
        self.running[name] = program
        self.agree(list(self.running))

    def stop(self, name):
        self.agents[name].terminate()
        assert self.agents[name].wait(30) == 0, self.log(name)
        del self.running[name]
        self.agree(list(self.running))

    def publish(self, name):
        self.at(name, "state", "set", "home", f"of {name}")

    def check_state(self):
        for reader in self.running:
            for name in self.running:
                wait(lambda: self.using(self.running[reader]).call(
                    "state", "get", name, "home", "--dir", self.path(reader)).stdout == f"of {name}", 30,
                    f"{reader} to have the state of {name}")


def step(text):
    print(text, flush=True)


def form_old_cluster(c, flags=()):
    step("three keymasters and two invited members of the old release")
    for name in KEYMASTERS:
        c.admit(name, "--role", "keymaster", "--role", "voter")
        c.begin(name, c.old, ["--bootstrap", "--views", *flags] if name == "k1" else [])
    c.run("authority", "invite", "--authority", c.path("authority"), "--uses", "12", "--introduce", c.address("k1"),
          "--introduce", c.address("k2"), "--out", c.path("invitation"))
    for name in ("m1", "m2"):
        c.begin(name, c.old)
    for name in c.running:
        c.publish(name)
    c.check_state()


def upgrade(c, name):
    step(f"upgrading {name}")
    c.stop(name)
    c.begin(name, c.new)
    c.check_state()


def use_mixed_cluster(c):
    step("a node of each release joins by the open invitation")
    for name, program in (("m3", c.old), ("m4", c.new)):
        c.begin(name, program)
        c.publish(name)
    c.check_state()
    step("a crash of an upgraded member")
    c.kill("m4")
    del c.running["m4"]
    c.agree(list(c.running), seconds=60)
    for name, program in c.running.items():
        counters = c.ask(name, "status")["counters"]
        assert counters["dropped"]["malformed"] == "0", (name, program, counters)


def name_voters(c):
    step("named voters are refused while a member is too old")
    c.authorize("start-views", "--voters", "--from", c.path("k1"), "--out", c.path("order"))
    refused = c.call("start-views", c.path("order"), "--dir", c.path("k1"))
    assert refused.returncode == 1 and "too old" in refused.stderr and "m3" in refused.stderr, refused
    upgrade(c, "m3")
    step("named voters")
    c.at("k1", "start-views", c.path("order"))
    view = c.agree(list(c.running), era=2)
    assert [voter["name"] for voter in view["named_voters"]] == KEYMASTERS, view
    c.begin("m5", c.new)
    c.publish("m5")
    c.check_state()
    c.stop("m3")
    c.using(c.old).start("m3", join=["k1"])
    assert c.agents["m3"].wait(30) != 0, "the old release has started with protocol-3"


def check_new_cluster(old, new, flags):
    step(f"a new cluster, started with --bootstrap {' '.join(flags)}")
    c = Mixed(old, new)
    for name in KEYMASTERS[:2]:
        c.admit(name, "--role", "keymaster")
    c.begin("k1", new, ["--bootstrap", "--views", *flags])
    if flags:
        c.begin("k2", old)
    else:
        c.using(old).launch("k2", ["k1"])
        wait(lambda: "no protocol version in common" in c.log("k2"), 30)
    c.close()


def programs(usage):
    if len(sys.argv) != 3:
        sys.exit(usage)
    return [os.path.abspath(path) for path in sys.argv[1:]]


@contextlib.contextmanager
def logs_on_failure(c):
    watchdog = Watchdog()
    try:
        yield
    except Exception:
        for name in c.agents:
            print(f"--- the end of {name}'s log", *c.log(name).splitlines()[-8:], sep="\n", file=sys.stderr)
        print(watchdog.verdict(), file=sys.stderr)
        raise


def main():
    old, new = programs(__doc__)
    end_well_on_signals()
    for flags in ([], ["--protocol", "2"]):
        check_new_cluster(old, new, flags)
    c = Mixed(old, new)
    with logs_on_failure(c):
        form_old_cluster(c)
        for name in ("k1", "m1"):
            upgrade(c, name)
        use_mixed_cluster(c)
        for name in ("k2", "m2", "k3"):
            upgrade(c, name)
        assert c.agree(list(c.running))["era"] == 1
        name_voters(c)
    print(f"ok: {len(c.digests)} views, each with one content")


if __name__ == "__main__":
    main()
