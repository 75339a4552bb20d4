#!/usr/bin/env python3
"""Measures what a start of many real agents at one moment costs each of them. It is a benchmark, and checks no limit.

    mass_start.py PATH_TO_QUORUMOR [AGENTS] [--counters]

It prints the mean CPU time of an agent until all see all, and until no rumor is queued. The floor is the time of an
agent's signature checks alone: their number, times the time of one check by libsodium, measured during the start.
Each time is counted from the start of the first joining agent, and from that of the last. The two differ, because
the first agents take CPU time from this script. Then it kills one agent, and times its failure.
"""
import collections
import ctypes
import ctypes.util
import os
import re
import signal
import statistics
import sys
import time
from datetime import datetime

from agents import Place, cpu_seconds, end_well_on_signals, wait

HOLD = ["sh", "-c", 'kill -STOP $$; exec "$@"', "sh"]  # the command after these words starts at SIGCONT
LIMIT = 120  # seconds
KILL_AFTER = 10


class SignatureTimer:
    """Times Ed25519 checks in this thread's CPU time."""

    def __init__(self):
        self.sodium = ctypes.CDLL(ctypes.util.find_library("sodium"))
        assert self.sodium.sodium_init() >= 0
        self.key, secret, self.signature = (ctypes.create_string_buffer(size) for size in (32, 64, 64))
        self.message, self.size = bytes(200), ctypes.c_ulonglong(200)
        self.sodium.crypto_sign_keypair(self.key, secret)
        self.sodium.crypto_sign_detached(self.signature, None, self.message, self.size, secret)
        self.samples = []

    def sample(self, checks=20):
        begun = time.thread_time()
        for _ in range(checks):
            assert self.sodium.crypto_sign_verify_detached(self.signature, self.message, self.size, self.key) == 0
        self.samples.append((time.thread_time() - begun) / checks)


def until_each(place, names, holds, timer):
    """False after LIMIT. Asks one agent at a time, and seldom: the answers cost the CPU time that is measured."""
    end = time.monotonic() + LIMIT
    for name in names:
        while not ((status := place.ask(name, "status")) and holds(status)):
            if time.monotonic() > end:
                return False
            timer.sample()
            time.sleep(0.1)
    return True


def add_counters(sums, counters, prefix=""):
    for key, value in counters.items():
        if isinstance(value, dict):
            add_counters(sums, value, f"{key}.")
        else:
            sums[prefix + key] += int(value)


def report(place, names, title, timer):
    cpu = statistics.mean(cpu_seconds(place.agents[name].pid) for name in names)
    sums = collections.Counter()
    for name in names:
        wait(lambda name=name: (status := place.ask(name, "status"))
             and not add_counters(sums, {**status["counters"], "driver": status["driver"]}), 60)
    timer.sample()
    checks, check = sums["signature_checks"] / len(names), statistics.median(timer.samples)
    suspicions = sum(place.log(name).count(" is suspect") for name in names)
    print(f"{title}: {cpu * 1e3:.0f} ms of CPU each; floor {checks * check * 1e3:.0f} ms ({checks:.0f} signature "
          f"checks of {check * 1e6:.0f} us); ratio {cpu / (checks * check):.1f}; {suspicions} suspicions from "
          f"{sums['accusations_signed']} accusations", flush=True)
    if "--counters" in sys.argv:
        print("  each:", ", ".join(f"{key} {value / len(names):.1f}" for key, value in sums.items() if value))


def report_kill(place, names, begun):
    *readers, victim = names
    after, killed = time.monotonic() - begun, time.time()
    place.agents[victim].kill()
    time.sleep(2)  # reading the logs would slow the agents down
    pattern = re.compile(rf"^(\S+)Z .* {victim} has failed", re.MULTILINE)
    wait(lambda: all(pattern.search(place.log(name)) for name in readers), LIMIT)
    last = datetime.fromisoformat(max(pattern.search(place.log(name))[1] for name in readers) + "+00:00")
    print(f"a process that is killed after {after:.1f} s has failed everywhere {last.timestamp() - killed:.2f} s later")


def main():
    end_well_on_signals()
    words = [word for word in sys.argv[1:] if word != "--counters"]
    names = [f"n{i}" for i in range(1, (int(words[1]) if len(words) > 1 else 100) + 1)]
    place, timer = Place(os.path.abspath(words[0])), SignatureTimer()
    place.authority()
    for name in names:
        place.node(name, roles=["keymaster"] if name == "n1" else [])
    place.start("n1", bootstrap=True)
    wait(lambda: place.ask("n1", "status"), 10)
    place.agent_words = lambda *given: [*HOLD, *Place.agent_words(place, *given)]
    for name in names[1:]:
        os.waitid(os.P_PID, place.start(name, join=["n1"]).pid, os.WSTOPPED)
    begun = time.monotonic()
    for name in names[1:]:
        place.agents[name].send_signal(signal.SIGCONT)
    last_begun = time.monotonic()
    for goal, holds in (("all see all", lambda status: status["counts"]["alive"] == len(names)),
                        ("no rumor is queued", lambda status: status["queued_rumors"] == 0)):
        is_reached = until_each(place, names, holds, timer)
        now = time.monotonic()
        times = f"{now - begun:.1f} s after the first start, {now - last_begun:.1f} s after the last"
        report(place, names, f"{goal if is_reached else 'GAVE UP'} {times}", timer)
        if not is_reached:
            sys.exit(1)
    time.sleep(max(0.0, begun + KILL_AFTER - time.monotonic()))
    report_kill(place, names, begun)
    for agent in place.agents.values():  # at once, or the others would work on each end
        agent.kill()
    place.close()


if __name__ == "__main__":
    main()
