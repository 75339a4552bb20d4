"""Runs the linters for scripts/lint, from the root of the checkout.

C++ gets clang-format and clang-tidy, shell scripts get shellcheck, and Python gets flake8. Python outside tests/ also
gets mypy --strict. C gets clang-format and clang-tidy's analyzer, and JavaScript gets tsc and eslint. Go gets gofmt;
`go vet` needs the built library, so the test go_module runs it. Files listed in lint_exempt.txt are left out; when you
move such a file, move its line too.
"""
import argparse
import concurrent.futures
import functools
import os
import pathlib
import subprocess
import sys
import textwrap
from typing import Callable

import lint_tidy

EXEMPT = pathlib.Path("scripts/lib/lint_exempt.txt")


def is_shell(path: str) -> bool:
    with open(path, "rb") as file:
        first = file.readline(200)
    return path.endswith(".sh") or (first.startswith(b"#!") and first.rstrip().endswith(b"sh"))


def is_python(path: str) -> bool:
    with open(path, "rb") as file:
        first = file.readline(200)
    return path.endswith(".py") or (first.startswith(b"#!") and b"python" in first)


def fast_commands(paths: list[str]) -> list[list[str]]:
    """All checks except clang-tidy. A linter gets all its files at once, because its start takes most of the time."""
    python = [path for path in paths if is_python(path)]
    linters = [
        ([lint_tidy.llvm_tool("clang-format"), "--dry-run", "-Werror"],
         [path for path in paths if path.endswith((*lint_tidy.SUFFIXES, ".c"))]),
        (["flake8", "--max-line-length=120"], python),
        (["shellcheck", "--external-sources"], [path for path in paths if is_shell(path)]),
        # gofmt's exit code ignores differences.
        (["sh", "-c", '! gofmt -d "$@" 2>&1 | grep .', "sh"], [path for path in paths if path.endswith(".go")]),
    ]
    commands = [[*linter, *files] for linter, files in linters if files]
    if any(path.endswith((".js", ".mjs")) for path in paths):
        commands.append(["scripts/lib/lint_js/run"])
    # One mypy for each file, because scripts of different folders may have the same module name.
    return commands + [["env", "MYPYPATH=bindings/python", "mypy", "--strict", "--follow-imports=silent",
                        f"--cache-dir=build/mypy/{path}", path] for path in python if not path.startswith("tests/")]


def tidy_c(path: str) -> list[str]:
    # One check demands C11's optional functions such as snprintf_s, which glibc lacks.
    config = "{Checks: 'clang-analyzer-*,-clang-analyzer-security.insecureAPI.DeprecatedOrUnsafeBufferHandling'}"
    return [lint_tidy.llvm_tool("clang-tidy"), "--quiet", f"--config={config}", "--warnings-as-errors=*", path, "--",
            "-std=c23", "-Iinclude", "-Wall", "-Wextra"]


def changed_since(commit: str, paths: list[str]) -> list[str]:
    """All paths if the checkout lacks the commit, as a shallow clone does."""
    known = subprocess.run(["git", "ls-tree", "-rz", "--name-only", commit], capture_output=True, text=True).stdout
    changed = subprocess.run(["git", "diff", "-z", "--name-only", commit, "--"], capture_output=True, text=True).stdout
    unchanged = set(known.split("\0")) - set(changed.split("\0"))
    return [path for path in paths if path not in unchanged]


def files_to_lint() -> list[str]:
    listed = subprocess.run(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
                            capture_output=True, text=True, check=True).stdout.split("\0")
    present = {path for path in listed if os.path.isfile(path) and not path.startswith("fuzz/corpus/")}
    exempt = {line for line in EXEMPT.read_text().splitlines() if line and not line.startswith("#")}
    if exempt - present:
        sys.exit(f"{EXEMPT} lists files that do not exist; move or remove: {' '.join(sorted(exempt - present))}")
    return sorted(present - exempt)


def findings_of(command: list[str]) -> str:
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")
    return "" if done.returncode == 0 else f"$ {textwrap.shorten(' '.join(command), 120)}\n{done.stdout}"


def main() -> int:
    parser = argparse.ArgumentParser(prog="scripts/lint", description="Lints all new sources, or the given files.")
    parser.add_argument("--only", choices=["fast", "tidy", "matchers"],
                        help="run only the fast linters, only clang-tidy, or only clang-tidy without its analyzer")
    parser.add_argument("--since", metavar="COMMIT", help="skip the files that have not changed since this commit")
    parser.add_argument("files", nargs="*", help="paths from the root of the checkout")
    options = parser.parse_args()
    for path in options.files:
        if not os.path.isfile(path):
            sys.exit(f"{path}: no such file; give paths from the root of the checkout")
    paths = options.files or files_to_lint()
    if options.since:
        paths = changed_since(options.since, paths)
    checks: list[Callable[[], str]] = []
    if options.only in (None, "fast"):
        checks += [functools.partial(findings_of, command) for command in fast_commands(paths)]
    if options.only != "fast":
        checks += [functools.partial(findings_of, tidy_c(path)) for path in paths if path.endswith(".c")]
    batches = [] if options.only == "fast" else lint_tidy.read_batches(paths)
    if batches:
        checks += lint_tidy.stale_checks(batches, with_analyzer=options.only != "matchers")
    failed = 0
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        for future in concurrent.futures.as_completed([pool.submit(check) for check in checks]):
            if findings := future.result():
                failed += 1
                print(findings, flush=True)
    print(f"lint: {len(checks)} checks, {failed} with findings")
    return 1 if failed or not (checks or batches or options.since) else 0


if __name__ == "__main__":
    sys.exit(main())
