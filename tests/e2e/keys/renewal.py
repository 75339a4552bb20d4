#!/usr/bin/env python3
"""Credentials are renewed while a member is cut off, or forgotten by its own disk: nobody is excluded for it.

    renewal.py PATH_TO_QUORUMOR [--network auto|namespaces|proxy]

In network namespaces streams get through again before datagrams do, as through a firewall that is opened step by step.
"""
import argparse
import os
import shutil
import sys
import time
from pathlib import Path

import networks
from agents import Place, Watchdog, end_well_on_signals, wait

NAMES = [f"n{i}" for i in range(1, 6)]
OTHERS = NAMES[:-1]
WITHIN = 10.0  # seconds to be alive everywhere again, as without a renewal; on a starved machine three times as many


class World(Place):
    def __init__(self, program, network):
        super().__init__(program)
        self.network = network
        self.watchdog = Watchdog("local")
        if isinstance(network, networks.Proxy):
            network.pids = lambda: {n: p.pid for n, p in self.agents.items()}

    def address(self, name):
        return self.network.address(name)

    def bind_words(self, name):
        return self.network.bind_words(name)

    def start(self, name, join=(), bootstrap=False, more=(), preexec=None):
        self.network.add(name)
        return super().start(name, join, bootstrap, [*more, "--preset", "local"], self.network.enter(name))

    def renew(self, name):
        words = ["--role", "keymaster"] if name == "n1" else []
        self.run("authority", "admit", "--authority", self.path("authority"), "--renew", name, *words, "--out",
                 self.path(name) + ".bundle")
        self.run("apply", "--dir", self.path(name), self.path(name) + ".bundle")
        serial = self.ask(name, "status")["serial"]
        wait(lambda: all(self.serial_at(reader, name) == serial for reader in OTHERS), 20)
        return serial

    def is_in_time(self, took):
        return took <= WITHIN * (3 if self.watchdog.stalls else 1)

    def all_hold(self, name, state):
        return all(self.states(n).get(name, {}).get("state") == state for n in OTHERS)


def until_all_alive(world, seconds):
    """How long it took; more than that, if it did not come to it."""
    try:
        return wait(lambda: world.all_alive(NAMES), seconds)
    except AssertionError:
        return float("inf")


def renewed_while_cut_off(world, streams_first):
    world.network.cut(["n5"], OTHERS)
    wait(lambda: world.all_hold("n5", "dead"), 40)
    wait(lambda: all(world.states("n5")[n]["state"] != "alive" for n in OTHERS), 40)
    for name in OTHERS:
        world.renew(name)
    time.sleep(2)
    world.network.heal(NAMES)
    if streams_first:
        world.network.streams_only("n5", OTHERS)
        time.sleep(15)
        world.network.heal(NAMES)
    took = until_all_alive(world, 60)
    kind = "streams first" if streams_first else "at once"
    print(f"renewed while n5 was cut off, healed {kind}: all alive after {took:.1f} s", flush=True)
    return world.is_in_time(took)


def older_credential_restored(world):
    file = os.path.join(world.path("n5"), "credential")
    shutil.copy(file, file + ".old")
    serial = world.renew("n5")
    wait(lambda: world.all_alive(NAMES), 20)
    world.agents["n5"].kill()
    world.agents["n5"].wait()
    os.replace(file + ".old", file)
    world.start("n5", join=["n1"])
    took = until_all_alive(world, 60)
    print(f"n5 started with its older credential: alive after {took:.1f} s", flush=True)
    wait(lambda: world.ask("n5", "status")["serial"] == serial, 20)
    wait(lambda: Path(file).read_bytes() == Path(world.path("n5.bundle")).read_bytes(), 20)  # written in the background
    return world.is_in_time(took)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("--network", choices=["auto", "namespaces", "proxy"], default="auto")
    options = parser.parse_args()
    end_well_on_signals()
    try:
        network, why = networks.choose(options.network, True)
    except networks.Refused as refused:
        sys.exit(f"renewal: --network {options.network}: {refused}")
    print(f"network: {network.kind}{why}", flush=True)
    world = World(os.path.abspath(options.program), network)
    try:
        world.cluster(len(NAMES))
        good = renewed_while_cut_off(world, False)
        if hasattr(network, "streams_only"):
            good = renewed_while_cut_off(world, True) and good
        good = older_credential_restored(world) and good
    finally:
        world.close()
        network.close()
    sys.exit(0 if good else "renewal: a member was excluded, or took too long to come back")


if __name__ == "__main__":
    main()
