#!/usr/bin/env python3
"""Real agents send data of all sizes while a seed draws restarts, crashes, pauses, absences and rotations.

    random_faults.py QUORUMOR [--seed N] [--steps N]

Without --seed it draws one and prints it. In the end all members are alive and use one key, every handler has run
for every event, and all hold the same state. Only a crash may repeat an event."""
import argparse
import collections
import hashlib
import os
import random
import signal
import time

from agents import Place, end_well_on_signals, wait

MEMBERS = 5
EVENT_SIZES = [1, 512, 513, 20_000, 1 << 20]
VALUE_SIZES = [1, 600, 8_000]
CONFIG = """[bootstrap]
epoch_interval_min = "1s"
[[handler]]
on = "user"
shell = '''echo "$SERF_USER_EVENT $(head -c "$QUORUMOR_PAYLOAD_SIZE" | sha256sum | cut -c 1-64)" \\
  >> "{root}/$SERF_SELF_NAME.seen"'''
"""


class Cluster(Place):
    def __init__(self, program, seed):
        super().__init__(program, prefix="quorumor-faults-")
        self.random = random.Random(seed)
        self.events = []  # each as the line that the handler writes
        self.values = {}  # by (member, key); None if deleted
        self.crashed = set()
        with open(self.path("agent.toml"), "w") as file:
            file.write(CONFIG.format(root=self.root))
        self.flags = ["--config", self.path("agent.toml")]
        self.names, _ = self.cluster(MEMBERS, self.flags, roles=["ops"])

    def at(self, name, *words):
        return self.run(*words, "--dir", self.path(name))

    def others(self, name):
        return [other for other in self.names if other != name]

    def seen(self, name):
        if not os.path.exists(self.path(name + ".seen")):
            return collections.Counter()
        with open(self.path(name + ".seen")) as file:
            return collections.Counter(file.read().splitlines())

    def value(self, reader, member, key):
        done = self.call("state", "get", member, key, "--dir", self.path(reader))
        return done.stdout if done.returncode == 0 else None

    def file_of(self, sizes):
        text = self.random.randbytes(max(sizes)).hex()[:self.random.choice(sizes)]
        with open(self.path("data"), "w") as file:
            file.write(text)
        return text

    def publish(self, name):
        """Sends one event, and sets or deletes one key."""
        event = f"e{len(self.events)}"
        digest = hashlib.sha256(self.file_of(EVENT_SIZES).encode()).hexdigest()
        self.at(name, "event", event, "--file", self.path("data"), "--ttl", "30m", "--no-wait")
        self.events.append(f"{event} {digest}")
        key = self.random.choice(["a", "b"])
        if self.values.get((name, key)) and self.random.random() < 0.5:
            self.at(name, "state", "delete", key)
            self.values[name, key] = None
        else:
            self.values[name, key] = self.file_of(VALUE_SIZES)
            self.at(name, "state", "set", key, "--file", self.path("data"))

    def stop(self, name):
        self.agents[name].terminate()
        assert self.agents[name].wait(60) == 0, self.log(name)

    def bring_back(self, name):
        self.start(name, join=self.others(name), more=self.flags)
        wait(lambda: self.all_alive_of(self.names), 60, f"all to see {name} again")


def restart(c, name):
    c.publish(name)
    c.stop(name)
    c.bring_back(name)


def absence(c, name):
    c.stop(name)
    c.publish(c.random.choice(c.others(name)))
    c.bring_back(name)


def crash(c, name):
    # An event that only its crashed sender held is lost, as the manual says.
    wait(lambda: all(c.seen(c.others(name)[0])[event] for event in c.events), 60, "the events before the crash")
    c.agents[name].kill()
    c.agents[name].wait()
    c.crashed.add(name)
    c.publish(c.random.choice(c.others(name)))
    c.bring_back(name)


def pause(c, name):
    c.agents[name].send_signal(signal.SIGSTOP)
    c.publish(c.random.choice(c.others(name)))
    time.sleep(c.random.uniform(0.5, 2))
    c.agents[name].send_signal(signal.SIGCONT)


def rotation(c, name):
    c.publish(name)

    def has_rotated():
        done = c.call("keys", "rotate", "--dir", c.path("n1"))
        assert done.returncode == 0 or "minimum interval" in done.stderr, done.stderr
        return done.returncode == 0

    wait(has_rotated, 60)


def check(c):
    wait(lambda: c.all_alive_of(c.names), 60)
    wait(lambda: len({c.ask(name, "status")["epoch"] for name in c.names}) == 1, 60, "one key")
    for name in c.names:
        for event in c.events:
            wait(lambda: c.seen(name)[event], 60, f"{event} at {name}")
        for (member, key), value in c.values.items():
            wait(lambda: c.value(name, member, key) == value, 60, f"key {key} of {member} at {name}")
    for name in c.names:
        assert c.agents[name].poll() is None, c.log(name)
        assert set(c.seen(name)) == set(c.events), (name, c.seen(name))
        assert name in c.crashed or set(c.seen(name).values()) == {1}, (name, c.seen(name))


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("program")
    parser.add_argument("--seed", type=int, default=random.randrange(10**9))
    parser.add_argument("--steps", type=int, default=15)
    options = parser.parse_args()
    end_well_on_signals()
    print(f"--seed {options.seed} --steps {options.steps}", flush=True)
    c = Cluster(os.path.abspath(options.program), options.seed)
    for _ in range(options.steps):
        fault, name = c.random.choice([restart, restart, absence, crash, pause, rotation]), c.random.choice(c.names)
        print(fault.__name__, name, flush=True)
        fault(c, name)
    check(c)
    print(f"{len(c.events)} events and {len(c.values)} keys are at all {MEMBERS} members")


if __name__ == "__main__":
    main()
