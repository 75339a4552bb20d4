"""Runs stages of tests one after the other, and sums them up.

A stage is a build and some commands. A failure ends neither its stage nor the run, except that a stage whose build
fails runs nothing. Real agents mostly wait, so a thread builds for the later stages meanwhile, at the lowest priority.
"""
import concurrent.futures
import contextlib
import dataclasses
import os
import pathlib
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import threading
import time
import xml.etree.ElementTree as ElementTree
from typing import Callable, Sequence

import release_record

PROCESSORS = len(os.sched_getaffinity(0))


@dataclasses.dataclass(frozen=True)
class Stage:
    name: str
    purpose: str
    commands: Sequence[str]
    needs: str = ""  # options of scripts/prepare
    build: str = ""  # a preset, and its targets
    records_itself: bool = False  # its command writes the release record, and skips what is in it


@dataclasses.dataclass
class Outcome:
    """Counts each test of ctest, each other command, and a build that fails."""
    stage: Stage
    seconds: float = 0
    passed: int = 0
    skipped: list[str] = dataclasses.field(default_factory=list)
    failed: list[str] = dataclasses.field(default_factory=list)  # the command that repeats each
    failed_in_release: list[str] = dataclasses.field(default_factory=list)  # names of ctest's tests

    def counts(self) -> str:
        skipped = f", skipped: {' '.join(self.skipped)}" if self.skipped else ""
        return f"{self.passed} passed, {len(self.failed)} failed{skipped}"


class Builder:
    """Builds for the stages in their order, in a thread. Each build writes a log, which `wait_for` shows."""

    def __init__(self, stages: Sequence[Stage], folder: pathlib.Path) -> None:
        self.folder = folder
        self.awaited = stages[0].name if stages else ""
        self.configured: set[str] = set()
        self.lock = threading.Lock()
        self.process: subprocess.Popen[bytes] | None = None
        self.is_stopped = False
        self.thread = concurrent.futures.ThreadPoolExecutor(1)
        self.builds = {stage.name: self.thread.submit(self.build, stage) for stage in stages if stage.build}

    def run(self, stage: Stage, command: list[str]) -> bool:
        with self.lock, open(self.folder / stage.name, "ab") as log:
            if self.is_stopped:
                return False
            priority = [] if self.awaited == stage.name else ["nice", "-n", "19"]
            self.process = subprocess.Popen([*priority, *command], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                            process_group=0)
        return self.process.wait() == 0

    def build(self, stage: Stage) -> bool:
        preset, *targets = stage.build.split()
        # Only once, because ctest may be reading the folder during a later build.
        configure = ["cmake", "--preset", preset, "--log-level=WARNING", "-DQUORUMOR_WERROR=ON"]
        if preset not in self.configured and not self.run(stage, configure):
            return False
        self.configured.add(preset)
        if not self.run(stage, ["cmake", "--build", "--preset", preset, "-j", str(PROCESSORS), "--target", *targets]):
            return False
        # The compiler cache repeats the warnings of a build without -Werror, such as the demo's, and succeeds.
        if not re.search(rb":\d+: warning: ", (self.folder / stage.name).read_bytes()):
            return True
        self.run(stage, ["echo", "quorumor: the warnings above count as errors"])
        self.run(stage, ["cmake", "--build", "--preset", preset, "--target", "clean"])  # so that the next run fails too
        return False

    def wait_for(self, stage: Stage) -> bool:
        self.awaited = stage.name
        if not stage.build:
            return True
        build = self.builds[stage.name]
        with open(self.folder / stage.name, "a+", errors="replace") as log:
            log.seek(0)
            while True:
                is_done = bool(concurrent.futures.wait([build], timeout=0.5).done)
                print(log.read(), end="", flush=True)
                if is_done:
                    return build.result()

    def stop(self) -> None:
        with self.lock, contextlib.suppress(ProcessLookupError):
            self.is_stopped = True
            if self.process and self.process.returncode is None:
                os.killpg(self.process.pid, signal.SIGTERM)
        self.thread.shutdown()


def succeeds(words: list[str]) -> bool:
    try:
        process = subprocess.Popen(words)
    except OSError as error:
        print(f"quorumor: cannot run {words[0]}: {error.strerror}", file=sys.stderr)
        return False
    try:
        return process.wait() == 0
    finally:
        process.terminate()  # does nothing unless a signal has ended the wait


def ctest_command(preset: str, test: str) -> str:
    return shlex.join(["ctest", "--preset", preset, "-R", f"^{re.escape(test)}$"])


def run_ctest(command: str, outcome: Outcome, report: pathlib.Path) -> None:
    """Requires a command that begins with `ctest --preset NAME`."""
    words = shlex.split(command)
    report.unlink(missing_ok=True)
    # cmake/Tests.cmake explains the two places for each processor.
    has_passed = succeeds([*words, "-j", str(2 * PROCESSORS), "--no-tests=error", "--output-junit", str(report)])
    failed = []
    for test in ElementTree.parse(report).iter("testcase") if report.exists() else []:
        name, skipped = test.attrib["name"], test.find("skipped")
        if test.get("status") == "run":
            outcome.passed += 1
        elif skipped is not None and skipped.get("message", "").startswith("SKIP_"):  # not a missing program
            outcome.skipped.append(name)
        else:
            failed.append(ctest_command(words[2], name))
            if words[2] == "release":
                outcome.failed_in_release.append(name)
    outcome.failed += failed if failed or has_passed else [command]


def run_stage(stage: Stage, builder: Builder) -> Outcome:
    print(f"\n==> {stage.name}: {stage.purpose}", flush=True)
    outcome, began = Outcome(stage), time.monotonic()
    if not builder.wait_for(stage):
        outcome.failed.append(f"scripts/test {stage.name}")
    else:
        for command in stage.commands:
            if command.startswith("ctest "):
                run_ctest(command, outcome, builder.folder / "report.xml")
            elif succeeds(shlex.split(command)):
                outcome.passed += 1
            else:
                outcome.failed.append(command)
    outcome.seconds = time.monotonic() - began
    print(f"==> {stage.name}: {'FAILED' if outcome.failed else 'passed'} in {minutes(outcome.seconds)}", flush=True)
    return outcome


def minutes(seconds: float) -> str:
    return f"{int(seconds) // 60} min {int(seconds) % 60:02} s"


def dev_commands(tests: list[str]) -> list[str]:
    """Returns a command that rebuilds and runs a test with the dev preset, for each that has a target test_NAME."""
    if not tests:
        return []
    targets = subprocess.run(["cmake", "--build", "--preset", "release", "--target", "help"], capture_output=True,
                             text=True).stdout
    return [f"cmake --build --preset dev --target test_{test} && {ctest_command('dev', test)}"
            for test in tests if f"\ntest_{test}:" in targets]


def print_summary(outcomes: list[Outcome]) -> None:
    """The last lines have the form of ctest's summary, which CI reads."""
    print("\n==> Summary")
    for each in outcomes:
        print(f"{each.stage.name:16}{minutes(each.seconds):>12}   {each.counts()}")
    failed = [f"  {command}    # {each.stage.name}" for each in outcomes for command in each.failed]
    if failed:
        print("\nThese commands repeat the failures:", *failed, sep="\n")
    if commands := dev_commands([test for each in outcomes for test in each.failed_in_release]):
        print("\nTo try a fix, use the dev preset. After its first build, it recompiles only what an edit affects:",
              "scripts/prepare --with-clang && cmake --preset dev", *commands, sep="\n  ")
    total = sum(each.passed for each in outcomes) + len(failed)
    share = 100 * (total - len(failed)) // total if total else 100
    print(f"\n{share}% tests passed, {len(failed)} tests failed out of {total}")
    print(f"\nTotal Test time (real) = {sum(each.seconds for each in outcomes):.2f} sec")


def run(stages: Sequence[Stage], after_each: Callable[[Outcome], None] = lambda _: None) -> int:
    """Returns the exit code. Requires that no stage with a build follows a stage whose commands build."""
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        if signal.getsignal(number) != signal.SIG_IGN:  # as under nohup
            signal.signal(number, lambda got, _: sys.exit(128 + got))
    with tempfile.TemporaryDirectory(prefix="quorumor-stages-") as folder:
        builder = Builder(stages, pathlib.Path(folder))
        outcomes = []
        try:
            for stage in stages:
                outcomes.append(run_stage(stage, builder))
                after_each(outcomes[-1])
        finally:
            builder.stop()
    print_summary(outcomes)
    return 1 if any(each.failed for each in outcomes) else 0


def run_unrecorded(stages: Sequence[Stage]) -> int:
    """Runs the stages that the release record lacks, and adds each that passes."""
    recorded, commit = release_record.read(), release_record.clean_commit()
    if not commit:
        print("quorumor: this run records nothing, because `git status` shows changes; commit them first", flush=True)
    for name in (stage.name for stage in stages if stage.name in recorded):
        print(f"==> {name}: not run, because {release_record.PATH} has it: {recorded[name]}")

    def record(outcome: Outcome) -> None:
        if not outcome.failed and not outcome.stage.records_itself:
            release_record.add(outcome.stage.name, commit, outcome.counts())

    return run([stage for stage in stages if stage.name not in recorded], record)
