#!/usr/bin/env python3
"""What an idle agent of a cluster of five costs: memory and CPU time, printed; and how long commands take that only
read. Fails over the stated bounds of time. PSS and private dirty memory need root, because an agent forbids inspection.

    footprint.py PATH_TO_QUORUMOR [SECONDS] [MAX_CPU_MS_PER_S]

What a wake-up costs depends on the machine, its clock and whoever else runs there: twice as much here as there. So where
the bound of CPU time is exceeded, a floor of the same run decides: an agent may cost TIMES_THE_FLOOR as much as processes
that do nothing but wake up as often. In the same way a command that reads may take three times as long as `version`; of each
the fastest of several runs counts.

With SECONDS = 1200 it is the soak: twenty idle minutes without a suspicion.
"""
import os
import subprocess
import sys
import time

from agents import Place, cpu_seconds, die_with_parent, resident_kib, wait

TIMES_THE_FLOOR = 2  # 1.1 on a busy machine
# `peers` without --json measures for a second.
ASKS = ("members", "members --json", "status", "why n2", "tags", "keys list", "metrics", "audit n2", "sync", "peers --json",
        "rtt n2 n3", "wait --members 5", "node show", "node show --json", "node public-key")
READS = ("authority show", "authority list", "authority log")
READ_MS = 30
TIMES_VERSION = 3
SLEEPER = "import sys, time\nwhile True: time.sleep(float(sys.argv[1]))"


def wakeups(pid):
    total = 0
    for task in os.listdir(f"/proc/{pid}/task"):
        with open(f"/proc/{pid}/task/{task}/status", encoding="ascii") as status:
            total += sum(int(line.split()[1]) for line in status if line.startswith("voluntary_ctxt_switches"))
    return total


def memory_text(pid):
    try:
        with open(f"/proc/{pid}/smaps_rollup", encoding="ascii") as rollup:
            kib = {words[0]: int(words[1]) for words in map(str.split, rollup) if words[-1] == "kB"}
        figures = {"private dirty": kib["Private_Dirty:"], "PSS": kib["Pss:"], "RSS": kib["Rss:"]}
    except PermissionError:
        figures = {"RSS": resident_kib(pid)}
    return ", ".join(f"{size * 1024 / 1e6:.1f} MB {name}" for name, size in figures.items())


def milliseconds(place, *words):
    took = []
    for _ in range(9):
        begun = time.monotonic()
        place.run(*words)
        took.append((time.monotonic() - begun) * 1000)
    return min(took)


def slow_reads(place):
    wait(lambda: place.call("rtt", "n3", "--dir", place.path("n2")).returncode == 0, 30)  # after a few probes
    floor = milliseconds(place, "version")
    took = {words: milliseconds(place, *words.split(), "--dir", place.path("n1")) for words in ASKS}
    took |= {words: milliseconds(place, *words.split(), "--authority", place.path("authority")) for words in READS}
    slowest = max(took, key=took.get)
    print(f"commands that read: {took[slowest]:.0f} ms at most (`{slowest}`), `version` {floor:.0f} ms")
    return [f"{words}: {ms:.0f} ms" for words, ms in took.items() if ms > max(READ_MS, TIMES_VERSION * floor)]


def main():
    seconds = float(sys.argv[2]) if len(sys.argv) > 2 else 10
    most_ms = float(sys.argv[3]) if len(sys.argv) > 3 else 1.0
    place = Place(os.path.abspath(sys.argv[1]))
    try:
        names, took = place.cluster(5)
        print(f"all see all after {took:.2f} s")
        time.sleep(3)
        woken = wakeups(place.agents["n2"].pid)
        time.sleep(4)
        rate = (wakeups(place.agents["n2"].pid) - woken) / 4
        idlers = [subprocess.Popen([sys.executable, "-S", "-c", SLEEPER, str(1 / rate)], preexec_fn=die_with_parent)
                  for _ in range(3)]
        time.sleep(1)
        before = {n: cpu_seconds(place.agents[n].pid) for n in names}
        idle_before = [cpu_seconds(i.pid) for i in idlers]
        time.sleep(seconds)
        idle = [cpu_seconds(i.pid) - b for i, b in zip(idlers, idle_before)]
        floor_ms = sorted(idle)[1] * 1000 / seconds
        for process in idlers:
            process.kill()
            process.wait()
        print(f"floor: {floor_ms:.2f} ms CPU a second for {rate:.0f} wake-ups")
        worst_ms = 0.0
        for n in names:
            ms = (cpu_seconds(place.agents[n].pid) - before[n]) * 1000 / seconds
            worst_ms = max(worst_ms, ms)
            print(f"{n}: {memory_text(place.agents[n].pid)}, {ms:.2f} ms CPU a second")
        for n in names:
            for m in place.states(n).values():
                # A suspicion would have begun a new state, and its refutation a new incarnation.
                quiet = m["state"] == "alive" and m["incarnation"] == "1" and int(m["since_ms"]) >= seconds * 1000
                if not quiet:
                    print(f"{n} saw {m['name']} change in an idle cluster: {m}")
                    return 1
        if worst_ms > max(most_ms, TIMES_THE_FLOOR * floor_ms):
            print(f"over the bound of {most_ms} ms/s and {TIMES_THE_FLOOR} times the floor")
            return 1
        if slow := slow_reads(place):
            print(f"over the bound of {READ_MS} ms and {TIMES_VERSION} times `version`: {', '.join(slow)}")
            return 1
        return 0
    finally:
        place.close()


sys.exit(main())
