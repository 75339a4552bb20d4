"""Runs the simulated test of examples/cache, with and without its planted bug: cache_example.py CACHE_TEST"""
import os
import re
import resource
import subprocess
import sys

SPEED_MIN = 100  # simulated seconds for each second of CPU time


def run(*arguments, **variables):
    return subprocess.run([sys.argv[1], *arguments], env=dict(os.environ, **variables), capture_output=True, text=True)


def main():
    correct = run(QUORUMOR_SIM_SEEDS="3", QUORUMOR_SIM_TWICE="1")
    assert correct.returncode == 0, correct.stderr
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    speed = int(correct.stdout.split()[1]) / (used.ru_utime + used.ru_stime)
    print(f"{speed:.0f} times faster than real time")
    assert speed >= SPEED_MIN

    planted = run("--planted-bug")
    found = re.search(r"cache_test: .* owns but lacks .* QUORUMOR_SIM_SEED=(\d+)", planted.stderr)
    assert planted.returncode == 1 and found, planted.stderr
    repeated = run("--planted-bug", QUORUMOR_SIM_SEED=found[1], QUORUMOR_SIM_LOG="1")
    assert repeated.stderr.splitlines()[-1] == found[0], repeated.stderr
    assert "crash n" in repeated.stderr, repeated.stderr


if __name__ == "__main__":
    main()
