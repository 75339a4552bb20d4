#!/usr/bin/env python3
"""Runs every scenario that comes with quorumor-sim, in each arm that it expects something of, and demands exit code 0.

    scenarios.py PATH_TO_QUORUMOR_SIM FOLDER_OF_SCENARIOS [--defended-attacks]

Those of more than 40 members run once, the others as often as they say. Folder paper/ is left out: those are sized as
published, and scripts/figures runs them. So is long/: hours of virtual time, minutes each.

--defended-attacks runs only the folder attacks/, with all defenses and one seed. Those in CONTROLS also run
without one defense, where the attack must succeed.
"""
import concurrent.futures
import os
import pathlib
import subprocess
import sys
import tomllib

MEMBERS_FEW = 40
CONTROLS = {"authority-thief": "cluster.succession=false"}


def arms(scenario):
    yield "quorumor"
    if "expect_undefended" in scenario:
        yield "swim+lifeguard"


def jobs(folder):
    for file in sorted(folder.rglob("*.toml")):
        name = file.relative_to(folder).with_suffix("").as_posix()
        if name.startswith(("paper/", "long/")):
            continue
        scenario = tomllib.loads(file.read_text())
        for arm in arms(scenario):
            words = ["run", name, "--quiet", "--fast-crypto", "--jobs", "1", "--set", f"cluster.protocol={arm}"]
            if scenario["cluster"]["nodes"] > MEMBERS_FEW:
                words += ["--runs", "1"]
            yield words


def defended_attacks(folder):
    for file in sorted(folder.glob("attacks/*.toml")):
        words = ["run", f"attacks/{file.stem}", "--quiet", "--fast-crypto", "--jobs", "1", "--runs", "1"]
        yield words
        if file.stem in CONTROLS:
            yield [*words, "--set", CONTROLS[file.stem]]


def main():
    program, folder = sys.argv[1], pathlib.Path(sys.argv[2])
    chosen = defended_attacks if sys.argv[3:] == ["--defended-attacks"] else jobs
    run = lambda words: (words, subprocess.run([program, *words], capture_output=True, text=True))
    count = failed = 0
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        for words, done in pool.map(run, chosen(folder)):
            count += 1
            if done.returncode != 0:
                failed += 1
                print(f"exit {done.returncode}: quorumor-sim {' '.join(words)}\n{done.stdout}{done.stderr}")
    print(f"{count} scenarios and arms, {failed} not passed")
    return 1 if failed or count == 0 else 0


if __name__ == "__main__":
    sys.exit(main())
