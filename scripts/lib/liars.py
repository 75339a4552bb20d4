"""Measures what lying members cost the honest ones, and prints the worst behaviour for each goal.

Each run is compared with a control: the same cluster and seed without lies. Results are kept for each build of the
simulator, so an interrupted command continues where it stopped. The exit code is 1 if a goal is missed by more than
the manual states.
"""
import argparse
import concurrent.futures
import dataclasses
import hashlib
import json
import math
import os
import pathlib
import subprocess
import sys
from collections.abc import Callable, Iterable

from liar_scenarios import BEHAVIOURS, LAYOUTS, MIXTURE, ROLES, ROOT, SENDS_DATA, Trial, applies, scenario_text

Figures = dict[str, float]


@dataclasses.dataclass(frozen=True)
class Outcome:
    trial: Trial
    figures: Figures
    control: Figures

    def added(self, figure: str) -> float:
        """A time that is missing never ended."""
        return self.figures.get(figure, math.inf) - self.control[figure]


@dataclasses.dataclass(frozen=True)
class Goal:
    title: str
    limit: float
    unit: str
    value: Callable[[Outcome], float]

    def strain(self, outcome: Outcome) -> float:
        """Above 1, the goal is missed."""
        value = self.value(outcome)
        return value / self.limit if self.limit else math.inf if value else 0


def unacknowledged(outcome: Outcome) -> float:
    lost = outcome.figures["messages_unacknowledged"]
    return 100 * lost / (lost + outcome.figures["message_acknowledged_s.count"])


def added_traffic(outcome: Outcome) -> float:
    return outcome.added("traffic.mean") / 1000


EVENT_DELAY = "Added delay of events, p99"
SERVICE_GOALS = [
    Goal("False `dead` or `failed`", 0, "", lambda o: o.figures["false_deaths"] + o.figures["false_failures"]),
    Goal("Broken invariants", 0, "", lambda o: o.figures["violations"]),
    Goal("Lost events", 0, " %", lambda o: 100 * o.figures["event_missed_share"]),
    Goal("Time until all report a lost machine", 1.5, " times",
         lambda o: o.figures.get("failed_s.max", math.inf) / o.control["failed_s.max"]),
    Goal(EVENT_DELAY, 2, " s", lambda o: o.added("event_delivery_s.p99")),
    Goal("Added delay of a join", 2, " s", lambda o: o.added("join_s.max")),
    Goal("Direct messages without acknowledgment", 1, " %", unacknowledged)]
# Where a role or a behaviour puts a goal out of reach, the measured figure must hold. The manual has the reasons.
HELD: dict[str, Figures] = {
    "relay": {"Time until all report a lost machine": 1.8, EVENT_DELAY: 8.1},
    "chunk-withholder": {EVENT_DELAY: 29},
    "zone-blocker": {EVENT_DELAY: 7.8},
    "selective": {EVENT_DELAY: 2.9},
    "event-flooder": {EVENT_DELAY: 2.2}}
FIRST_MINUTE = Goal("Added traffic with one liar, first minute", 4, " KB/s", added_traffic)
FIRST_MINUTE_WITH_DATA = Goal("The same, with a liar that sends application data", 4, " KB/s", added_traffic)
FIFTH_MINUTE = Goal("Added traffic, fifth minute", 3, " KB/s", added_traffic)


class Simulator:
    def __init__(self, program: pathlib.Path, jobs: int) -> None:
        self.program, self.jobs = program, jobs
        self.folder = ROOT / "build/liars" / hashlib.sha256(program.read_bytes()).hexdigest()[:12]
        self.folder.mkdir(parents=True, exist_ok=True)
        self.cpu_seconds: dict[pathlib.Path, float] = {}

    def file_of(self, trial: Trial) -> pathlib.Path:
        name = "control" if trial.is_control else trial.behaviour
        digest = hashlib.sha256(scenario_text(trial).encode()).hexdigest()[:8]
        return self.folder / f"{name}.{trial.layout}.{trial.members}.{trial.liars}.{trial.seconds}s.{digest}.toml"

    def run(self, trial: Trial) -> Figures:
        scenario = self.file_of(trial)
        result, partial = scenario.with_suffix(".json"), scenario.with_suffix(".part")
        if not result.exists():
            scenario.write_text(scenario_text(trial))
            done = subprocess.run([self.program, "run", scenario, "--fast-crypto", "--quiet", "--json", partial],
                                  capture_output=True, text=True)
            if done.returncode not in (0, 1):
                sys.exit(f"quorumor: {scenario} did not run to its end: {done.stderr.strip()}")
            partial.rename(result)
        run = json.loads(result.read_text())["points"][0]["runs"][0]
        self.cpu_seconds[result] = run["cpu_seconds"]
        return dict(run["figures"])

    def compare(self, title: str, trials: list[Trial]) -> list[Outcome]:
        print(f"\n{title}", flush=True)
        outcomes = []
        with concurrent.futures.ThreadPoolExecutor(self.jobs) as pool:
            controls = {self.file_of(trial.control()): trial.control() for trial in trials}
            list(pool.map(self.run, controls.values()))
            for trial, figures in zip(trials, pool.map(self.run, trials)):
                outcome = Outcome(trial, figures, self.run(trial.control()))
                if figures["adversary_acts"] == 0:
                    sys.exit(f"quorumor: the liars did not act in {self.file_of(trial)}; try another --seed")
                print(f"  {trial.label():32}{describe(outcome)}", flush=True)
                outcomes.append(outcome)
        return outcomes


def describe(outcome: Outcome) -> str:
    goals = SERVICE_GOALS[:2] if outcome.trial.is_idle else SERVICE_GOALS
    missed = [f"{goal.title}: {goal.value(outcome):.3g}{goal.unit}" for goal in goals if goal.strain(outcome) > 1]
    return "; ".join([f"{added_traffic(outcome):+6.1f} KB/s", *missed])


def worst_trials(outcomes: Iterable[Outcome], key: Callable[[Outcome], float], count: int) -> list[Trial]:
    """One trial for each of the worst behaviours, in its worse layout."""
    by_behaviour: dict[str, Trial] = {}
    for outcome in sorted(outcomes, key=key, reverse=True):
        by_behaviour.setdefault(outcome.trial.behaviour, outcome.trial)
    return list(by_behaviour.values())[:count]


def harm(outcome: Outcome) -> float:
    return max(goal.strain(outcome) for goal in SERVICE_GOALS)


def resized(trials: Iterable[Trial], members: int, liars: int, seconds: int, is_idle: bool = False) -> list[Trial]:
    """Each of these behaviours in both layouts."""
    return list(dict.fromkeys(Trial(trial.behaviour, layout, members, liars, seconds, trial.seed, is_idle)
                              for trial in trials for layout in LAYOUTS if applies(trial.behaviour, layout)))


def holds(goal: Goal, outcome: Outcome) -> bool:
    held = HELD.get(outcome.trial.role or outcome.trial.behaviour, {})
    return goal.strain(outcome) <= 1 or round(goal.value(outcome), 1) <= held.get(goal.title, -1)


def print_table(rows: list[tuple[Goal, list[Outcome]]]) -> bool:
    """Returns true if each figure meets its goal, or its limit in HELD."""
    print("\n| For honest members | Goal | Worst | Behaviour and layout |\n|---|---|---|---|")
    is_met = True
    for goal, outcomes in (row for row in rows if row[1]):
        worst = max(outcomes, key=goal.value)
        value = f"{round(goal.value(worst), 1):g}{goal.unit}"
        if goal.strain(worst) > 1:
            value = f"**{value}, missed**"
        is_met &= all(holds(goal, outcome) for outcome in outcomes)
        if goal.value is added_traffic:
            value += f" (busiest member: {max(o.added('traffic.max') for o in outcomes) / 1000:.0f} KB/s)"
        label = worst.trial.label() if goal.value(worst) else ""
        print(f"| {goal.title} | {goal.limit}{goal.unit} | {value} | {label} |")
    return is_met


def measure_roles(simulator: Simulator, seed: int) -> bool:
    """Each role meets all of its behaviours among 30 members, and the two worst among 100."""
    is_met = True
    for role, (layout, _, names) in ROLES.items():
        small = simulator.compare(f"30 members, one lying {role}, 60 s",
                                  [Trial(name, layout, 30, 1, 60, seed, role=role) for name in names])
        worst = [dataclasses.replace(trial, members=100) for trial in worst_trials(small, harm, 2)]
        outcomes = small + simulator.compare("The worst among 100", worst)
        is_met &= print_table([(goal, outcomes) for goal in SERVICE_GOALS])
    return is_met


def measure(simulator: Simulator, options: argparse.Namespace) -> bool:
    names = options.behaviours or [*BEHAVIOURS, MIXTURE]
    small = [Trial(name, layout, 30, 3, 30, options.seed)
             for name in names for layout in LAYOUTS if applies(name, layout)]
    screened = simulator.compare("30 members, 3 liars, 30 s", small)
    if options.screen:
        return print_table([(goal, screened) for goal in SERVICE_GOALS])
    single = [outcome for outcome in screened if outcome.trial.behaviour != MIXTURE]
    mixture = [trial for trial in small if trial.behaviour == MIXTURE]
    served = simulator.compare("100 members, 10 liars, 60 s",
                               resized(worst_trials(single, harm, 5) + mixture, 100, 10, 60))
    if options.large:
        # With 30 liars that send data, a single run among 300 takes over 15 CPU-minutes.
        worst = worst_trials((o for o in served if o.trial.behaviour not in SENDS_DATA), harm, 3)
        is_met = print_table([(goal, screened + served) for goal in SERVICE_GOALS])
        large = simulator.compare("300 members, 30 liars, 60 s", resized(worst, 300, 30, 60))
        large += simulator.compare("100 members, 30 liars, 60 s", resized(worst, 100, 30, 60))
        return print_table([(goal, large) for goal in SERVICE_GOALS]) and is_met
    costly = worst_trials((o for o in single if o.trial.behaviour not in SENDS_DATA), added_traffic, 5)
    first = simulator.compare("100 idle members, 1 liar, 60 s", resized(costly + mixture, 100, 1, 60, is_idle=True))
    with_data = simulator.compare("The same, with application data", resized(
        (trial for trial in small if trial.behaviour in SENDS_DATA), 100, 1, 60, is_idle=True))
    fifth = simulator.compare("100 idle members, 10 liars, 300 s",
                              resized(worst_trials(first, added_traffic, 2), 100, 10, 300, is_idle=True))
    return print_table([*((goal, screened + served + first + with_data + fifth) for goal in SERVICE_GOALS[:2]),
                        *((goal, screened + served) for goal in SERVICE_GOALS[2:]),
                        (FIRST_MINUTE, first), (FIRST_MINUTE_WITH_DATA, with_data), (FIFTH_MINUTE, fifth)])


def main() -> int:
    parser = argparse.ArgumentParser(prog="scripts/liars", description=__doc__)
    parser.add_argument("behaviours", nargs="*", metavar="BEHAVIOUR", help=f"run only these behaviours, or `{MIXTURE}`")
    parser.add_argument("--seed", type=int, default=1, help="the seed of all runs (default: 1)")
    parser.add_argument("--jobs", type=int, default=os.cpu_count(), help="runs at a time (default: one for each core)")
    parser.add_argument("--simulator", type=pathlib.Path, help="another build of quorumor-sim")
    depth = parser.add_mutually_exclusive_group()
    depth.add_argument("--screen", action="store_true", help="stop after the runs among 30 members")
    depth.add_argument("--large", action="store_true",
                       help="run the three worst behaviours that send no data among 300 members, and with 30 %% liars")
    depth.add_argument("--roles", action="store_true",
                       help="let one designated relay, seed, voter or keymaster lie, one at a time")
    options = parser.parse_args()
    for name in set(options.behaviours) - {*BEHAVIOURS, MIXTURE}:
        parser.exit(2, f"quorumor: '{name}' is not measured; choose from: {', '.join([*BEHAVIOURS, MIXTURE])}\n")
    simulator = Simulator(options.simulator, max(1, options.jobs))
    is_met = measure_roles(simulator, options.seed) if options.roles else measure(simulator, options)
    print(f"\nSeed {options.seed}, {sum(simulator.cpu_seconds.values()) / 60:.1f} CPU-minutes. "
          f"The scenarios and results are in {simulator.folder.relative_to(ROOT)}.")
    return 0 if is_met else 1


if __name__ == "__main__":
    sys.exit(main())
