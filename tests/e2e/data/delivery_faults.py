#!/usr/bin/env python3
"""Kills, stops and reloads receivers at random, and fills their disks, under messages and events of all sizes.

    delivery_faults.py PATH_TO_QUORUMOR [--seed N] [--steps N]

Each acknowledged message and each sent event must be handled with its exact payload, or be reported as given up. No run
may start more than three times, or more than once under `repeat = false`. The seed fixes the faults and the sizes, but
not their timing. The disks are small tmpfs mounts; where mounts are not allowed, the other faults remain.
"""
import argparse
import collections
import hashlib
import itertools
import os
import random
import re
import signal
import subprocess
import threading
import time
from pathlib import Path

from agents import TOLERATE_STALLS, end_well_on_signals, wait
from data_cluster import PATIENCE, DataCluster
from full_disk import IN_NAMESPACE, enter_namespace

SENDERS, RECEIVERS = ("n1", "n2"), ("r1", "r2")
SIZES = (0, 1, 100, 512, 513, 5_000, 70_000, 1_000_000)
# `{on}` and `{edition}` change together, so that a reload replaces the first handler by an unrelated one.
HANDLERS = """
[[handler]]
on = {on}
shell = '''
name=$SERF_USER_EVENT$QUORUMOR_MESSAGE; echo $name >> $QUORUMOR_DIR.began; sum=$(sha256sum)  # edition {edition}
while [ -e $QUORUMOR_DIR.hold ]; do sleep 0.1; done; echo $name $sum >> $QUORUMOR_DIR.done'''
timeout = "1h"
[[handler]]
on = ["message", "user", "eclipsed"]
command = ["sh", "-c", "echo $SERF_USER_EVENT$QUORUMOR_MESSAGE >> $QUORUMOR_DIR.once; sleep 0.05"]
repeat = false
"""
TRIGGERS = ('["user", "message"]', '["message", "user"]')


class Receiver:
    def __init__(self, cluster, name):
        self.cluster, self.name, self.edition = cluster, name, 0
        self.directory = Path(cluster.path(name))
        self.has_disk = bool(os.environ.get(IN_NAMESPACE))
        self.directory.mkdir()
        if self.has_disk:
            subprocess.run(["mount", "-t", "tmpfs", "-o", "size=24m,mode=700", "none", self.directory], check=True)
        self.directory.chmod(0o700)
        cluster.node(name)
        self.configure()
        self.start()

    def beside(self, suffix):
        """These files are not on the receiver's disk."""
        return Path(f"{self.directory}.{suffix}")

    def lines(self, suffix):
        return self.beside(suffix).read_text().splitlines() if self.beside(suffix).exists() else []

    def configure(self):
        handlers = HANDLERS.format(on=TRIGGERS[self.edition % 2], edition=self.edition)
        self.beside("new").write_text(TOLERATE_STALLS + handlers)
        self.beside("new").rename(self.beside("toml"))

    def start(self):
        self.free_disk()  # an agent does not start on a full disk
        self.cluster.start(self.name, join=SENDERS, more=["--preset", "local", "--config", str(self.beside("toml"))])
        wait(lambda: (self.cluster.ask(self.name, "status") or {}).get("joined"), PATIENCE)

    def restart(self, number):
        self.cluster.agents[self.name].send_signal(number)
        self.cluster.agents[self.name].wait(PATIENCE)
        self.start()

    def kill(self):
        self.restart(signal.SIGKILL)

    def stop(self):
        self.restart(signal.SIGTERM)

    def reload(self):
        self.edition += 1
        self.configure()
        self.cluster.agents[self.name].send_signal(signal.SIGHUP)

    def fill_disk(self):
        if self.has_disk:
            subprocess.run(f"cat /dev/zero >> {self.directory}/filler", shell=True, stderr=subprocess.PIPE, check=False)

    def free_disk(self):
        (self.directory / "filler").unlink(missing_ok=True)

    def hold_handler(self):
        self.beside("hold").touch()

    def release_handler(self):
        self.beside("hold").unlink(missing_ok=True)

    def given_up(self, why):
        return set(re.findall(rf"for \w+:(\S+) from \S+: given up, because {why}", self.cluster.log(self.name)))

    def lacks(self, accepted):
        """The accepted items that one of the handlers has neither got nor given up."""
        done = {tuple(line.split()[:2]) for line in self.lines("done")}
        spent, once = self.given_up("3 attempts"), set(self.lines("once")) | self.given_up("it was interrupted")
        return sorted(name for name, digest in accepted.items()
                      if ((name, digest) not in done and name not in spent) or name not in once)

    def check_attempts(self):
        for suffix, limit in ("began", 3), ("once", 1):
            starts = collections.Counter(self.lines(suffix))
            too_often = {name: count for name, count in starts.items() if count > limit}
            assert not too_often, f"{self.name}.{suffix}: {too_often}"


def send(cluster, sender, seed, accepted, is_over):
    """Fills `accepted`, which maps each receiver to the names and hashes of the items that it has to handle."""
    rng = random.Random(f"{seed} {sender}")
    for number in itertools.count():
        if is_over.wait(rng.uniform(0.1, 0.4)):
            return
        name, payload = f"{sender}-{number}", rng.randbytes(rng.choice(SIZES))
        receivers = rng.choice([RECEIVERS, *[(one,) for one in RECEIVERS]])
        if receivers == RECEIVERS:
            sent = cluster.at(sender, "event", name, "--file", "-", "--ttl", "30m", given=payload)
            is_accepted = sent.returncode == 0
            if 0 < len(payload) <= 512 and not payload.endswith(b"\n"):
                payload += b"\n"
        else:
            target = f"/v1/send?member={receivers[0]}&name={name}&timeout_ms=1000"
            is_accepted = cluster.request(sender, "POST", target, payload)[0] == 200
        for receiver in receivers if is_accepted else ():
            accepted[receiver][name] = hashlib.sha256(payload).hexdigest()


def run(cluster, seed, steps):
    cluster.form(len(SENDERS))
    receivers = [Receiver(cluster, name) for name in RECEIVERS]
    accepted, is_over = {name: {} for name in RECEIVERS}, threading.Event()
    threads = [threading.Thread(target=send, args=(cluster, name, seed, accepted, is_over), daemon=True)
               for name in SENDERS]
    for thread in threads:
        thread.start()
    rng = random.Random(seed)
    faults = [Receiver.kill, Receiver.kill, Receiver.stop, Receiver.reload, Receiver.fill_disk, Receiver.free_disk,
              Receiver.hold_handler, Receiver.release_handler]
    for step in range(steps):
        if step % len(faults) == 0:
            rng.shuffle(faults)
        receiver, fault = rng.choice(receivers), faults[step % len(faults)]
        time.sleep(rng.uniform(0, 3))  # stored runs start 2 s after a join
        print(f"{step}: {fault.__name__} {receiver.name}", flush=True)
        fault(receiver)
    for receiver in receivers:
        receiver.free_disk()
        receiver.release_handler()
    wait(lambda: all(len(items) >= steps // 2 for items in accepted.values()), PATIENCE)
    is_over.set()
    for thread in threads:
        thread.join()
    for receiver in receivers:
        items = accepted[receiver.name]
        try:
            wait(lambda: not receiver.lacks(items), 2 * PATIENCE)
        except AssertionError:
            print(cluster.log(receiver.name))
            raise AssertionError(f"{receiver.name} has lost {receiver.lacks(items)}") from None
        receiver.check_attempts()
        print(f"ok    {receiver.name} has {len(items)} accepted items, and has given up {len(receiver.given_up(''))}")


def main():
    enter_namespace()
    parser = argparse.ArgumentParser()
    parser.add_argument("program")
    parser.add_argument("--seed", type=int, default=random.randrange(1_000_000))
    parser.add_argument("--steps", type=int, default=200)
    arguments = parser.parse_args()
    print("seed", arguments.seed)
    end_well_on_signals()
    cluster = DataCluster(os.path.abspath(arguments.program))
    try:
        run(cluster, arguments.seed, arguments.steps)
    finally:
        for name in RECEIVERS:
            subprocess.run(["umount", "--lazy", cluster.path(name)], capture_output=True, check=False)
        cluster.close()


if __name__ == "__main__":
    main()
