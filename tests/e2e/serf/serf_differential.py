#!/usr/bin/env python3
"""Runs one script of joins, pauses, crashes, leaves, tag changes and restarts against Serf and against quorumor, with
the same handlers, and compares what the handlers saw for each member name.

    serf_differential.py PATH_TO_QUORUMOR

Both clusters run at the same time, on loopback, with their `lan` timing. Exit code 77: Serf is not installed.
"""
import base64
import os
import shutil
import signal
import subprocess
import sys
import time

from agents import Place, Watchdog, die_with_parent, end_well_on_signals, free_port, wait

SKIPPED = 77
# Two handlers, as for a load balancer. The first is slower, so the second would overtake it if it could.
HANDLERS = {"member-join": "sleep 0.3; ./record.sh",
            "member-update,member-failed,member-leave,member-reap": "./record.sh"}
RECORD = '#!/bin/sh\nsed "s/^/$SERF_EVENT\t/" >> "$SERF_SELF_NAME.seen"\n'
OBSERVERS = ("lb", "late")


class Cluster:
    """What the script needs of both systems."""

    def __init__(self, program):
        self.place = Place(program)
        self.addresses = {}
        with open(self.place.path("record.sh"), "w", encoding="ascii") as out:
            out.write(RECORD)
        os.chmod(self.place.path("record.sh"), 0o755)

    def start(self, name, host):
        address = self.addresses.setdefault((name, host), f"{host}:{free_port(host)}")
        seed = None if name == "lb" else next(iter(self.addresses.values()))
        words = self.agent_words(name, address, seed, HANDLERS if name in OBSERVERS else {})
        with open(self.place.path(name + ".log"), "ab") as log:
            self.place.agents[name] = subprocess.Popen(words, cwd=self.place.root, stdin=subprocess.DEVNULL, stdout=log,
                                                       stderr=log, preexec_fn=die_with_parent)

    def signal(self, name, number):
        self.place.agents[name].send_signal(number)

    def crash(self, name):
        self.place.agents[name].kill()
        self.place.agents[name].wait()

    def leave(self, name):
        self.signal(name, signal.SIGINT)
        self.place.agents[name].wait(60)

    def seen(self, observer):
        """For each name, the list of (event, address, role, tags)."""
        out = {}
        path = self.place.path(observer + ".seen")
        if os.path.exists(path):
            with open(path, encoding="utf-8") as file:
                for line in file.read().split("\n")[:-1]:
                    event, name, address, role, tags = line.split("\t")
                    out.setdefault(name, []).append((event, address, role, sorted(tags.split(","))))
        return out


class Serf(Cluster):
    def __init__(self, program):
        super().__init__(program)
        self.rpc = {}

    def agent_words(self, name, address, seed, handlers):
        self.rpc[name] = f"-rpc-addr=127.0.0.1:{free_port()}"
        words = [self.place.program, "agent", f"-node={name}", f"-bind={address}", self.rpc[name], "-tag=role=web"]
        return words + [f"-join={seed}"] * bool(seed) + [f"-event-handler={on}={run}" for on, run in handlers.items()]

    def tags(self, name, change, tag):
        self.place.run("tags", self.rpc[name], f"-{change}", tag)

    def prepare_disk(self, name):
        """Without -snapshot, Serf stores nothing."""

    def swap_disk(self, name):
        pass

    def remove(self, name):
        self.place.run("force-leave", self.rpc["lb"], name)
        wait(lambda: self.seen("lb")[name][-1][0] == "member-leave", 60)
        self.place.run("force-leave", self.rpc["lb"], "-prune", name)


class Quorumor(Cluster):
    def __init__(self, program):
        super().__init__(program)
        with open(os.open(self.place.path("secret"), os.O_WRONLY | os.O_CREAT, 0o600), "wb") as out:
            out.write(base64.b64encode(os.urandom(32)))

    def agent_words(self, name, address, seed, handlers):
        directory = self.place.path(name)
        if not os.path.exists(directory):
            self.prepare_disk(name)
            self.swap_disk(name)
        with open(directory + ".toml", "w", encoding="ascii") as out:
            out.write("early_failure = false\n")  # Serf does not notice a quick restart
            out.write("tags.role = 'web'\n")
            out.writelines(f"[[handler]]\non = {on.split(',')}\nshell = '{run}'\n" for on, run in handlers.items())
        words = [self.place.program, "agent", "--dir", directory, "--bind", address, "--config", directory + ".toml"]
        return words + (["--join", seed] if seed else ["--bootstrap"])

    def tags(self, name, change, tag):
        self.place.run("tags", "--dir", self.place.path(name), f"--{change}", tag)

    def prepare_disk(self, name):
        """Makes a new identity. On a busy machine, hashing the secret takes longer than detecting a failure."""
        self.place.run("node", "init", "--dir", self.place.path("spare"), "--name", name, "--shared-secret-file",
                       self.place.path("secret"))

    def swap_disk(self, name):
        shutil.rmtree(self.place.path(name), ignore_errors=True)
        os.rename(self.place.path("spare"), self.place.path(name))

    def remove(self, name):
        wait(lambda: self.place.call("forget", name, "--dir", self.place.path("lb")).returncode == 0, 60)


def run_script(clusters):
    def do(verb, *arguments):
        for cluster in clusters:
            getattr(cluster, verb)(*arguments)

    def until(event, *names, observer="lb", times=1):
        """Waits for the event that a step must cause. The comparison at the end finds any other event."""
        def has_come(cluster, name):
            events = without_known_differences(name, cluster.seen(observer).get(name, []))
            return [seen[0] for seen in events].count("member-" + event) >= times
        wait(lambda: all(has_come(cluster, name) for cluster in clusters for name in names), 90)

    names = ("lb", "tagged", "stalls", "sleeps", "restarts", "diskless", "crashes", "leaves")
    host = {name: f"127.0.0.{i}" for i, name in enumerate(names + ("moved", "late"), 1)}
    do("start", "lb", host["lb"])
    until("join", "lb")
    for name in names[1:]:
        do("start", name, host[name])
    until("join", *names)

    do("tags", "tagged", "set", "rack=7")
    until("update", "tagged")
    do("tags", "tagged", "set", "rack=7")  # no change
    do("tags", "lb", "set", "role=lb")
    until("update", "lb")
    do("tags", "tagged", "delete", "rack")
    until("update", "tagged", times=2)

    do("signal", "stalls", signal.SIGSTOP)
    time.sleep(3)  # long enough for a suspicion, too short for a failure
    do("signal", "stalls", signal.SIGCONT)
    for cluster in clusters:  # these two are back before anybody misses them
        cluster.prepare_disk("diskless")
        cluster.crash("restarts")
        cluster.start("restarts", host["restarts"])
        cluster.crash("diskless")
        cluster.swap_disk("diskless")
        cluster.start("diskless", host["diskless"])

    do("leave", "leaves")
    until("leave", "leaves")
    do("start", "leaves", host["moved"])
    until("join", "leaves", times=2)

    do("signal", "sleeps", signal.SIGSTOP)
    do("crash", "crashes")
    until("failed", "sleeps", "crashes")
    do("signal", "sleeps", signal.SIGCONT)
    do("start", "crashes", host["crashes"])
    until("join", "sleeps", "crashes", times=2)

    do("crash", "crashes")
    until("failed", "crashes", times=2)
    do("start", "late", host["late"])  # must not hear of the failed member
    until("join", "late")
    until("join", "late", *(name for name in names if name != "crashes"), observer="late")
    do("remove", "crashes")
    until("reap", "crashes")
    time.sleep(4)  # Serf holds events back for up to 3 s


def without_known_differences(name, events):
    """Removes from Serf's events for one name those that docs/reference/serf-rpc.md lists as different."""
    kept = []
    for before, now in zip([("",)] + events, events):
        if (before[0], now[0]) == ("member-failed", "member-leave"):
            # Serf reported one departure twice. Keep the event that says what the script did to the member.
            kept[-1] = now if name == "leaves" else before
        elif now[0] != "member-update" or now[1:] != before[1:]:
            kept.append(now)
    return kept


def main():
    serf = shutil.which("serf")
    if not serf:
        print("skip  Serf is not installed: scripts/prepare --with-serf")
        return SKIPPED
    watchdog = Watchdog()
    clusters = theirs, ours = Serf(serf), Quorumor(os.path.abspath(sys.argv[1]))
    try:
        run_script(clusters)
    finally:
        for observer in OBSERVERS:
            for name in sorted(theirs.seen(observer).keys() | ours.seen(observer).keys()):
                for cluster in clusters:
                    events = " ".join(seen[0].removeprefix("member-") for seen in cluster.seen(observer).get(name, []))
                    print(f"{observer:5} saw {name:9} in {type(cluster).__name__:9} {events}")
        print(watchdog.verdict())
    for observer in OBSERVERS:
        expected = {name: without_known_differences(name, events) for name, events in theirs.seen(observer).items()}
        got = ours.seen(observer)
        for name in expected.keys() | got.keys():
            assert got.get(name) == expected.get(name), (observer, name, expected.get(name), got.get(name))
    print("ok    handlers saw the same events, addresses and tags for each name")
    return 0


if __name__ == "__main__":
    end_well_on_signals()
    sys.exit(main())
