#!/usr/bin/env python3
"""An idle agent of the static program needs at most 10 % more CPU time and memory than one of the release build.

    idle_cost.py RELEASE_PROGRAM STATIC_PROGRAM

Both kinds run in one cluster at the same time, so other load on the machine affects them equally.
"""
import pathlib
import shutil
import statistics
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "e2e/helpers"))
from agents import Place, cpu_seconds, end_well_on_signals, resident_kib, wait  # noqa: E402

AGENTS_OF_EACH_KIND = 7
SETTLING_SECONDS = 30
MEASURED_SECONDS = 120
RATIO_MAX = 1.1


def main():
    place = Place(sys.argv[1])
    # Fresh copies, because the state of a file's page cache changes how much of it becomes resident.
    programs = {kind: shutil.copy(path, place.path(kind)) for kind, path in zip(("release", "static"), sys.argv[1:])}
    pids = {kind: [] for kind in programs}
    place.cluster(1)
    for number in range(AGENTS_OF_EACH_KIND):
        for kind, place.program in programs.items():
            place.node(f"{kind}-{number}")
            pids[kind].append(place.start(f"{kind}-{number}", join=["n1"]).pid)
    wait(lambda: place.all_alive(list(place.agents)), 60)
    time.sleep(SETTLING_SECONDS)
    before = {agent.pid: cpu_seconds(agent.pid) for agent in place.agents.values()}
    time.sleep(MEASURED_SECONDS)

    measures = {"CPU microseconds per second": lambda pid: (cpu_seconds(pid) - before[pid]) * 1e6 / MEASURED_SECONDS,
                "resident KiB": resident_kib}
    ratios = []
    for name, measure in measures.items():
        release, static = (statistics.median(map(measure, pids[kind])) for kind in programs)
        ratios.append(static / release)
        print(f"{name}: release {release:.0f}, static {static:.0f}, ratio {ratios[-1]:.2f}")
    assert max(ratios) <= RATIO_MAX, "the static program costs too much"


if __name__ == "__main__":
    end_well_on_signals()
    main()
