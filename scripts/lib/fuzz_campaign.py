"""`scripts/fuzz --campaign`: hours of fuzzing in parts, over many calls, machines and checkouts.

docs/figures/fuzzing.json has a point for each part that ran. The target with the least time runs next, so the targets
are even wherever the campaign stops. Only the time after a target's last finding counts.
"""
import json
import os
import shutil
import time

from fuzz_runs import FOLDER, Run

RESULTS = "docs/figures/fuzzing.json"
ROUNDS, ROUND_HOURS = 2, 4  # the aim; a round is split evenly over all targets
PART_SECONDS = 300  # each part first replays the target's corpus, so much shorter parts would waste time


def aim_of(known):
    """CPU seconds for each target."""
    return ROUNDS * ROUND_HOURS * 3600 / len(known)


def counted(points, target):
    """The target's parts after its last finding."""
    parts = []
    for point in points:
        if point["target"] == target:
            parts = [] if point["findings"] else [*parts, point]
    return parts


def seconds_of(points, target):
    return sum(point["cpu"] for point in counted(points, target))


def summary(points, known):
    """The header and the rows of the table in docs/reference/results.md, and the sentence below the table."""
    rows = []
    for target in known:
        parts = [point for point in points if point["target"] == target]
        last = next((point for point in reversed(parts) if point["line"]), {})  # a part may end before its first line
        rows.append([f"`{target}`", round(seconds_of(points, target) / 60, 1),
                     sum(point["runs"] for point in counted(points, target)), last.get("edges"),
                     sum(point["findings"] for point in parts), last.get("version")])
    times, aim = [seconds_of(points, target) for target in known], aim_of(known)
    total = (f"{sum(times) / 3600:.1f} CPU-hours count. The aim is {ROUNDS} rounds of {ROUND_HOURS} CPU-hours, which is "
             f"{aim / 60:.1f} minutes for each target: {sum(t >= aim for t in times)} of {len(known)} targets have reached it.")
    return ["target", "CPU-minutes", "runs", "edges", "findings", "last version"], rows, total


def read_points():
    try:
        with open(RESULTS, encoding="utf-8") as file:
            return json.load(file)["points"]
    except FileNotFoundError:
        return []


def write_points(points):
    with open(f"{RESULTS}.new", "w", encoding="utf-8") as file:
        lines = ",\n  ".join(json.dumps(point, sort_keys=True) for point in points)
        file.write('{"command": "scripts/fuzz --campaign", "points": [\n  %s\n]}\n' % lines)
    os.replace(f"{RESULTS}.new", RESULTS)


class Campaign:
    """A plan for `drive`. It spends `budget` CPU seconds; if that is None, it runs until each target has `aim` seconds."""

    def __init__(self, names, aim, budget, built_version):
        self.names, self.aim, self.budget, self.version = list(names), aim, budget, built_version
        self.copies = f"{FOLDER}/campaign"  # a build during the campaign must not change the programs that it runs
        shutil.rmtree(self.copies, ignore_errors=True)
        os.makedirs(self.copies)
        for name in names:
            shutil.copy(Run.program_of(name), self.copies)

    def start(self, running):
        points = read_points()
        free = [name for name in self.names if all(run.target != name for run in running)]
        if not free:
            return None
        target = min(free, key=lambda name: seconds_of(points, name))
        if self.budget is None:
            left = self.aim - seconds_of(points, target)
        else:
            left = self.budget - sum(run.allowed for run in running)
        if left <= 0:
            return None
        return Run(target, min(left, PART_SECONDS), f"{self.copies}/fuzz_{target}", log=f"{self.copies}/{target}.log")

    def note(self, run):
        if self.budget is not None:
            self.budget -= run.seconds()
        if run.finding_count():
            self.names.remove(run.target)
        write_points([*read_points(), {
            "target": run.target, "version": self.version, "date": time.strftime("%Y-%m-%d"), "cpu": round(run.seconds(), 2),
            "runs": run.runs, "edges": run.edges, "inputs": run.corpus, "findings": run.finding_count(), "line": run.line}])
