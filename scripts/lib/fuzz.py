"""Builds and runs the fuzz targets. See fuzz/README.md.

  scripts/fuzz --list                          the targets, and what each reads
  scripts/fuzz message files --seconds 600     these two, ten minutes each
  scripts/fuzz --all --seconds 10              every target: the smoke test
  scripts/fuzz --campaign --minutes 60         one more CPU-hour of the long campaign
"""
import argparse
import os
import re
import subprocess
import sys

import fuzz_campaign
import fuzz_runs
import fuzz_sources
import revision
from fuzz_coverage import cover
from fuzz_runs import ENGINES, TIMEOUT, Run, build, environment, fail, grown_folders
from fuzz_session import Once, drive


def describe(target):
    """The first sentence of the target's file."""
    comment = []
    with open(f"fuzz/{target}.cpp", encoding="utf-8") as lines:
        for line in lines:
            if not line.startswith("//"):
                break
            comment.append(line[2:].strip())
    return re.split(r"(?<=[.:]) ", " ".join(comment) + " ")[0].rstrip(":")


def minimise(names):
    """Adds to the committed corpora the grown inputs that reach further edges. How often an edge is taken does not count,
    and inputs are cut at 4 KiB: the corpora would otherwise be many times larger."""
    for name in names:
        before = len(os.listdir(f"fuzz/corpus/{name}"))
        if folders := grown_folders(name):
            subprocess.run([Run.program_of(name), "-set_cover_merge=1", "-use_counters=0", "-max_len=4096",
                            f"-timeout={TIMEOUT}", f"fuzz/corpus/{name}", *folders],
                           check=True, capture_output=True, env=environment())
        print(f"{name:13} {len(os.listdir(f'fuzz/corpus/{name}')) - before} inputs added to fuzz/corpus/{name}")


def campaign(names, options, version, digests):
    known = fuzz_runs.targets()
    budget = None if options.minutes is None else 60 * options.minutes
    code = drive(fuzz_campaign.Campaign(names, fuzz_campaign.aim_of(known), budget, version, digests), options.jobs)
    print("\n" + fuzz_campaign.report(known))
    return code


def prepare(options):
    """Installs what this call needs."""
    needs = ["--with-clang"] + ["--with-llvm"] * options.coverage + ["--with-afl"] * (options.engine == "aflpp")
    if subprocess.run(["scripts/prepare", *needs]).returncode != 0:
        sys.exit(1)


def read_arguments():
    parser = argparse.ArgumentParser(prog="scripts/fuzz", description="Fuzzes this project's decoders, files and core.",
                                     epilog="fuzz/README.md is an introduction.")
    parser.add_argument("target", nargs="*", help="what to fuzz; --list shows all")
    parser.add_argument("--all", action="store_true", help="every target")
    parser.add_argument("--seconds", type=int, help="CPU seconds for each target (default: 60)")
    parser.add_argument("--campaign", action="store_true",
                        help=f"go on with the long campaign of {fuzz_campaign.RESULTS} (default: with every target)")
    parser.add_argument("--minutes", type=float, help="with --campaign: CPU-minutes in all (default: until the aim is reached)")
    parser.add_argument("--jobs", type=int, default=1, help="targets that run at the same time (default: 1)")
    parser.add_argument("--engine", choices=ENGINES, default="libfuzzer", help="default: libfuzzer")
    parser.add_argument("--coverage", action="store_true", help="do not fuzz: write what the corpora reach, as HTML")
    parser.add_argument("--seeds-only", action="store_true", help="with --coverage: of the committed inputs alone")
    parser.add_argument("--minimise", "--minimize", action="store_true",
                        help="do not fuzz: add what was found to the committed corpora")
    parser.add_argument("--seeds", action="store_true", help="do not fuzz: write the committed seeds again")
    parser.add_argument("--changed", action="store_true",
                        help="do not fuzz: list the targets whose present code has had no campaign")
    parser.add_argument("--packaged-capnp", action="store_true",
                        help="use the build of the sanitized tests, which has instruments only in the rooms of the wire's "
                             "decoders, and none in Cap'n Proto: quicker, and sees less")
    parser.add_argument("--list", action="store_true", help="show the targets")
    return parser.parse_intermixed_args()


def main():
    options = read_arguments()
    os.chdir(fuzz_runs.ROOT)
    known = fuzz_runs.targets()
    if unknown := [t for t in options.target if t not in known]:
        fail(f"no fuzz target is called '{unknown[0]}'; there are {', '.join(known)}", 2)
    if (options.seconds is not None and options.seconds < 1) or options.jobs < 1:
        fail("--seconds and --jobs take a number above 0", 2)
    if options.minutes is not None and not (options.campaign and options.minutes > 0):
        fail("--minutes goes with --campaign, and takes a number above 0", 2)
    if options.campaign and (options.engine != "libfuzzer" or options.packaged_capnp or options.coverage or options.minimise):
        fail("--campaign goes with targets, --minutes and --jobs only", 2)
    if options.campaign and options.seconds:
        print("quorumor: a campaign ignores --seconds; limit it with --minutes", file=sys.stderr)
    if options.packaged_capnp and options.engine != "libfuzzer":
        fail("--packaged-capnp goes with libFuzzer only", 2)
    if options.changed:
        unchanged = fuzz_campaign.unchanged_targets(known)
        sys.stdout.write("".join(f"{target}\n" for target in options.target or known if target not in unchanged))
        return 0
    if options.seeds:
        prepare(options)
        build("fuzz", ["make_seeds"])
        return subprocess.run(["build/fuzz/fuzz/make_seeds"]).returncode
    names = known if options.all or ((options.coverage or options.campaign) and not options.target) else options.target
    if options.list or len(sys.argv) == 1:
        sys.stdout.write("".join(f"{target:13} {describe(target)}\n" for target in known))
        return 0
    if not names:
        fail("name a target, or give --all; --list shows the targets", 2)
    prepare(options)
    if options.coverage:
        return cover(names, options.seeds_only)
    engine_name = "libfuzzer" if options.minimise else options.engine  # libFuzzer merges the inputs of both engines
    engine, version = ENGINES[engine_name], revision.version()
    if options.campaign:
        os.nice(19)
        digests = fuzz_sources.digests(names)
    if options.packaged_capnp:
        engine.preset = "asan"
    build(engine.preset, [f"fuzz_{name}" for name in names],
          () if options.packaged_capnp else fuzz_runs.instrumented_capnp(engine_name))
    if options.minimise:
        return minimise(names)
    if options.campaign:
        return campaign(names, options, version, digests)
    return drive(Once(names, options.seconds or 60, engine), options.jobs)


try:
    sys.exit(main())
except KeyboardInterrupt:
    sys.exit(130)
