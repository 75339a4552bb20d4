"""Runs the linters for scripts/lint, from the root of the checkout.

C++ gets clang-format and clang-tidy, shell scripts get shellcheck, and Python gets flake8. Python outside tests/ also
gets mypy --strict. Files listed in lint_exempt.txt are left out; when you move such a file, move its line too.
"""
import concurrent.futures
import os
import pathlib
import subprocess
import sys

EXEMPT = pathlib.Path("scripts/lib/lint_exempt.txt")
COMPILE = ["-xc++", "-std=c++20", "-I.", "-Iinclude", "-Itests", "-isystem", "build/release/wire/schema",
           "-DSPDLOG_FMT_EXTERNAL", "-Wno-pragma-once-outside-header"]


def is_shell(path: str) -> bool:
    with open(path, "rb") as file:
        first = file.readline(200)
    return path.endswith(".sh") or (first.startswith(b"#!") and first.rstrip().endswith(b"sh"))


def commands_for(path: str) -> list[list[str]]:
    is_test = path.startswith("tests/")
    if path.endswith((".cpp", ".h")):
        # The static analyzer follows every branch of doctest's macros, which takes minutes for one test file.
        checks = ["--checks=-clang-analyzer-*,-readability-function-size"] if is_test else []
        return [["clang-format-14", "--dry-run", "-Werror", path],
                ["clang-tidy-14", "--quiet", "--warnings-as-errors=*", *checks, path, "--", *COMPILE]]
    if path.endswith(".py"):
        mypy = ["mypy", "--strict", "--follow-imports=silent", "--cache-dir=/dev/null", path]
        return [["flake8", "--max-line-length=120", path]] + ([] if is_test else [mypy])
    return [["shellcheck", "--external-sources", path]] if is_shell(path) else []


def files_to_lint() -> list[str]:
    listed = subprocess.run(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
                            capture_output=True, text=True, check=True).stdout.split("\0")
    present = {path for path in listed if os.path.isfile(path) and not path.startswith("fuzz/corpus/")}
    exempt = {line for line in EXEMPT.read_text().splitlines() if line and not line.startswith("#")}
    if exempt - present:
        sys.exit(f"{EXEMPT} lists files that do not exist; move or remove: {' '.join(sorted(exempt - present))}")
    return sorted(present - exempt)


def run(command: list[str]) -> bool:
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")
    if done.returncode != 0:
        print(f"$ {' '.join(command)}\n{done.stdout}", flush=True)
    return done.returncode == 0


def main() -> int:
    for path in sys.argv[1:]:
        if not os.path.isfile(path):
            sys.exit(f"{path}: no such file; give paths from the root of the checkout")
    commands = [command for path in sys.argv[1:] or files_to_lint() for command in commands_for(path)]
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        failed = list(pool.map(run, commands)).count(False)
    print(f"lint: {len(commands)} checks, {failed} with findings")
    return 1 if failed or not commands else 0


if __name__ == "__main__":
    sys.exit(main())
