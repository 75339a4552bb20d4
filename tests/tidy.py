"""The house rules as a test: who may include whom, sizes, purity of the core, names of machines. Limits only shrink."""
import collections
import graphlib
import os
import re
import subprocess
import sys

ROOT = os.path.abspath(sys.argv[1] if len(sys.argv) > 1 else os.path.join(os.path.dirname(__file__), ".."))
FUNCTION_MAX, LINE_MAX = 70, 120

LAYERS = "base crypto wire membership defense services pki node bindings agent cli sim".split()  # lowest first
# Lower layers that are forbidden too: the core touches no file, and the authority needs no protocol core.
APART = {"node/core/": "pki/", "pki/": "membership/"}
# Modules must not include each other in a cycle.
MODULE = re.compile(r"(membership|defense|services)/.+/|(node|sim)/\w+/")
PURE = ("base", "crypto", "wire", "membership", "defense", "services", "node/core", "sim")
IMPURE = re.compile(r"(steady_clock|system_clock|high_resolution_clock)\b|random_device|std::rand\b|gettimeofday|"
                    r"clock_gettime|boost/asio|<fstream>|<thread>|std::uniform_|std::shuffle")
IMPURE_ROOMS = ("sim/cli/",)  # files, processes, a progress bar: around the world, not in it
CLI_FILE_WITH_PATHS = "cli/dashboard/gate.cpp"  # it forwards the paths that a browser asks for
problems = []
modules_used = collections.defaultdict(set)


def complain(path, line, text):
    problems.append(f"{path}:{line}: {text}")


def files():
    listed = subprocess.run(["git", "-C", ROOT, "ls-files", "-co", "--exclude-standard"],
                            capture_output=True, text=True, check=True).stdout.split("\n")
    return [f for f in listed if f and os.path.isfile(os.path.join(ROOT, f))]


def check_includes(path, lines):
    layer = path.split("/")[0]
    if layer not in LAYERS:
        return
    for number, line in enumerate(lines, 1):
        found = re.match(r'\s*#include "([^"]+)"', line) or re.match(rf"\s*#include <((?:{'|'.join(LAYERS)})/.+)>", line)
        if not found:
            continue
        target = found.group(1)
        if target == "quorumor.capnp.h":  # generated
            if layer != "wire":
                complain(path, number, f"{layer} must not include the schema")
        elif ".." in target or target.startswith(".") or "/" not in target:
            complain(path, number, f'include "{target}" by its full path')
        elif target.split("/")[0] in [*LAYERS[LAYERS.index(layer) + 1:], "tests", "fuzz"]:
            complain(path, number, f'"{target}" is in a higher layer: declare an interface in {layer}/ instead')
        elif any(path.startswith(user) and target.startswith(used) for user, used in APART.items()):
            complain(path, number, f'"{target}" must stay out of {os.path.dirname(path)}/')
        elif (user := MODULE.match(path)) and (used := MODULE.match(target)) and user[0] != used[0]:
            modules_used[user[0]].add(used[0])


def check_cycles():
    try:
        graphlib.TopologicalSorter(modules_used).prepare()
    except graphlib.CycleError as error:
        cycle = error.args[1][::-1]
        complain(cycle[0], 0, f"a cycle of includes: {' -> '.join(cycle)}")


def check_purity(path, lines):
    if not path.startswith(PURE) or path.startswith(IMPURE_ROOMS):
        return
    for number, line in enumerate(lines, 1):
        if IMPURE.search(line.split("//")[0]):
            complain(path, number, "clock, entropy, file or socket in or below the core")
        if "randombytes" in line and path != "crypto/primitives/drbg.cpp":
            complain(path, number, "entropy outside crypto/primitives/drbg.cpp")


def check_magics(path, lines):
    """Tests and fuzz targets spell magics out, so that they notice when one changes."""
    if path.split("/")[0] not in LAYERS or path == "base/magics.h":
        return
    for number, line in enumerate(lines, 1):
        if re.search(r'"Q[A-Z]{4}[A-Z0-9+]?"|ContainerWriter \w+\(\w+, "', line.split("//")[0]):
            complain(path, number, "a file's magic: define it in base/magics.h")


def check_sizes(path, lines):
    opened = None
    for number, line in enumerate(lines, 1):
        if len(line) > LINE_MAX:
            complain(path, number, f"{len(line)} columns (at most {LINE_MAX})")
        # A function's body at namespace or class level: a line that ends in '{' and holds a ')' opens it, the same
        # indent and '}' closes it.
        if opened is None and re.search(r"\)[^;]*\{$", line) and not re.match(r"\s*(if|for|while|switch|namespace)\b", line):
            indent = len(line) - len(line.lstrip())
            if indent <= 2:
                opened = (number, indent)
        elif opened is not None and line.startswith(" " * opened[1] + "}"):
            if number - opened[0] + 1 > FUNCTION_MAX:
                complain(path, opened[0], f"function of {number - opened[0] + 1} lines (at most {FUNCTION_MAX})")
            opened = None


def check_words(path, text):
    for number, line in enumerate(text.split("\n"), 1):
        if re.search(r"\b(TODO|FIXME|XXX|HACK)\b", line) and not path.endswith("tidy.py"):
            complain(path, number, "unfinished business: finish it, or write it down in docs/reference/limits.md")
        if re.search(r"(^|[\s\"'(=])/(home|root|Users|work)/", line) and not path.endswith("tidy.py"):
            complain(path, number, "a path of one machine")


def check_sleeps(path, lines):
    if not path.startswith("tests/") or path.startswith("tests/e2e/"):
        return
    for number, line in enumerate(lines, 1):
        if re.search(r"sleep_for|sleep_until|usleep\(|nanosleep", line):
            complain(path, number, "a sleep in a test outside tests/e2e: use virtual time")


def check_api_paths(path, lines):
    if not path.startswith("cli/") or path == CLI_FILE_WITH_PATHS:
        return
    for number, line in enumerate(lines, 1):
        if "/v1/" in line:
            complain(path, number, "a literal path of the API: pass the operation to call_agent or request_of")


def check_planted():
    """Planted bugs are patches of this tree: one that does not apply plants nothing (scripts/planted, scripts/fuzz-trial)."""
    for path in sorted(path for path in files() if path.startswith("tests/planted/")):
        if subprocess.run(["git", "-C", ROOT, "apply", "--check", os.path.join(ROOT, path)], capture_output=True).returncode:
            complain(path, 1, "does not apply any more: make the patch again")


def main():
    checked = 0
    check_planted()
    for path in files():
        full = os.path.join(ROOT, path)
        try:
            text = open(full, encoding="utf-8").read()
        except UnicodeDecodeError:
            continue
        if path.startswith(("fuzz/corpus/", "LICENSE")):
            continue
        check_words(path, text)
        if not path.endswith((".cpp", ".h")):
            continue
        checked += 1
        lines = text.split("\n")[:-1]
        check_includes(path, lines)
        check_purity(path, lines)
        check_magics(path, lines)
        check_sleeps(path, lines)
        check_api_paths(path, lines)
        if not path.startswith("tests/") or path.startswith("tests/support/"):
            check_sizes(path, lines)
        if path.endswith(".h") and "#pragma once" not in text:
            complain(path, 1, "no #pragma once")
    check_cycles()
    if checked < 50:
        complain(ROOT, 0, f"only {checked} source files found: this checked nothing")
    for p in problems:
        print(p)
    print(f"{checked} files, {len(problems)} problems")
    return 1 if problems else 0


sys.exit(main())
