"""The logic of scripts/fuzz and of its campaign, mostly with a shell script in place of the engine."""
import contextlib
import glob
import io
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
import unittest.mock

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "scripts", "lib"))
import fuzz_campaign
import fuzz_coverage
import fuzz_runs
from fuzz_campaign import Campaign, read_points, seconds_of, summary
from fuzz_runs import AflRun, Run
from fuzz_session import Once, drive

LINE = "#7 NEW cov: 11 ft: 12 corp: 3/9b lim: 4 exec/s: 5 rss: 30Mb"
FAKE = """#!/bin/sh
for word; do case $word in -stop_file=*) stop=${word#*=};; esac; done
trap 'exit 72' INT
echo '%s L: 1/1 MS: 1 ChangeBit-'
%s
while [ ! -s "$stop" ]; do :; done
echo stat::number_of_executed_units: 9
"""
# With LATE, the leak is not that of one input: only the check at the end of the process sees it.
LEAKING = """#include <stdlib.h>
void* volatile kept;
__attribute__((constructor)) static void begin(void) { if (LATE) kept = malloc(16); }
int LLVMFuzzerTestOneInput(const char* input, size_t size) {
  if (!LATE && size > 0) kept = malloc(16);
  kept = 0;
  return 0;
}
"""
CRASH = "echo input >build/fuzz/findings/a/crash-1; exit 1"
PART = fuzz_campaign.PART_SECONDS = 0.05
Run.watched_every = 0.01


def write(path, text):
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)
    os.chmod(path, 0o755)


def install(**actions):
    for target, action in actions.items():
        write(Run.program_of(target), FAKE % (LINE, action))


def run(plan, jobs=1):
    with contextlib.redirect_stdout(io.StringIO()):
        return drive(plan, jobs)


def order():
    return "".join(point["target"] for point in read_points())


class FolderTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(folder.name)


class CampaignTest(FolderTest):
    def setUp(self):
        super().setUp()
        for path in ("build/fuzz/fuzz", "fuzz", "wire"):
            os.makedirs(path)
        for path in ("fuzz/b.cpp", "wire/frame.h", "wire/decode.cpp"):
            write(path, "int x;")
        write("fuzz/a.cpp", '#include "wire/frame.h"')
        install(a="", b="")

    def test_each_call_goes_on_with_the_target_that_has_the_least_time(self):
        for version in ("v1", "v2"):
            self.assertEqual(run(Campaign("ab", 100, PART, version), jobs=2), 0)
        self.assertEqual([(p["target"], p["version"], p["runs"], p["edges"], p["inputs"], p["line"]) for p in read_points()],
                         [("a", "v1", 9, 11, 3, LINE), ("b", "v2", 9, 11, 3, LINE)])

    def test_without_a_budget_the_campaign_ends_at_the_aim(self):
        run(Campaign("ab", 3 * PART, None, "v"), jobs=2)
        points = read_points()
        self.assertGreaterEqual(sum(seconds_of(points, target) for target in "ab"), 6 * PART - 1e-9)
        run(Campaign("ab", 3 * PART, None, "v"))
        self.assertEqual(read_points(), points)

    def test_a_change_of_code_is_shown_and_needs_a_new_campaign(self):
        for target in "ab":
            run(Campaign(target, PART, None, "v"))
        write("wire/decode.cpp", "// A comment.\nint  x;")
        self.assertEqual(fuzz_campaign.unchanged_targets("ab"), ["a", "b"])
        write("wire/decode.cpp", "int y;")
        rows = summary(read_points(), "abc", fuzz_campaign.unchanged_targets("ab"))[1]
        self.assertEqual([row[-1] for row in rows], ["changed", "unchanged", None])
        self.assertRegex(fuzz_campaign.report("ab"), r"\na +0\.0 +9 +11 +0 +v +changed\n")
        for target in "ab":
            run(Campaign(target, PART, None, "v"))
        self.assertEqual((order(), seconds_of(read_points(), "a")), ("aba", read_points()[-1]["cpu"]))

    def test_a_target_that_still_finds_edges_gets_more_time(self):
        campaign = Campaign("ab", 100, PART, "v")
        parts = (("a", 60, 10), ("a", 60, 10), ("b", 300, 10), ("b", 300, 60))
        fuzz_campaign.write_points([
            {"target": name, "cpu": cpu, "edges": edges, "findings": 0, "line": LINE, "code": campaign.code[name]}
            for name, cpu, edges in parts])
        run(campaign)
        self.assertEqual(order(), "aabbb")

    def test_waiting_for_the_processor_is_no_time(self):
        install(a="sleep 0.3")
        run(Campaign("a", PART, None, "v"))
        self.assertEqual(order(), "a")

    def test_a_finding_ends_its_target_and_resets_its_time(self):
        run(Campaign("a", PART, None, "v"))
        install(a=CRASH)
        self.assertEqual(run(Campaign("ab", 100, 20 * PART, "v")), 1)
        self.assertEqual(order().count("a"), 2)
        self.assertEqual(summary(read_points(), "ab", "a")[1][0], ["a", 0, 0, 11, 1, "v", "unchanged"])

    def test_a_finding_that_recurs_and_a_bare_failure_count(self):
        install(a=CRASH, b="exit 3")
        for _ in range(2):
            again = Run("a", 100)
            again.wait()
            self.assertEqual(again.findings(), ["crash-1"])
        self.assertEqual(run(Once("b", 100, Run)), 1)

    def test_an_input_that_seemed_slow_counts_only_if_it_is_slow_again(self):
        fuzz_runs.SLOW = 1
        for name, code in (("slow-unit-1", 0), ("timeout-1", 70)):
            for again, findings in (("exit 0", 0), (":", 1)):
                install(a=f'case "$1" in -timeout=*) {again};; *) echo >build/fuzz/findings/a/{name}; exit {code};; esac')
                self.assertEqual(run(Once("a", 100, Run)), findings, (name, again))

    @unittest.skipUnless(shutil.which("clang-22"), "needs libFuzzer")
    def test_a_leak_is_a_finding(self):
        os.makedirs("fuzz/corpus/a")
        for late in (0, 1):
            subprocess.run(["clang-22", "-fsanitize=fuzzer,address", f"-DLATE={late}", "-xc", "-", "-o", Run.program_of("a")],
                           input=LEAKING, text=True, check=True)
            leaking = Run("a", 0.3)
            leaking.wait()
            self.assertEqual(leaking.finding_count(), 1, late)
            self.assertIn("LeakSanitizer", leaking.said()[0])

    def test_an_interruption_keeps_the_part_and_is_no_finding(self):
        install(a="kill -TERM $PPID")
        self.assertEqual(run(Campaign("ab", 100, None, "v")), 130)
        self.assertEqual([(p["target"], p["findings"], p["line"]) for p in read_points()], [("a", 0, LINE)])

    def test_a_build_does_not_change_a_campaign(self):
        campaign = Campaign("a", PART, None, "v")
        install(a=CRASH)
        self.assertEqual(run(campaign), 0)


class AflTest(FolderTest):
    """`afl-fuzz` is a shell script here, and the target crashes or hangs if an input says so."""

    STATISTICS = "build/fuzz/grown/a.aflpp/default"

    def setUp(self):
        super().setUp()
        for path in ("bin", "fuzz/corpus/a", "build/aflpp/fuzz", f"{self.STATISTICS}/hangs"):
            os.makedirs(path)
        write("fuzz/corpus/a/fine", "fine")
        write(AflRun.program_of("a"), '#!/bin/sh\ngrep -q hang "$@" && exec sleep 9\n! grep -q crash "$@"\n')
        self.enterContext(unittest.mock.patch.dict(os.environ, PATH=f"{os.getcwd()}/bin:{os.environ['PATH']}"))
        self.enterContext(unittest.mock.patch.object(fuzz_runs, "TIMEOUT", 1))

    def run_afl(self, action):
        write("bin/afl-fuzz", f"#!/bin/sh\n{action}\n")
        afl = AflRun("a", 100)
        afl.wait()
        return afl

    def test_a_seed_that_crashes_is_a_finding(self):
        self.assertEqual(self.run_afl(":").finding_count(), 0)
        write("fuzz/corpus/a/found", "crash")
        self.assertEqual([name[:5] for name in self.run_afl(":").findings()], ["seed-"])

    def test_a_hang_is_explained(self):
        afl = self.run_afl(f"echo hang >{self.STATISTICS}/hangs/id:0")
        self.assertEqual((afl.finding_count(), afl.said()), (1, ["SUMMARY: the input runs for more than 1 seconds"]))

    def test_a_run_counts_its_own_inputs_only(self):
        for total, own in ((70, 70), (100, 30)):
            statistics = f"execs_done : {total}\\ncorpus_count : 2\\nedges_found : 5\\n"
            self.assertEqual(self.run_afl(f"printf '{statistics}' >{self.STATISTICS}/fuzzer_stats").runs, own)


class CorpusTest(unittest.TestCase):
    def test_the_committed_inputs_stay_small(self):
        total = sum(os.path.getsize(path) for path in glob.glob(f"{fuzz_runs.ROOT}/fuzz/corpus/*/*"))
        self.assertTrue(0 < total < 2_000_000, f"fuzz/corpus has {total:,} bytes; commit fewer or shorter inputs")

    def test_the_coverage_lists_name_code_that_exists(self):
        self.enterContext(contextlib.chdir(fuzz_runs.ROOT))
        paths = [path for folder in glob.glob("*/") if folder != "build/"
                 for path in glob.glob(f"{folder}**/*.*", recursive=True)]
        patterns = [re.compile(pattern) for group in fuzz_coverage.read_groups().values() for pattern, _ in group]
        self.assertEqual([pattern for pattern in patterns if not any(map(pattern.fullmatch, paths))], [])
        self.assertTrue(fuzz_coverage.handler_lines()["views"])


if __name__ == "__main__":
    unittest.main()
