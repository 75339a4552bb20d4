"""`scripts/fuzz --campaign`: hours of fuzzing in parts, over many calls, machines and checkouts.

fuzz/campaign.json has a point for each part that ran. Only a target's time on its present code and after its
last finding counts. The targets share the time by how many new edges each still finds.
"""
import json
import os
import shutil
import time

import fuzz_sources
from fuzz_runs import FOLDER, Run

RESULTS = "fuzz/campaign.json"
AIM_HOURS = 4  # for all targets together
# A target's parts grow from the first length to the second. Each replays the corpus, so shorter ones would waste time.
FIRST_PART_SECONDS, PART_SECONDS = 60, 900
WEIGHT_MAX = 16


def aim_of(known):
    """CPU seconds for the average target."""
    return AIM_HOURS * 3600 / len(known)


def counted(points, target):
    """The target's parts after its last finding, on the code of its last part."""
    parts = []
    for point in points:
        if point["target"] == target:
            same_code = [part for part in parts if part.get("code") == point.get("code")]
            parts = [] if point["findings"] else [*same_code, point]
    return parts


def weight_of(points, target):
    """The target's share of the time: 1, plus the new edges per minute of its last part."""
    parts = [part for part in counted(points, target) if part["line"]]
    if len(parts) < 2:
        return WEIGHT_MAX
    new_edges = max(0, parts[-1]["edges"] - parts[-2]["edges"])
    return min(WEIGHT_MAX, 1 + 60 * new_edges / max(parts[-1]["cpu"], 1))


def seconds_of(points, target):
    return sum(point["cpu"] for point in counted(points, target))


def summary(points, known, unchanged=()):
    """The header and the rows of the campaign's table, and the sentence below the table."""
    rows = []
    for target in known:
        parts = [point for point in points if point["target"] == target]
        last = next((point for point in reversed(parts) if point["line"]), {})  # a part may end before its first line
        code = ("unchanged" if target in unchanged else "changed") if parts else None
        rows.append([target, round(seconds_of(points, target) / 60, 1),
                     sum(point["runs"] for point in counted(points, target)), last.get("edges"),
                     sum(point["findings"] for point in parts), last.get("version"), code])
    hours = {target: seconds_of(points, target) / 3600 for target in known}
    present = sum(hours[target] for target in known if target in unchanged)
    total = (f"{present:.1f} of these {sum(hours.values()):.1f} CPU-hours ran on code that is unchanged since. "
             f"The aim is {AIM_HOURS}.")
    return ["target", "CPU-minutes", "runs", "edges", "findings", "last version", "code since then"], rows, total


def read_points():
    try:
        with open(RESULTS, encoding="utf-8") as file:
            return json.load(file)["points"]
    except FileNotFoundError:
        return []


def write_points(points):
    with open(f"{RESULTS}.new", "w", encoding="utf-8") as file:
        lines = ",\n  ".join(json.dumps(point, sort_keys=True) for point in points)
        file.write('{"points": [\n  %s\n]}\n' % lines)
    os.replace(f"{RESULTS}.new", RESULTS)


def unchanged_targets(known):
    """The targets whose last part ran on their present code."""
    last_code = {point["target"]: point.get("code") for point in read_points()}
    return [target for target, code in fuzz_sources.digests(known).items() if last_code.get(target) == code]


def report(known):
    """The campaign's table and its total, for a terminal."""
    header, rows, total = summary(read_points(), known, unchanged_targets(known))
    lines = ["".join(f"{'-' if cell is None else cell:<15}" for cell in row).rstrip() for row in [header, *rows]]
    return "\n".join([*lines, "", total])


class Campaign:
    """A plan for `drive`. It spends `budget` CPU seconds; if that is None, it runs until the targets have `aim` seconds
    on average. `built_code` has the digests from before the build, if the sources may have changed since."""

    def __init__(self, names, aim, budget, built_version, built_code=None):
        self.names, self.aim, self.budget, self.version = list(names), aim, budget, built_version
        self.code = built_code or fuzz_sources.digests(names)
        self.copies = f"{FOLDER}/campaign"  # a build during the campaign must not change the programs that it runs
        shutil.rmtree(self.copies, ignore_errors=True)
        os.makedirs(self.copies)
        for name in names:
            shutil.copy(Run.program_of(name), self.copies)

    def start(self, running):
        points = [point for point in read_points() if point.get("code") == self.code.get(point["target"])]
        free = [name for name in self.names if all(run.target != name for run in running)]
        if not free:
            return None
        target = min(free, key=lambda name: seconds_of(points, name) / weight_of(points, name))
        left = sum(self.aim - seconds_of(points, name) for name in self.names) if self.budget is None else self.budget
        left -= sum(run.allowed for run in running)
        if left <= 0:
            return None
        seconds = min(left, max(FIRST_PART_SECONDS, seconds_of(points, target)), PART_SECONDS)
        return Run(target, seconds, f"{self.copies}/fuzz_{target}", log=f"{self.copies}/{target}.log")

    def note(self, run):
        if self.budget is not None:
            self.budget -= run.seconds()
        if run.finding_count():
            self.names.remove(run.target)
        write_points([*read_points(), {
            "target": run.target, "version": self.version, "date": time.strftime("%Y-%m-%d"), "cpu": round(run.seconds(), 2),
            "runs": run.runs, "edges": run.edges, "inputs": run.corpus, "findings": run.finding_count(), "line": run.line,
            "code": self.code[run.target]}])
