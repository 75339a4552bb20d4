"""`scripts/fuzz --coverage`: replays inputs in a build that counts lines, and reports what they reach."""
import glob
import json
import os
import re
import shutil
import subprocess
import sys

from fuzz_runs import ROOT, build, grown_folders

FOLDER, MEASURED, HANDLERS = "build/coverage", "fuzz/measured.txt", "fuzz/handlers.txt"
ELSEWHERE = "-ignore-filename-regex=^/usr/|/tests/|/fuzz/(support/|conversation/)?[^/]*$|/generated/"
CORE_ROOMS = re.compile(r"(node/core|(?:membership|defense|services)/\w+|wire|crypto|base)/")


def replay(names, seeds_only):
    """Leaves one profile of all inputs; returns the arguments that llvm-cov wants of it."""
    programs, profiles = [f"{FOLDER}/fuzz/fuzz_{name}" for name in names], f"{FOLDER}/profiles"
    shutil.rmtree(profiles, ignore_errors=True)
    for name, program in zip(names, programs):
        folders = [f"fuzz/corpus/{name}"] + ([] if seeds_only else grown_folders(name))
        subprocess.run([program, name, *folders], check=True,
                       stdout=subprocess.DEVNULL, env=dict(os.environ, LLVM_PROFILE_FILE=f"{profiles}/{name}.profraw"))
    merged = f"{FOLDER}/fuzz.profdata"
    subprocess.run(["llvm-profdata-22", "merge", "-o", merged, profiles], check=True)
    objects = [word for program in programs[1:] for word in ("-object", program)]
    return [programs[0], *objects, f"-instr-profile={merged}", ELSEWHERE]


def exported(common, form):
    return subprocess.run(["llvm-cov-22", "export", *common, f"-format={form}"], check=True, capture_output=True,
                          text=True).stdout


def source_of(path):
    return os.path.relpath(os.path.realpath(path), os.path.realpath(ROOT))


def lines_of(common):
    """Path -> line -> how often."""
    out, path = {}, None
    for line in exported(common, "lcov").splitlines():
        if line.startswith("SF:"):
            path = source_of(line[3:])
        elif found := re.match(r"DA:(\d+),(\d+)", line):
            out.setdefault(path, {})[int(found[1])] = int(found[2])
    return out


def branches_of(common):
    """Path -> place -> how often it was true, and false; those in macros apart. A template's instances are added up."""
    out = {}
    for file in json.loads(exported(common, "text"))["data"][0]["files"]:
        places = out.setdefault(source_of(file["filename"]), {})
        for branch in file["branches"]:
            true, false = places.get(tuple(branch[:4]), (0, 0))
            places[tuple(branch[:4])] = (true + branch[4], false + branch[5])
    return out


def percent(part, whole):
    return f"{100 * part / whole:.1f} %" if whole else "none"


def read_groups():
    """Group -> a pair of patterns for each line of fuzz/measured.txt: the paths, and the functions that do not count."""
    groups = {}
    with open(MEASURED, encoding="utf-8") as text:
        for line in map(str.strip, text):
            if line.startswith("["):
                group = groups[line[1:-1]] = []
            elif line and not line.startswith("#"):
                paths, *functions = line.split()
                group.append((paths, "|".join(functions)))
    return groups


def lines_in(functions, path):
    """The numbers of the lines of these functions. clang-format begins and ends a definition in the first column."""
    out, is_inside = set(), False
    with open(path, encoding="utf-8") as source:
        for number, line in enumerate(source, 1):
            if functions and re.match(rf"(?:\w[^(]* )?(?:{functions})\(.*[^;\n]$", line):
                is_inside = True
            if is_inside:
                out.add(number)
                is_inside = not re.match(r"}|\w.*}$", line)
    return out


def print_counts(name, counts):
    print(f"{name:48} lines {percent(*counts[:2]):>7}  branches {percent(*counts[2:]):>7}")


def count_file(path, functions, lines, branches, missing):
    """Lines reached, lines, branches taken, branches. Writes what no input has reached to `missing`."""
    left_out = lines_in(functions, path)
    reached = {line: n for line, n in lines.items() if line not in left_out}
    taken = {(at, way): n for at, both in branches.items() if at[0] not in left_out for way, n in zip(("true", "false"), both)}
    missing.writelines(f"{path}:{line}: never reached\n" for line, n in reached.items() if n == 0)
    missing.writelines(f"{path}:{at[0]}:{at[1]}: never {way}\n" for (at, way), n in taken.items() if n == 0)
    counts = [sum(n > 0 for n in reached.values()), len(reached), sum(n > 0 for n in taken.values()), len(taken)]
    print_counts(f"  {path}", counts)
    return counts


def report_measured(lines, branches):
    """The totals of the files that fuzz/measured.txt lists, and where something is missing."""
    everything = []
    with open(f"{FOLDER}/missing.txt", "w", encoding="utf-8") as missing:
        for group, patterns in read_groups().items():
            files = [count_file(path, functions, lines[path], branches[path], missing)
                     for paths, functions in patterns for path in sorted(lines) if re.fullmatch(paths, path)]
            if files:
                print_counts(group, [sum(column) for column in zip(*files)])
            everything += files
    print_counts("all that reads strange bytes", [sum(column) for column in zip([0] * 4, *everything)])
    print(f"What no input has reached there: {FOLDER}/missing.txt")


def read_handlers():
    """Folder of services/ -> the patterns that fuzz/handlers.txt has for it."""
    patterns = {}
    with open(HANDLERS, encoding="utf-8") as text:
        for words in map(str.split, text):
            if words and not words[0].startswith("#"):
                patterns.setdefault(words[0], []).extend(words[1:])
    return patterns


def handler_lines():
    """Service -> the path and number of each line that handles a peer's bytes. Exits if a listed function is gone."""
    patterns, out = read_handlers(), {}
    for folder in sorted(glob.glob("services/*/")):
        service, paths = folder.split("/")[1], glob.glob(f"{folder}**/*.*", recursive=True)
        for name in patterns["*"] + patterns.get(service, []):
            found = {(path, line) for path in paths for line in lines_in(rf"(?:\w+::)*{name}", path)}
            if not found and name not in patterns["*"]:
                sys.exit(f"{folder} has no function {name}; update {HANDLERS}")
            out.setdefault(service, set()).update(found)
    return out


def report_services(lines):
    """One row for each service that has handlers."""
    with open(f"{FOLDER}/missing-handlers.txt", "w", encoding="utf-8") as missing:
        for service, places in handler_lines().items():
            code = [(path, line) for path, line in sorted(places) if line in lines.get(path, {})]
            unreached = [f"{path}:{line}: never reached\n" for path, line in code if lines[path][line] == 0]
            missing.writelines(unreached)
            if code:
                share = percent(len(code) - len(unreached), len(code))
                print(f"{'handlers of services/' + service:48} lines {share:>7}  of {len(code):,}")
        print(f"What no input has reached there: {missing.name}")


def report_core(lines):
    """The lines of node/core and of each room under it."""
    rooms = {}
    for path, counts in lines.items():
        if room := CORE_ROOMS.match(path):
            rooms.setdefault(room[1], []).extend(n > 0 for n in counts.values())
    for room, reached in [*sorted(rooms.items()), ("node/core and the rooms under it", sum(rooms.values(), []))]:
        print(f"{room:48} lines {percent(sum(reached), len(reached)):>7}  of {len(reached):,}")


def cover(names, seeds_only):
    build("coverage", [f"fuzz_{name}" for name in names])
    common = replay(names, seeds_only)
    subprocess.run(["llvm-cov-22", "show", *common, "-format=html", f"-output-dir={FOLDER}/html",
                    "-show-line-counts-or-regions"], check=True, capture_output=True)
    lines = lines_of(common)
    report_measured(lines, branches_of(common))
    if "core" in names or "liar" in names:
        report_services(lines)
        report_core(lines)
    report = subprocess.run(["llvm-cov-22", "report", *common], check=True, capture_output=True, text=True).stdout
    total = report.strip().splitlines()[-1].split()
    print(f"{'all':48} lines {total[9]}, functions {total[6]}, branches {total[12]}; file by file: {FOLDER}/html/index.html")
