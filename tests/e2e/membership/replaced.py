#!/usr/bin/env python3
"""Real agents: machines crash for good and are replaced by new ones with identities of their own, again and again.

    replaced.py PATH_TO_QUORUMOR [ROUNDS]

Clusters of three and of five, preset local, at the same time. After each crash every survivor must hold the member for
dead within 15 s, whether it was there from the beginning or has replaced another. At the end nobody waits for a ghost:
no survivor has dead ones among its counts but the last, and a rotation is held by all that are alive.
"""
import json
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from agents import Place, end_well_on_signals, wait

LOCAL = ["--preset", "local"]
LIMIT = 15


def dead_at_all(place, names, gone):
    return all(place.states(n).get(gone, {}).get("state") == "dead" for n in names)


def replace(place, names, gone, fresh, late):
    place.agents[gone].kill()
    place.agents[gone].wait()
    names.remove(gone)
    begun = time.monotonic()
    try:
        wait(lambda: dead_at_all(place, names, gone), LIMIT)
    except AssertionError:
        seen = {n: place.states(n).get(gone, {}).get("state") for n in names}
        late.append(f"{len(names) + 1} agents: {gone} is {seen} after {LIMIT} s")
    took = time.monotonic() - begun
    place.node(fresh, roles=["keymaster"])
    place.start(fresh, join=[names[0]], more=LOCAL)
    names.append(fresh)
    wait(lambda: place.all_alive_of(names), 15)
    return took


def form(place, size):
    place.authority()
    names = [f"n{i}" for i in range(1, size + 1)]
    for name in names:
        place.node(name, roles=["keymaster"])
    with open(place.path("first.toml"), "w", encoding="ascii") as out:
        out.write("preset = 'local'\n[bootstrap]\nepoch_interval_min = '1s'\n")
    place.start(names[0], bootstrap=True, more=["--config", place.path("first.toml")])
    wait(lambda: place.ask(names[0], "status"), 10)
    for name in names[1:]:
        place.start(name, join=[names[0]], more=LOCAL)
    wait(lambda: place.all_alive(names), 20)
    return names


def run(program, size, rounds):
    place = Place(program)
    late = []
    names = form(place, size)
    # Sometimes the newest goes, sometimes the one that was there longest but for the first: newcomers must see it too.
    took = [replace(place, names, names[-1] if i % 3 else names[1], f"r{i}", late) for i in range(rounds)]
    for n in names:
        # One gives way for each that joins: never are more ranked than n.
        wait(lambda: place.ask(n, "status")["counts"]["dead"] <= 1, LIMIT)
        status = place.ask(n, "status")
        if not status["observers"]["quorum"]:
            late.append(f"{size} agents: no quorum at {n}: {status['observers']}")
    rotated = json.loads(place.run("keys", "rotate", "--dir", place.path(names[0]), "--json", "--keep", "--timeout",
                                   "60s"))
    if rotated["alive"] != size:
        late.append(f"{size} agents: the rotation counts {rotated}")
    place.close()
    return f"{size} agents, {rounds} replaced: slowest dead everywhere after {max(took):.1f} s", late


def main():
    end_well_on_signals()
    program = os.path.abspath(sys.argv[1])
    rounds = int(sys.argv[2]) if len(sys.argv) > 2 else 15
    with ThreadPoolExecutor(2) as pool:
        done = list(pool.map(lambda size: run(program, size, rounds), [3, 5]))
    problems = []
    for line, late in done:
        print(line)
        problems += late
    print("\n".join(problems))
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
