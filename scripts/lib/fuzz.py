"""Builds and runs the fuzz targets. See docs/FUZZING.md.

  scripts/fuzz --list                          the targets, and what each reads
  scripts/fuzz message files --seconds 600     these two, ten minutes each
  scripts/fuzz --all --seconds 10              every target: the smoke test
"""
import argparse
import os
import re
import signal
import subprocess
import sys
import time

import fuzz_runs
from fuzz_coverage import cover
from fuzz_runs import ENGINES, GROWN, TIMEOUT, build, environment, fail
from fuzz_session import Session


def describe(target):
    """The first sentence of the target's file."""
    comment = []
    with open(f"fuzz/{target}.cpp", encoding="utf-8") as lines:
        for line in lines:
            if not line.startswith("//"):
                break
            comment.append(line[2:].strip())
    return re.split(r"(?<=[.:]) ", " ".join(comment) + " ")[0].rstrip(":")


def line_of(run):
    found = len(run.findings())
    return (f"{run.target:12} {run.runs:>12,} runs {run.runs / max(run.seconds(), 0.1):>9,.0f}/s {run.edges:>7,} edges "
            f"{run.corpus:>6,} inputs  {found or 'no'} finding{'s' if found != 1 else ''}")


def explain(run):
    """What was found, and the commands that show it again."""
    said = run.said()
    for name in run.findings():
        path = f"{run.found}/{name}"
        print(f"\n{run.target}: {path}")
        for line in said[:4]:
            print(f"  {line}")
        print(f"  again:          {run.program} {path}\n"
              f"  in a debugger:  gdb --args {run.program} {path}\n"
              f"  once fixed:     cp {path} fuzz/corpus/{run.target}/")


def fuzz(session, engine, jobs):
    """Runs what the session still lacks; each run goes through `read` until it has ended, or until this is interrupted."""
    waiting, running, broken = session.waiting(), [], []

    def stop(*_):
        waiting.clear()
        session.interrupted = True
        for run in running:
            run.process.send_signal(signal.SIGINT)  # again, if it came from a terminal: that does no harm

    signal.signal(signal.SIGINT, stop)
    signal.signal(signal.SIGTERM, stop)
    while waiting or running:
        while waiting and len(running) < jobs:
            target = waiting.pop(0)
            running.append(engine(target, session.seconds_left(target)))
        time.sleep(0.5)
        for run in list(running):
            has_ended = run.process.poll() is not None
            run.read()
            session.note(run, has_ended)
            if has_ended:
                running.remove(run)
                if not session.interrupted and session.seconds_left(run.target) > 0:
                    waiting.insert(0, run.target)  # a busy processor was not its own all the time
                    continue
                print(line_of(run), flush=True)
                if run.findings() or (run.process.returncode != 0 and not session.interrupted):
                    broken.append(run)
            elif sys.stdout.isatty():
                print(line_of(run), end="\r", flush=True)
    for run in broken:
        explain(run)
        if not run.findings():
            print(f"\n{run.target} ended with {run.process.returncode} and left no input; its log: {run.log}")
    session.end()
    return 1 if broken else 130 if session.interrupted else 0


def minimise(names, preset):
    """Adds to the committed corpora what the grown ones reach beyond them, and nothing else."""
    for name in names:
        os.makedirs(f"{GROWN}/{name}", exist_ok=True)
        before = len(os.listdir(f"fuzz/corpus/{name}"))
        subprocess.run([f"build/{preset}/fuzz/fuzz_{name}", "-set_cover_merge=1", f"-timeout={TIMEOUT}",
                        f"fuzz/corpus/{name}", f"{GROWN}/{name}"], check=True, capture_output=True, env=environment())
        print(f"{name:12} {len(os.listdir(f'fuzz/corpus/{name}')) - before} inputs added to fuzz/corpus/{name}")


def read_arguments():
    parser = argparse.ArgumentParser(prog="scripts/fuzz", description="Fuzzes this project's decoders, files and core.",
                                     epilog="docs/FUZZING.md is an introduction.")
    parser.add_argument("target", nargs="*", help="what to fuzz; --list shows all")
    parser.add_argument("--all", action="store_true", help="every target")
    parser.add_argument("--seconds", type=int, default=60, help="for each target (default: 60)")
    parser.add_argument("--jobs", type=int, default=1, help="targets that run at the same time (default: 1)")
    parser.add_argument("--engine", choices=ENGINES, default="libfuzzer", help="default: libfuzzer")
    parser.add_argument("--coverage", action="store_true", help="do not fuzz: write what the corpora reach, as HTML")
    parser.add_argument("--seeds-only", action="store_true", help="with --coverage: of the committed inputs alone")
    parser.add_argument("--minimise", action="store_true",
                        help="do not fuzz: add what was found to the committed corpora")
    parser.add_argument("--seeds", action="store_true", help="do not fuzz: write the committed seeds again")
    parser.add_argument("--packaged-capnp", action="store_true",
                        help="use the build of the sanitized tests, whose Cap'n Proto has no instruments: quicker, and sees less")
    parser.add_argument("--list", action="store_true", help="show the targets")
    return parser.parse_args()


def main():
    options = read_arguments()
    os.chdir(fuzz_runs.ROOT)
    known = fuzz_runs.targets()
    if unknown := [t for t in options.target if t not in known]:
        fail(f"no fuzz target is called '{unknown[0]}'; there are {', '.join(known)}", 2)
    if options.seconds < 1 or options.jobs < 1:
        fail("--seconds and --jobs take a number above 0", 2)
    if options.seeds:
        build("fuzz", ["make_seeds"])
        return subprocess.run(["build/fuzz/fuzz/make_seeds"]).returncode
    names = known if options.all or (options.coverage and not options.target) else options.target
    if options.list or not names:
        for target in known:
            print(f"{target:12} {describe(target)}")
        return 0
    if options.coverage:
        return cover(names, options.seeds_only)
    engine = ENGINES[options.engine]
    if options.packaged_capnp:
        engine.preset = "asan"
    build(engine.preset, [f"fuzz_{name}" for name in names],
          () if options.packaged_capnp else fuzz_runs.instrumented_capnp(options.engine))
    if options.minimise:
        return minimise(names, engine.preset)
    return fuzz(Session(names, options.seconds, options.engine), engine, options.jobs)


try:
    sys.exit(main())
except KeyboardInterrupt:
    sys.exit(130)
