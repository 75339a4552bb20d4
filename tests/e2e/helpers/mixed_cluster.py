"""Agents of the last release and of this source in one cluster, for the upgrade tests."""
import contextlib
import os
import sys

from agents import Watchdog, wait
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
