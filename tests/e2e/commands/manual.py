#!/usr/bin/env python3
"""Tests `quorumor version`, `man-pages` and `completion`. Completions run in real shells.

    manual.py PATH_TO_QUORUMOR

`scripts/prepare --with-shells` installs zsh and fish. The test of a shell that is not installed is skipped.
"""
import contextlib
import json
import os
import re
import select
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PROGRAM = ""
ROOT = Path(__file__).resolve().parents[3]

# A line as typed, and the same line after Tab. The working directory holds one file, agent.toml.
TAB = [
    ("quorumor memb", "quorumor members"),
    ("quorumor keys ro", "quorumor keys rotate"),
    ("quorumor authority admit --no-r", "quorumor authority admit --no-roles"),
    ("quorumor agent --defense of", "quorumor agent --defense off"),
    ("quorumor agent --defense=of", "quorumor agent --defense=off"),
    ("quorumor agent --bootstrap --config ag", "quorumor agent --bootstrap --config agent.toml"),
    ("quorumor config check ag", "quorumor config check agent.toml"),
    ("quorumor completion fi", "quorumor completion fish"),
    ("quorumor why keys --js", "quorumor why keys --json"),  # a member may be named like a command
    ("quorumor members --no-r", "quorumor members --no-r"),  # an option of another command
    ("quorumor keys memb", "quorumor keys memb"),
]


def run(*command, **options):
    done = subprocess.run(command, capture_output=True, text=True, timeout=120, **options)
    assert done.returncode == 0, f"{command} exited with {done.returncode}: {done.stderr}"
    return done


def commands(*words):
    """The help text of each command, found as a user would find it."""
    text = run(PROGRAM, *words, "--help").stdout
    yield words, text
    if "SUBCOMMAND" in text:
        for name in re.findall(r"^  ([a-z][a-z-]*)  ", text, re.M):
            yield from commands(*words, name)


class Manual(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="quorumor-manual-")))
        self.work = self.home / "work"
        self.work.mkdir()
        (self.work / "agent.toml").touch()
        self.environment = {"PATH": f"{Path(PROGRAM).parent}:{os.environ['PATH']}", "HOME": str(self.home),
                            "TERM": "dumb", "LC_ALL": "C.UTF-8"}

    def test_version_names_the_commit_the_protocols_and_the_libraries(self):
        first, *rest = run(PROGRAM, "version").stdout.splitlines(keepends=True)
        self.assertEqual(first, run(PROGRAM, "--version").stdout)
        about = json.loads(run(PROGRAM, "version", "--json").stdout)
        self.assertEqual(first, f"quorumor {about['version']}\n")
        self.assertEqual(dict(line.strip().split(": ") for line in rest),
                         {"commit": about["commit"], "protocol": "3", **about["libraries"]})
        self.assertEqual((about["protocol_min"], about["protocol_max"]), (3, 3))
        for library in ("openssl", "libsodium", "c-ares", "capnproto", "boost"):
            self.assertRegex(about["libraries"][library], r"^\d+\.\d+\.\d+$")
        if (ROOT / ".git").exists():
            self.assertEqual(run("git", "-C", ROOT, "cat-file", "-t", about["commit"].removesuffix("-dirty")).stdout,
                             "commit\n")

    def test_each_command_has_a_man_page_with_its_options(self):
        run(PROGRAM, "man-pages", self.home / "man1")
        helps = {"-".join(["quorumor", *words]) + ".1": text for words, text in commands()}
        self.assertGreater(len(helps), 60)
        self.assertEqual(sorted(os.listdir(self.home / "man1")), sorted(helps))
        for name, text in helps.items():
            page = (self.home / "man1" / name).read_text().replace("\\-", "-")
            self.assertEqual(set(re.findall(r"^\.TP\n\\fB(?:-\w, )?(--[\w-]+)", page, re.M)),
                             set(re.findall(r"^  (?:-\w, ?| {4})?(--[\w-]+)", text, re.M)), name)

    def test_mistakes_get_one_line(self):
        for words, code in ((["completion", "tcsh"], 2), (["completion"], 2), (["man-pages", "agent.toml/man"], 1)):
            done = subprocess.run([PROGRAM, *words], cwd=self.work, capture_output=True, text=True, timeout=60)
            self.assertEqual((done.returncode, done.stdout, done.stderr.count("\n")), (code, "", 1), done.stderr)

    def check_in_terminal(self, shell, setup):
        """Types each line and Tab, then Ctrl-A and `echo`, which writes the completed line to a file."""
        (self.home / "setup").write_text(setup)
        keys = "source ~/setup\n" + "".join(f"{typed}\t\x01echo >>~/lines \n" for typed, _ in TAB) + "exit\n"
        terminal, side = os.openpty()
        self.addCleanup(os.close, terminal)
        with subprocess.Popen(["setsid", "--ctty", "--wait", *shell], stdin=side, stdout=side, stderr=side,
                              cwd=self.work, env=self.environment) as process:
            os.close(side)
            try:
                os.write(terminal, keys.encode())
                with contextlib.suppress(OSError):  # reading fails once the shell has exited
                    while select.select([terminal], [], [], 60)[0] and os.read(terminal, 4096):
                        pass
            finally:
                process.kill()
        self.assertEqual((self.home / "lines").read_text().splitlines(), [completed for _, completed in TAB])

    def test_bash(self):
        self.check_in_terminal(["bash", "--norc", "-i"], "source <(quorumor completion bash)")

    @unittest.skipUnless(shutil.which("zsh"), "zsh is not installed")
    def test_zsh_from_fpath(self):
        (self.home / "_quorumor").write_text(run(PROGRAM, "completion", "zsh").stdout)
        self.check_in_terminal(["zsh", "-f", "-i"], "bindkey -e; fpath=(~ $fpath); autoload compinit; compinit -u -D")

    @unittest.skipUnless(shutil.which("zsh"), "zsh is not installed")
    def test_zsh_sourced(self):
        self.check_in_terminal(["zsh", "-f", "-i"],
                               "bindkey -e; autoload compinit; compinit -u -D; source <(quorumor completion zsh)")

    @unittest.skipUnless(shutil.which("fish"), "fish is not installed")
    def test_fish(self):
        script = "quorumor completion fish | source; for line in $argv; echo (complete -C $line | cut -f1); end"
        done = run("fish", "--no-config", "-c", script, *(typed for typed, _ in TAB), cwd=self.work,
                   env=self.environment)
        self.assertEqual(done.stderr, "")
        expected = ["" if typed == completed else completed.split()[-1] for typed, completed in TAB]
        self.assertEqual(done.stdout.splitlines(), expected)


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main()
