#!/usr/bin/env python3
"""Members with real credentials flood one agent of twenty, as fast as one core sends; the agents share the other core.

    floods.py PATH_TO_QUORUMOR PATH_TO_QUORUMOR_INSIDER [SECONDS]

Nobody may suspect anybody, probes of the victim take less than 50 ms, its memory stands still, events arrive everywhere within
2 s, and `quorumor peers` names the flooders.
"""
import os
import re
import subprocess
import sys
import time

from agents import Followed, Place, Watchdog, cpu_seconds, die_with_parent, free_port, resident_kib, wait
from events import Failures, broadcast

AGENTS = 20
FLOODERS = ["liar1", "liar2"]
VICTIM = "n7"


def pin(pid, core):
    for task in os.listdir(f"/proc/{pid}/task"):
        os.sched_setaffinity(int(task), {core})


def received(place):
    status = place.ask(VICTIM, "status")
    return int(status["counters"]["datagrams_in"]), int(status["driver"]["datagrams_lost"])


def round_trips(place, names):
    """The running mean of each other agent's probes of the victim, in ms."""
    out = []
    for name in names:
        seen = place.states(name).get(VICTIM, {}).get("round_trip_us")
        if seen is not None:
            out.append(int(seen) / 1000)
    return out


def delivered_within(readers, topic, begun):
    """Seconds until every reader has the event; None if some reader has not after 10 s."""
    def moments():
        return [next((at for at, e in r.events if e["event"] == "user_event" and e["user_event"]["name"] == topic), None)
                for r in readers]

    while time.monotonic() < begun + 10:
        if all(moments()):
            return max(moments()) - begun
        time.sleep(0.02)
    return None


def main():
    program, insider = os.path.abspath(sys.argv[1]), os.path.abspath(sys.argv[2])
    seconds = int(sys.argv[3]) if len(sys.argv) > 3 else 20
    failures = Failures()
    cores = sorted(os.sched_getaffinity(0))
    place = Place(program)
    try:
        names, _ = place.cluster(AGENTS, more=["--preset", "local"])
        for agent in place.agents.values():
            pin(agent.pid, cores[0])
        wait(lambda: len(round_trips(place, names)) >= AGENTS - 1, 60)  # each has probed the victim eight times
        readers = [Followed(os.path.join(place.path(n), "agent.sock")) for n in names]
        floods = []
        for liar in FLOODERS:
            place.node(liar)
            floods.append(subprocess.Popen(
                [insider, place.path(liar), f"127.0.0.1:{free_port()}", place.address("n1"), VICTIM, str(seconds)],
                stdout=subprocess.PIPE, text=True, preexec_fn=die_with_parent))
            pin(floods[-1].pid, cores[-1])
        wait(lambda: all(f in place.states(VICTIM) for f in FLOODERS), 20)
        time.sleep(5)  # tables have grown
        watchdog = Watchdog("lan")
        before, began, memory = received(place), time.monotonic(), resident_kib(place.agents[VICTIM].pid, "RssAnon")
        trips, slowest, busy = [], 0.0, cpu_seconds(place.agents[VICTIM].pid)
        while time.monotonic() < began + seconds - 10:
            topic = f"beside-{len(trips)}"
            broadcast(place, "n3", [topic])
            took = delivered_within(readers, topic, time.monotonic())
            slowest = max(slowest, 99.0 if took is None else took)
            trips += round_trips(place, [n for n in names if n != VICTIM])
            time.sleep(1)
        after, lasted = received(place), time.monotonic() - began
        busy = (cpu_seconds(place.agents[VICTIM].pid) - busy) / lasted
        grown = resident_kib(place.agents[VICTIM].pid, "RssAnon") - memory
        peers = place.ask(VICTIM, "peers")["peers"]
        printed = place.run("peers", "--dir", place.path(VICTIM))
        sent = sum(int(re.match(r"\d+", f.communicate()[0])[0]) for f in floods)
        read, lost = after[0] - before[0], after[1] - before[1]
        late = max(trips)
        print(f"{sent / seconds:,.0f} datagrams a second sent; {read / lasted:,.0f} read, {lost / lasted:,.0f} dropped by "
              f"the kernel; slowest mean round trip with the victim {late:.1f} ms; slowest event {slowest:.2f} s; memory "
              f"{grown:+} KiB; {busy:.0%} of its core; {watchdog.verdict()}")
        suspected = {e["member"] for r in readers for _, e in r.events if e["event"] in ("suspect", "unreachable", "dead")}
        failures.check("nobody is suspected", not suspected - set(FLOODERS), suspected)
        failures.check("50,000 datagrams a second reach the victim, or the kernel says how many it dropped",
                       (read + lost) / lasted >= 50_000 or abs(read + lost - sent * lasted / seconds) < 0.1 * sent, sent)
        failures.check("the victim answers probes within 50 ms", late < 50, late)
        failures.check("events arrive everywhere within 2 s", slowest < 2, slowest)
        failures.check("the victim's memory stands still", grown < 1024, grown)
        failures.check("`peers` names the flooders first", {p["name"] for p in peers[:2]} == set(FLOODERS), peers[:3])
        failures.check("the others were refused nothing", all(p["refused"] == 0 for p in peers[2:]), peers[2:])
        failures.check("people read the same", all(f in "\n".join(printed.splitlines()[1:3]) for f in FLOODERS), printed)
        # The victim reports flooders once a minute.
        wait(lambda: all(f"{f} asks too much of this node" in place.log(VICTIM) for f in FLOODERS), 70,
             "the victim's log to name both flooders")
        return 1 if failures else 0
    finally:
        place.close()


if __name__ == "__main__":
    sys.exit(main())
