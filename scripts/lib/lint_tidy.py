"""Runs clang-tidy for lint.py.

Most of clang-tidy's time goes to the standard headers, so the sources of one directory are checked as one unit,
together with their own headers. A unit that passed is skipped until its preprocessed text or the checks change.
"""
import collections
import functools
import hashlib
import os
import pathlib
import re
import shutil
import subprocess
import tempfile

SUFFIXES = (".cpp", ".h")
COMPILE = ["-xc++", "-std=c++20", "-I.", "-Iinclude", "-Itests", "-Ifuzz/support",
           "-isystem", "build/asan/wire/schema", "-DSPDLOG_FMT_EXTERNAL", "-Wno-pragma-once-outside-header"]
PASSED = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "quorumor" / "lint"


def llvm_tool(name: str) -> str:
    """Version 14 where it is installed, because findings and formatting differ between versions."""
    return f"{name}-14" if shutil.which(f"{name}-14") else name


def batches(paths: list[str]) -> list[list[str]]:
    """A header without a source file of its name is a unit of its own, so that the analyzer enters its functions."""
    grouped = collections.defaultdict(list)
    for path in paths:
        if path.endswith(SUFFIXES):
            has_source = os.path.splitext(path)[0] + ".cpp" in paths
            grouped[os.path.dirname(path) if has_source else path].append(path)
    return sorted(grouped.values(), key=len, reverse=True)


def tidy_command(paths: list[str]) -> list[str]:
    command = [llvm_tool("clang-tidy"), "--quiet", "--config-file=.clang-tidy", "--warnings-as-errors=*",
               "--header-filter=(^|/)(" + "|".join(map(re.escape, paths)) + ")$"]
    if paths[0].startswith("tests/"):
        # The static analyzer follows every branch of doctest's macros, which takes minutes for one test file.
        command.append("--checks=-clang-analyzer-*,-readability-function-size")
    return command


def includes(paths: list[str]) -> str:
    return "".join(f'#include "{path}"  // NOLINT(bugprone-suspicious-include)\n' for path in paths)


def run_tidy(paths: list[str]) -> str:
    with tempfile.TemporaryDirectory() as directory:
        # The analyzer enters the included .cpp files only if the unit has this name.
        unit = pathlib.Path(directory, "UnifiedSource.cpp")
        unit.write_text(includes(paths))
        command = [*tidy_command(paths), paths[0] if len(paths) == 1 else str(unit), "--", *COMPILE]
        done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")
    return "" if done.returncode == 0 else f"clang-tidy {' '.join(paths)}\n{done.stdout}"


@functools.cache
def checks_in_force() -> bytes:
    version = subprocess.run([llvm_tool("clang-tidy"), "--version"], capture_output=True, check=True).stdout
    return version + pathlib.Path(".clang-tidy").read_bytes() + pathlib.Path(__file__).read_bytes()


def fingerprint(paths: list[str]) -> str:
    text = subprocess.run([llvm_tool("clang++"), *COMPILE, "-E", "-"], input=includes(paths).encode(),
                          capture_output=True)
    sources = b"".join(pathlib.Path(path).read_bytes() for path in paths)  # with comments and macro definitions
    return hashlib.sha256(checks_in_force() + sources + text.stdout + text.stderr).hexdigest()


def findings_of(batch: list[str]) -> str:
    stamp = PASSED / batch[0].replace("/", "-")
    current = fingerprint(batch)
    if stamp.is_file() and stamp.read_text() == current:
        return ""
    findings = run_tidy(batch)
    if "[clang-diagnostic-error]" in findings and len(batch) > 1:
        # Files of different programs may define the same name.
        findings = "".join(run_tidy([path]) for path in batch)
    if not findings:
        PASSED.mkdir(parents=True, exist_ok=True)
        stamp.write_text(current)
    return findings
