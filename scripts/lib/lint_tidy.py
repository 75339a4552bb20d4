"""Runs clang-tidy for lint.py, in two passes: the AST matchers, and the static analyzer.

A batch is the sources of one directory with their own headers, or one header without a source. A batch that has passed
is skipped until its preprocessed text or the checks change.

The matchers spend about 30 s of each unit in the system headers, so they check many batches as one unit. The analyzer
gets one batch at a time: it never analyzes a function on its own after inlining it, so more callers hide findings.
"""
import collections
import concurrent.futures
import contextlib
import dataclasses
import functools
import hashlib
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import time
from typing import Callable

SUFFIXES = (".cpp", ".h")
COMPILE = ["-xc++", "-std=c++23", "-I.", "-Iinclude", "-Itests", "-Ifuzz/support", "-isystem", "/usr/include/p11-kit-1",
           "-isystem", "build/lint", "-DSPDLOG_FMT_EXTERNAL", '-DQUORUMOR_SOURCE_DIR="."',
           "-Wno-pragma-once-outside-header"]
COMPILE_ERROR = "[clang-diagnostic-error]"
UNIT_LINES_MAX = 12_000
PASSED = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "quorumor" / "lint"
STAMP_SECONDS_MAX = 14 * 24 * 3600
STARTED = time.time()


@dataclasses.dataclass
class Batch:
    paths: list[str]
    lines: int
    fingerprint: str

    def is_test(self) -> bool:
        return self.paths[0].startswith("tests/")

    def stamp(self, checks: str) -> pathlib.Path:
        return PASSED / hashlib.sha256((self.fingerprint + checks).encode()).hexdigest()


def llvm_tool(name: str) -> str:
    """A fixed version where it is installed, because findings and formatting differ between versions."""
    versioned = f"{name}-{14 if name == 'clang-format' else 22}"
    return versioned if shutil.which(versioned) else name


@functools.cache
def ask_tidy(option: str) -> str:
    return subprocess.check_output([llvm_tool("clang-tidy"), "--config-file=.clang-tidy", option], text=True)


def matcher_checks(batch: Batch) -> str:
    return "-clang-analyzer-*" + (",-readability-function-size" if batch.is_test() else "")


def analyzer_checks() -> str:
    return ",".join(["-*", *re.findall(r"clang-analyzer-\S+", ask_tidy("--list-checks"))])


def includes(paths: list[str]) -> str:
    return "".join(f'#include "{path}"  // NOLINT(bugprone-suspicious-include)\n' for path in paths)


def run_clang(paths: list[str], *options: str) -> subprocess.CompletedProcess[bytes]:
    command = [llvm_tool("clang++"), *COMPILE, "-Wno-everything", *options, "-"]
    return subprocess.run(command, input=includes(paths).encode(), capture_output=True)


def run_tidy(paths: list[str], checks: str) -> subprocess.CompletedProcess[str]:
    with tempfile.TemporaryDirectory() as directory:
        # The analyzer enters the included .cpp files only if the unit has this name.
        unit = pathlib.Path(directory, "UnifiedSource.cpp")
        unit.write_text(includes(paths))
        command = [llvm_tool("clang-tidy"), "--quiet", "--config-file=.clang-tidy", "--warnings-as-errors=*",
                   "--header-filter=(^|/)(" + "|".join(map(re.escape, paths)) + ")$", f"--checks={checks}",
                   paths[0] if len(paths) == 1 else str(unit), "--", *COMPILE]
        return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")


def read_batch(paths: list[str]) -> Batch:
    sources = b"".join(pathlib.Path(path).read_bytes() for path in paths)  # with comments and macro definitions
    rules = ask_tidy("--version") + pathlib.Path(".clang-tidy").read_text() + pathlib.Path(__file__).read_text()
    done = run_clang(paths, "-E", "-P")
    text = re.sub(rb"\n\s+", b"\n", done.stdout).strip()  # a comment in another header leaves blank lines
    digest = hashlib.sha256((rules + includes(paths)).encode() + sources + text + done.stderr)
    return Batch(paths, sources.count(b"\n"), digest.hexdigest())


def read_batches(paths: list[str]) -> list[Batch]:
    """A header without a source file of its name is a batch of its own, so that the analyzer enters its functions."""
    grouped = collections.defaultdict(list)
    for path in paths:
        if path.endswith(SUFFIXES):
            has_source = os.path.splitext(path)[0] + ".cpp" in paths
            grouped[os.path.dirname(path) if has_source else path].append(path)
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        return list(pool.map(read_batch, grouped.values()))


def mark_passed(batch: Batch, checks: str) -> None:
    if all(os.path.getmtime(path) < STARTED for path in batch.paths):  # an edit has outdated the fingerprint otherwise
        batch.stamp(checks).touch()


def check_alone(batch: Batch, checks: str) -> str:
    runs = [run_tidy(batch.paths, checks)]
    if COMPILE_ERROR in runs[0].stdout and len(batch.paths) > 1:
        # Files of different programs may define the same name.
        runs = [run_tidy([path], checks) for path in batch.paths]
    if any(run.returncode for run in runs):
        return f"clang-tidy {' '.join(batch.paths)}\n" + "".join(run.stdout for run in runs if run.returncode)
    mark_passed(batch, checks)
    return ""


def paths_of(batches: list[Batch]) -> list[str]:
    return [path for batch in batches for path in batch.paths]


def joinable(batches: list[Batch]) -> int:
    """How many of the first batches form one unit. It ends before the first compile error, usually a reused name."""
    if len(batches) == 1:
        return 1
    owners = [index for index, batch in enumerate(batches) for _ in batch.paths]
    done = run_clang(paths_of(batches), "-fsyntax-only", "-Werror=macro-redefined", "-Wfatal-errors")
    line = re.search(rb"<stdin>:(\d+)", done.stderr)
    return max(1, owners[int(line[1]) - 1]) if line else len(batches)


def check_joined(batches: list[Batch]) -> str:
    """A batch with a finding is checked again alone, so that a failure does not depend on which batches were stale."""
    findings = ""
    while batches:
        count = joinable(batches)
        unit, batches = batches[:count], batches[count:]
        checks = matcher_checks(unit[0])
        run = run_tidy(paths_of(unit), checks) if count > 1 else None
        named = [batch for batch in unit if run and any(f"{path}:" in run.stdout for path in batch.paths)]
        is_complete = run and COMPILE_ERROR not in run.stdout and run.returncode == (1 if named else 0)
        for batch in unit:
            if is_complete and batch not in named:
                mark_passed(batch, checks)
            else:
                findings += check_alone(batch, checks)
    return findings


def is_stale(batch: Batch, checks: str) -> bool:
    """Also renews the batch's stamp, so that only unused stamps expire."""
    try:
        os.utime(batch.stamp(checks))
    except FileNotFoundError:
        return True
    return False


def remove_expired_stamps() -> None:
    for stamp in PASSED.iterdir():
        with contextlib.suppress(FileNotFoundError):  # another checkout has just removed it
            if stamp.stat().st_mtime < STARTED - STAMP_SECONDS_MAX:
                stamp.unlink()


def lines(*batches: Batch) -> int:
    return sum(batch.lines for batch in batches)


def stale_checks(batches: list[Batch], with_analyzer: bool) -> list[Callable[[], str]]:
    """The matchers come first, because they find the most. Within each pass, the longest checks come first."""
    PASSED.mkdir(parents=True, exist_ok=True)
    groups: list[list[Batch]] = []
    for batch in sorted(batches, key=lambda batch: (batch.is_test(), batch.paths)):  # neighbours share their headers
        if is_stale(batch, matcher_checks(batch)):
            if not groups or groups[-1][0].is_test() != batch.is_test() or lines(*groups[-1], batch) > UNIT_LINES_MAX:
                groups.append([])
            groups[-1].append(batch)
    groups.sort(key=lambda group: lines(*group), reverse=True)
    checks: list[Callable[[], str]] = [functools.partial(check_joined, group) for group in groups]
    for batch in sorted(batches, key=lines, reverse=True):
        # The analyzer follows every branch of doctest's macros, which takes minutes for one test file.
        if with_analyzer and not batch.is_test() and is_stale(batch, analyzer_checks()):
            checks.append(functools.partial(check_alone, batch, analyzer_checks()))
    remove_expired_stamps()
    return checks
