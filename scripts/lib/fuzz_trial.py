"""Plants bugs and has the fuzzers look for them. See scripts/fuzz-trial."""
import argparse
import hashlib
import os
import re
import resource
import shutil
import subprocess
import sys
import tempfile

import fuzz_runs as fuzz

PLANTED, PROGRAMS = "tests/planted/fuzz", "build/fuzz-trial"
HUNT = f"{PROGRAMS}/hunt"
PRESET = fuzz.Run.preset  # the build of scripts/fuzz: the trial judges the programs that people run


class Bug:
    """A patch. Its first line is `fuzz TARGET: what is wrong then`."""

    def __init__(self, name):
        self.name, self.patch, self.program = name, os.path.abspath(f"{PLANTED}/{name}.patch"), f"{PROGRAMS}/{name}"
        with open(self.patch, encoding="utf-8") as text:
            head = re.match(r"fuzz (\w+): .", text.readline())
        if not head or head[1] not in fuzz.targets():
            fuzz.fail(f"{self.patch} does not begin with `fuzz TARGET: `")
        self.target = head[1]


def build_with(bug):
    """Builds the target where the checkout has the bug. An overlay makes that: the checkout itself does not change, its
    build stays valid, and so each bug compiles the unit that it touches and no more."""
    with tempfile.TemporaryDirectory(prefix="quorumor-trial-") as layers:
        for layer in ("changes", "work"):
            os.mkdir(f"{layers}/{layer}")
        script = """set -e
            mount -t overlay overlay -o "lowerdir=$1,upperdir=$2/changes,workdir=$2/work" "$1"
            cd "$1"
            patch --silent --forward -p1 <"$3"
            cmake --build --preset "$4" --target "fuzz_$5" """
        as_root = [] if os.geteuid() == 0 else ["--map-root-user"]
        done = subprocess.run(["unshare", "--mount", *as_root, "sh", "-c", script, "sh", fuzz.ROOT, layers, bug.patch,
                               PRESET, bug.target], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        if done.returncode != 0:
            fuzz.fail(f"{bug.name} cannot be planted:\n{done.stdout[-3000:]}")
        shutil.copy(f"{layers}/changes/build/{PRESET}/fuzz/fuzz_{bug.target}", bug.program)


def processor_time():
    """Of all processes that this one has started and that have ended, in seconds."""
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


NOISE = re.compile(r"^==\d+== ?|^SUMMARY: |ERROR: |^quorumor: | on (unknown )?address.*| /usr/.*| trying to.*| \((malloc|used).*| \(\S+:\d+\)$")


def brief(said):
    """What was found, without process, address and place; fit for a table."""
    return NOISE.sub("", said).replace("|", "\\|")


class Hunt:
    """Fuzzes from the committed seeds. Seeds that show the bug are counted, and taken away: then it is the fuzzer's turn."""

    def __init__(self, target, program, seconds):
        self.target, self.program = target, program
        self.said, self.seeds_that_show_it, self.found_after = None, 0, None
        shutil.rmtree(HUNT, ignore_errors=True)  # not where other runs have grown their inputs
        shutil.copytree(f"fuzz/corpus/{target}", f"{HUNT}/seeds")
        while self.run_once(seconds):
            self.seeds_that_show_it += 1

    def run_once(self, seconds):
        """True if it has ended with a seed, which is gone now."""
        before = processor_time()
        run = fuzz.Run(self.target, seconds, self.program, HUNT, f"{HUNT}/seeds")
        run.wait()
        found = run.findings()
        if not run.finding_count():
            return False
        self.said = brief((run.said() or [f"it ended with {run.process.returncode}"])[0])
        is_seed = "INITED" not in run.text()  # libFuzzer says that after the last seed
        if is_seed and found and forget_seed(found[0].rpartition("-")[2]):
            return True
        if found and not is_seed:
            self.found_after = f"{processor_time() - before:.0f} s"
        for name in found:
            check_is_planted(self.target, f"{run.found}/{name}", run.environment())
        return False


def check_is_planted(target, path, environment):
    """Exits if the input also fails, or is also slow, without the planted bug."""
    program = fuzz.Run.program_of(target)
    is_slow = os.path.basename(path).startswith(("slow-unit-", "timeout-"))
    limit = ["prlimit", f"--cpu={fuzz.SLOW}"] if is_slow else []
    if subprocess.run([*limit, program, f"-timeout={30 * fuzz.TIMEOUT}", path], env=environment, capture_output=True,
                      check=False).returncode:
        fuzz.fail(f"{target} has found a bug that nobody planted; to see it: {program} {path}")


def forget_seed(digest):
    """Removes the seed that a finding is named after, under each of its names; false if there is none."""
    removed = False
    for seed in os.scandir(f"{HUNT}/seeds"):
        with open(seed, "rb") as file:
            is_it = hashlib.sha1(file.read()).hexdigest() == digest
        if is_it:
            os.remove(seed)
            removed = True
    return removed


def hunt_all(bugs, seconds):
    os.makedirs(PROGRAMS, exist_ok=True)
    targets = sorted({bug.target for bug in bugs})
    fuzz.build(PRESET, [f"fuzz_{target}" for target in targets], fuzz.instrumented_capnp())
    for target in targets:
        if said := Hunt(target, fuzz.Run.program_of(target), 1).said:
            fuzz.fail(f"{target} finds something without any planted bug: {said}")
    print("| planted bug | target | seeds that show it | without them | what the target says |\n|---|---|---|---|---|", flush=True)
    found = 0
    for bug in bugs:
        build_with(bug)
        hunt = Hunt(bug.target, bug.program, seconds)
        found += hunt.found_after is not None
        print(f"| {bug.name} | `{bug.target}` | {hunt.seeds_that_show_it or ''} | {hunt.found_after or 'not found'} | "
              f"{hunt.said or ''} |", flush=True)
    print(f"\n{found} of {len(bugs)} bugs found")
    return 0 if found == len(bugs) else 1


def main():
    parser = argparse.ArgumentParser(prog="scripts/fuzz-trial", description="Plants bugs, and has the fuzzers look for them.")
    parser.add_argument("bug", nargs="*", help=f"some of {PLANTED}; default: all")
    parser.add_argument("--seconds", type=int, default=300, help="for each bug (default: 300)")
    options = parser.parse_args()
    os.chdir(fuzz.ROOT)
    known = sorted(n.removesuffix(".patch") for n in os.listdir(PLANTED))
    if unknown := [n for n in options.bug if n not in known]:
        fuzz.fail(f"no such bug: {unknown[0]}; {PLANTED} has {', '.join(known)}", 2)
    return hunt_all([Bug(name) for name in options.bug or known], options.seconds)


if __name__ == "__main__":
    sys.exit(main())
