#!/usr/bin/env python3
"""Half of a cluster of real agents is killed at once (kill -9) and started again: everybody is alive everywhere soon.

    mass_restart.py PATH_TO_QUORUMOR [AGENTS] [SECONDS]

The seed and only keymaster is among the killed, and they start without --join: they find the others by what they have on
disk. SECONDS (10) is the limit, from the last start on.
"""
import os
import sys
import time

from agents import Place, Watchdog, cpu_seconds, end_well_on_signals, resident_kib, wait


def generations(place, names):
    return {name: (place.ask(name, "status") or {}).get("generation") for name in names}


def all_know(place, names, own):
    """Each holds the present process of each for alive."""
    for reader in names:
        held = place.states(reader)
        if any(held.get(n, {}).get("state") != "alive" or held[n]["generation"] != own[n] for n in names):
            return False
    return True


def main():
    end_well_on_signals()
    count = int(sys.argv[2]) if len(sys.argv) > 2 else 100
    limit = float(sys.argv[3]) if len(sys.argv) > 3 else 10
    place = Place(os.path.abspath(sys.argv[1]))
    watchdog = Watchdog()
    names, took = place.cluster(count)
    cpu = sum(cpu_seconds(agent.pid) for agent in place.agents.values()) / count
    memory = resident_kib(place.agents["n1"].pid)
    for name in names:
        wait(lambda: place.has_stored_members(name, count - 1), 60)
    print(f"{count} agents: all see all {took:.1f} s after the last start; {cpu * 1000:.0f} ms of CPU each; the seed has "
          f"{memory / 1024:.1f} MB then, {resident_kib(place.agents['n1'].pid) / 1024:.1f} MB soon after", flush=True)
    killed = names[0::2]
    before = generations(place, killed)
    for name in killed:
        place.agents[name].kill()
    for name in killed:
        place.agents[name].wait()
    begun = time.monotonic()
    for name in killed:
        place.start(name)
    last = time.monotonic()
    wait(lambda: all(place.ask(name, "status") for name in killed), 30)
    own = generations(place, names)
    assert all(own[name] not in (None, before[name]) for name in killed), "an agent has its former generation"
    answered = time.monotonic() - last
    took = answered + wait(lambda: all_know(place, names, own), max(limit - answered, 0.1))
    print(f"{len(killed)} killed and started again within {last - begun:.1f} s: all alive everywhere {took:.1f} s after "
          f"the last start; {watchdog.verdict()}")
    place.close()


if __name__ == "__main__":
    main()
