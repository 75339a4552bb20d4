"""scripts/test's runner, on a small CMake project, and its table of stages."""
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import unittest
import unittest.mock

ROOT = pathlib.Path(__file__).resolve().parent.parent
sys.path[:0] = [str(ROOT / "scripts/lib"), str(ROOT / "tests/e2e/helpers")]
import stages  # noqa: E402
from agents import wait  # noqa: E402

PROJECT = """
cmake_minimum_required(VERSION 4.4)
project(small NONE)
enable_testing()
add_custom_target(good COMMAND touch built)
add_custom_target(bad COMMAND echo no such type COMMAND false)
add_custom_target(endless COMMAND sh -c "echo $$ >pid.new && mv pid.new pid && exec sleep 600" VERBATIM)
add_custom_target(warns COMMAND echo "a.cpp:1:2: warning: unused")
add_custom_target(test_missing)
add_test(NAME passes COMMAND test -e built)
add_test(NAME fails+too COMMAND false)
add_test(NAME missing COMMAND ./missing)
add_test(NAME skips COMMAND sh -c "exit 77")
set_tests_properties(skips PROPERTIES SKIP_RETURN_CODE 77)
"""
NAMES = ("p", "release")
PRESETS = {"version": 6, "configurePresets": [{"name": n, "generator": "Ninja", "binaryDir": "b"} for n in NAMES],
           "buildPresets": [{"name": n, "configurePreset": n} for n in NAMES],
           "testPresets": [{"name": n, "configurePreset": n} for n in NAMES]}
DRIVER = """
import json, sys
import stage_runner
from stage_runner import Stage
run = getattr(stage_runner, sys.argv[2])
sys.exit(run([Stage(name, "", commands, build=build) for name, build, *commands in json.loads(sys.argv[1])]))
"""


class Runner(unittest.TestCase):
    def setUp(self):
        self.function = "run"
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.folder / "CMakeLists.txt").write_text(PROJECT)
        (self.folder / "CMakePresets.json").write_text(json.dumps(PRESETS))

    def start(self, *rows):
        """A row is a stage's name, its build and its commands."""
        return subprocess.Popen([sys.executable, "-c", DRIVER, json.dumps(rows), self.function], cwd=self.folder,
                                text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                env={**os.environ, "PYTHONPATH": str(ROOT / "scripts/lib")})

    def run_stages(self, *rows):
        """Returns the exit code, the output, and the commands that it offers to repeat failures."""
        runner = self.start(*rows)
        said = runner.communicate()[0]
        return runner.returncode, said, re.findall(r"^  (.*)    # \w+$", said, re.MULTILINE)

    def test_a_run_that_passes_ends_with_the_summary(self):
        code, said, repeats = self.run_stages(["one", "", "true"], ["two", "p good", "ctest --preset p -R 'pass|skip'"])
        self.assertEqual((code, repeats), (0, []), said)
        self.assertRegex(said, r"\ntwo +\d+ min \d\d s +1 passed, 0 failed, skipped: skips\n")
        self.assertRegex(said, r"\n100% tests passed, 0 tests failed out of 2\n\nTotal Test time .*\n$")

    def test_a_warning_fails_its_build(self):
        code, said, _ = self.run_stages(["one", "p warns", "true"])
        self.assertEqual(code, 1)
        self.assertIn("count as errors", said)

    def test_a_failure_hides_nothing_later(self):
        code, said, repeats = self.run_stages(["one", "", "false", "./absent", "touch first"],
                                              ["two", "p bad", "touch second"],
                                              ["three", "p good", "ctest --preset p", "touch third"])
        self.assertEqual(code, 1)
        self.assertEqual([(self.folder / name).exists() for name in ("first", "second", "third")], [True, False, True])
        self.assertIn("no such type", said)
        self.assertCountEqual(repeats, ["false", "./absent", "scripts/test two", "ctest --preset p -R '^missing$'",
                                        r"ctest --preset p -R '^fails\+too$'"])
        self.assertIn("5 tests failed out of 8", said)
        again = subprocess.run(next(each for each in repeats if "fails" in each), shell=True, cwd=self.folder,
                               capture_output=True, text=True)
        self.assertIn("1 tests failed out of 1", again.stdout)

    def test_a_failed_test_with_its_own_target_gets_a_command_of_the_dev_preset(self):
        _, said, _ = self.run_stages(["one", "release good", "ctest --preset release"])
        self.assertEqual(re.findall(r"^  (cmake .*)$", said, re.MULTILINE),
                         ["cmake --build --preset dev --target test_missing && ctest --preset dev -R '^missing$'"])
        self.assertRegex(said, r"2 tests failed out of 3\n\nTotal Test time .*\n$")
        # The dev preset would not repeat a failure under a sanitizer.
        self.assertNotIn("preset dev", self.run_stages(["one", "p good", "ctest --preset p"])[1])

    def begin_release_run(self):
        """Returns the commit."""
        self.function = "run_unrecorded"
        (self.folder / "tests").mkdir()
        return subprocess.check_output("git init -q && git add . && git -c user.name=t -c user.email=t@example.org "
                                       "commit -qm t && git rev-parse --short=8 HEAD",
                                       shell=True, cwd=self.folder, text=True).strip()

    def recorded(self):
        return [line.split()[:2] for line in (self.folder / "tests/release_record.txt").read_text().splitlines()[1:]]

    def test_a_release_run_continues_with_what_has_not_passed(self):
        commit = self.begin_release_run()
        self.assertEqual(self.run_stages(["one", "", "true"], ["two", "", "true", "false"])[0], 1)
        self.assertEqual(self.recorded(), [["one", commit]])
        code, said, _ = self.run_stages(["one", "", "false"], ["two", "", "true"])
        self.assertEqual(code, 0, said)
        self.assertIn("one: not run", said)
        self.assertEqual(self.recorded(), [["one", commit], ["two", commit]])

    def test_a_release_run_records_no_stage_of_a_changed_tree(self):
        commit = self.begin_release_run()
        _, said, _ = self.run_stages(["one", "", "true"], ["two", "", "touch new.cpp"])
        self.assertIn("two is not recorded", said)
        self.assertNotIn("records nothing", said)
        self.assertRegex(self.run_stages(["two", "", "true"])[1], "^quorumor: this run records nothing")
        self.assertEqual(self.recorded(), [["one", commit]])

    def test_a_selection_without_tests_fails(self):
        code, _, repeats = self.run_stages(["one", "p good", "ctest --preset p -L unknown"])
        self.assertEqual((code, repeats), (1, ["ctest --preset p -L unknown"]))

    def test_a_later_stage_builds_meanwhile_and_ends_with_the_run(self):
        runner = self.start(["one", "", "sleep 600"], ["two", "p endless", "true"])
        self.addCleanup(runner.communicate)
        self.addCleanup(runner.terminate)
        wait((self.folder / "b/pid").exists, 300)
        build = pathlib.Path("/proc", (self.folder / "b/pid").read_text().strip(), "cwd")
        self.assertTrue(build.exists())
        runner.terminate()
        self.assertEqual(runner.wait(300), 128 + signal.SIGTERM)
        wait(lambda: not build.exists(), 300)


class Table(unittest.TestCase):
    def test_the_workflow_has_a_job_for_each_stage_of_ci_and_the_sanitizers(self):
        jobs = re.search(r'\["lint".*\]', (ROOT / ".github/workflows/test.yml").read_text())[0]
        self.assertCountEqual(json.loads(jobs), [stage.name for stage in stages.CI] + ["sanitized"])

    def test_the_workflow_installs_micromamba_before_it_runs_a_stage(self):
        workflow = (ROOT / ".github/workflows/test.yml").read_text()
        self.assertRegex(workflow, r"(?s)- uses: mamba-org/setup-micromamba@.*- run: scripts/test")

    def test_only_full_and_record_use_the_release_record(self):
        for words, chosen in ((["--full"], (stages.FULL, True)), (["--ci"], (stages.CI, False)),
                              (["lint"], ([stages.LINT], False)), (["--record", "lint"], ([stages.LINT], True))):
            with unittest.mock.patch.object(sys, "argv", ["test", *words]):
                self.assertEqual(stages.chosen_stages(), chosen)

    def test_an_unknown_stage_is_refused(self):
        done = subprocess.run([ROOT / "scripts/test", "units"], capture_output=True, text=True)
        self.assertEqual((done.returncode, done.stdout), (2, ""))
        self.assertEqual(done.stderr, "quorumor: no stage is called 'units'; scripts/test --help lists them\n")


if __name__ == "__main__":
    unittest.main()
