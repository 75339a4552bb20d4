"""The stages of scripts/test, and the depths at which they run. cmake/Tests.cmake explains ctest's labels."""
import argparse
import os
import random
import subprocess
import sys

import stage_runner
from stage_runner import Stage

LAST_RELEASE = "565752de"  # 0.7
SEED = random.randrange(10**9)
FUZZ_SECONDS = os.environ.get("QUORUMOR_FUZZ_SECONDS") or "10"
SWARM = f"build/release/bin/quorumor-sim swarm --first-seed {SEED} --seeds 200 --fast-crypto --quiet"
THREADED = ["node_io", "node_embed", "node_embed_admin", "node_embed_asio", "node_embed_data", "node_embed_exit",
            "node_embed_polled", "node_embed_tasks", "agent_handlers", "crypto"]
WIRE_TARGETS = ["envelope", "links", "ring", "message", "introduction", "stream"]  # those of replay_wire
AGENTS_NEED = "--with-namespaces --with-curl"
MORE_AGENTS_NEED = (f"{AGENTS_NEED} --with-clang --with-serf --with-strace --with-shells --with-prometheus "
                    "--with-proxies --with-languages --with-browser --with-softhsm --with-ml-kem")

LINT = Stage("lint", "the fast linters", ["scripts/lint --only fast", "python3 tests/tidy.py"], "--with-lint")
FAST_UNIT = Stage("fast-unit", "the fast unit tests and the fuzz corpora",
                  ["ctest --preset release -LE 'e2e|simulator|slow|full'"], build="release unit_tests")

# Stages of real agents come early, because the builds for later stages run while they wait.
DEFAULT = [
    LINT,
    Stage("agents", "real agents in each main job", ["ctest --preset release -L main"], AGENTS_NEED,
          "release products"),
    Stage("simulator", "every attack once, and the swarms", ["ctest --preset release -L simulator -LE full"],
          build="release quorumor-sim"),
    Stage("unit", "all unit tests and the fuzz corpora", ["ctest --preset release -LE 'e2e|simulator|full'"],
          build="release unit_tests"),
]

CI = [
    *DEFAULT,
    Stage("more-agents", "the other tests of real agents", ["ctest --preset release -L e2e -LE 'main|full'"],
          MORE_AGENTS_NEED, "release products"),
    Stage("wire-sanitized", "the corpora of the wire decoders with ASan and UBSan",
          [f"build/asan/fuzz/replay_wire {name} fuzz/corpus/{name}" for name in WIRE_TARGETS], "--with-clang",
          "asan replay_wire"),
    Stage("tidy", "clang-tidy without its analyzer, on the files that changed since the last release",
          [f"scripts/lint --only matchers --since {LAST_RELEASE}"], "--with-tidy"),
    Stage("newest-boost", "the syntax with the newest Boost, where micromamba exists",
          ["scripts/toolchain-test syntax"]),
]

FULL = [
    *CI,
    Stage("sanitized", "the unit tests and the fuzz corpora with ASan and UBSan",
          ["ctest --preset asan -LE 'simulator|full'"], "--with-clang --with-llvm --with-serf", "asan all"),
    Stage("sanitized-long", "long runs with ASan and UBSan", ["ctest --preset asan -L full -LE simulator"],
          "--with-clang", "asan all"),
    Stage("threads", "the threaded parts with TSan", [f"ctest --preset tsan -R '^{name}$'" for name in THREADED],
          "--with-clang --with-llvm", "tsan " + " ".join(f"test_{name}" for name in THREADED)),
    Stage("small-units", "the dev preset, which finds a missing #include", ["ctest --preset dev -R '^base$'"],
          "--with-clang", "dev all"),
    Stage("long", "all scenarios, and long runs of real agents", ["ctest --preset release -L full"],
          MORE_AGENTS_NEED, "release all"),
    Stage("new-seeds", "the swarms and real agents, with new seeds",
          [SWARM, f"{SWARM} --views --nodes-most 8", f"{SWARM} --operations",
           f"tests/e2e/run random_faults build/release/bin/quorumor --seed {SEED} --steps 100"],
          build="release quorumor quorumor-sim"),
    # These scripts build for themselves, so they come after the last build above.
    Stage("analyzer", "clang-tidy with its analyzer, on all files", ["scripts/lint --only tidy"]),
    Stage("liars", "liars with roles, and the worst liars among 300 members and as 30 of 100",
          ["scripts/liars --roles", "scripts/liars --large"]),
    Stage("models", "the Spin and ProVerif models", ["scripts/model"]),
    Stage("fuzz", "all fuzzers, for QUORUMOR_FUZZ_SECONDS (default: 10) each",
          [f"scripts/fuzz --all --seconds {FUZZ_SECONDS} --jobs 2 --packaged-capnp"]),
    Stage("upgrade", "a rolling upgrade from the last release", ["scripts/upgrade-test"]),
    Stage("newest", "the build and the demo with conda-forge's compiler, CMake and libraries",
          ["scripts/toolchain-test newest"]),
    Stage("examples", "the C++ examples with the static and the shared library, and with two versions of Boost",
          ["scripts/toolchain-test examples"]),
    Stage("packages", "the packages, also under systemd", ["scripts/package-test"]),
    Stage("static", "the static program in a bare root, its .rpm and its idle cost", ["scripts/static-test"]),
    Stage("arm64", "the static program for arm64 under qemu, also with native agents", ["scripts/arm64-test"]),
    Stage("armv7", "the wire and storage tests on 32 bits under qemu", ["scripts/armv7-test"]),
    Stage("containers", "the image, the Compose file and the Helm chart", ["scripts/container-test"]),
    Stage("planted", "the planted bugs that the release record lacks", ["scripts/planted --record"],
          records_itself=True),
]

DEPTHS = {"quick": [LINT, FAST_UNIT], "default": DEFAULT, "ci": CI, "full": FULL}
ALL = [LINT, FAST_UNIT, *FULL[1:]]


def list_stages() -> str:
    lines = ["stages, each with the first depth that runs it:"]
    for stage in ALL:
        depth = next(name for name, stages in DEPTHS.items() if stage in stages)
        lines.append(f"  {stage.name:16}{depth:9}{stage.purpose}")
    return "\n".join(lines)


def chosen_stages() -> tuple[list[Stage], bool]:
    """Also returns whether the run uses the release record."""
    parser = argparse.ArgumentParser(prog="scripts/test", epilog=list_stages(),
                                     description="Runs the default stages, another depth, or the named stages.",
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    choice = parser.add_mutually_exclusive_group()
    for depth, meaning in (("quick", "only the linters and the fast unit tests"), ("ci", "the default stages and CI's"),
                           ("full", "all that tests/release_record.txt lacks; needs root, and takes hours")):
        choice.add_argument(f"--{depth}", dest="depth", action="store_const", const=depth, help=meaning)
    choice.add_argument("names", nargs="*", default=[], metavar="STAGE", help="run only these")
    parser.add_argument("--record", action="store_true",
                        help="skip what tests/release_record.txt has, and add what passes, as --full does")
    options = parser.parse_args()
    for name in set(options.names) - {stage.name for stage in ALL}:
        parser.exit(2, f"quorumor: no stage is called '{name}'; scripts/test --help lists them\n")
    stages = [stage for stage in ALL if stage.name in options.names] or DEPTHS[options.depth or "default"]
    return stages, options.record or stages is FULL


def main() -> int:
    stages, uses_record = chosen_stages()
    needs = dict.fromkeys(word for stage in stages for word in stage.needs.split())
    if code := subprocess.run(["scripts/prepare", *needs]).returncode:
        return code
    return stage_runner.run_unrecorded(stages) if uses_record else stage_runner.run(stages)


if __name__ == "__main__":
    sys.exit(main())
