#!/usr/bin/env python3
"""The package's configuration file, its unit's reload, and commands without --dir. The program is not packaged.

    packaged.py PATH_TO_QUORUMOR

The test has its own network and its own /var/lib. Exit code 77: namespaces are not available.
"""
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import unittest

from agents import Place, die_with_parent, end_well_on_signals, wait
from networks import Refused, call_libc, own_namespace

PROGRAM = ""
PACKAGING = pathlib.Path(__file__).resolve().parents[3] / "packaging"
DIRECTORY = "/var/lib/quorumor"
CLONE_NEWNS = 0x20000


class Packaged(unittest.TestCase):
    def setUp(self):
        subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "none", "/var/lib"], check=True)
        self.place = Place(PROGRAM)
        self.addCleanup(self.place.close)
        self.config = pathlib.Path(self.place.path("agent.toml"))
        template = pathlib.Path(self.place.path("share"), "agent.toml")
        template.parent.mkdir()
        template.write_text(self.shipped("systemd/agent.toml"), encoding="utf-8")

    def shipped(self, name):
        """A file of packaging/, with this test's paths."""
        text = (PACKAGING / name).read_text(encoding="utf-8").replace("-o quorumor -g quorumor ", "")
        return (text.replace("/etc/quorumor", self.place.root).replace("/usr/local/bin/quorumor", PROGRAM)
                .replace("/usr/share/quorumor", self.place.path("share")))

    def unit(self, key):
        lines = re.findall(rf"^{key}=(.*)$", self.shipped("systemd/quorumor.service"), re.M)
        return [shlex.split(line.replace("$$", "$")) for line in lines]

    def install(self):
        subprocess.run(["sh", "-c", self.shipped("debian/quorumor.postinst"), "postinst", "configure"], check=True)

    def start(self):
        self.install()
        self.place.run("init", "--name", "packaged", "--dir", DIRECTORY, "--authority", self.place.path("authority"))
        with open(self.place.path("unit.log"), "wb") as log:
            agent = subprocess.Popen([*self.unit("ExecStart")[0], "--bind", "127.0.0.1", "--bootstrap"], stderr=log,
                                     preexec_fn=die_with_parent)
        self.place.agents["unit"] = agent
        wait(lambda: self.place.ask(DIRECTORY, "status"), 20)
        return agent

    def call(self, *words, **variables):
        done = subprocess.run([PROGRAM, *words], capture_output=True, text=True, env=variables, timeout=60)
        return done.stdout + done.stderr

    def test_the_file_is_valid_with_all_its_examples_and_is_never_replaced(self):
        self.install()
        edited = re.sub(r"(?m)^#(?=\S)", "", self.config.read_text(encoding="utf-8"))
        self.config.write_text(edited, encoding="utf-8")
        self.place.run("config", "check", self.config)
        self.install()
        self.assertEqual(self.config.read_text(encoding="utf-8"), edited)

    @unittest.skipUnless(shutil.which("rpmbuild"), "no rpmbuild here")
    def test_an_upgrade_of_the_rpm_keeps_an_unedited_file(self):
        """The packages have the real spec and empty files. Up to 0.6.0, the configuration was not a ghost file."""
        spec = (PACKAGING / "rpm/quorumor-static.spec").read_text(encoding="utf-8")
        files, top = pathlib.Path(self.place.path("files")), self.place.path("rpm")
        for name in re.findall(r"(?m)^(?:%doc |%license )?/usr/(?!share/quorumor$)(\S+)$", spec):
            (files / name).parent.mkdir(parents=True, exist_ok=True)
            (files / name.replace("*", "page")).touch()
        (files / "share/quorumor").mkdir()

        def rpm(*words):
            done = subprocess.run(words, capture_output=True, text=True, timeout=120)
            self.assertEqual(done.returncode, 0, done.stderr)

        for version in "123":
            (files / "share/quorumor/agent.toml").write_text(version)
            pathlib.Path(self.place.path("spec")).write_text(spec.replace("%ghost ", "") if version == "1" else spec)
            rpm("rpmbuild", "-bb", "--dbpath", f"{top}/database", "-D", f"_topdir {top}",
                "-D", f"quorumor_files {files}", "-D", f"quorumor_version {version}", self.place.path("spec"))
        for versions in ("123", "23"):
            root = pathlib.Path(self.place.path(versions))
            for version in versions:
                rpm("rpm", "--root", root, "--dbpath", "/var/lib/rpm", "--upgrade",
                    *pathlib.Path(top).glob(f"RPMS/*/quorumor-static-{version}-*.rpm"))
                self.assertEqual((root / "etc/quorumor/agent.toml").read_text(), versions[0])

    def test_a_reload_fails_with_an_invalid_file_and_needs_no_other_program(self):
        variables = {"MAINPID": str(self.start().pid), "PATH": self.place.root}
        commands = self.unit("ExecReload")
        self.assertLessEqual({words[0] for words in commands}, {PROGRAM, "/bin/sh"})
        for text, succeeds in (("log_level = 'lowd'", False), ("tags.rack = '7'", True)):
            self.config.write_text(f"dir = '{DIRECTORY}'\n{text}\n", encoding="utf-8")
            self.assertEqual(all(subprocess.run(words, env=variables, capture_output=True).returncode == 0
                                 for words in commands), succeeds)
        wait(lambda: self.place.states(DIRECTORY)["packaged"]["tags"] == {"rack": "7"}, 20)

    def test_commands_find_the_agent_unless_they_name_another(self):
        self.assertIn("--dir is required", self.call("members"))
        self.start()
        for words in (["members"], ["status", "--json"], ["node", "show"], ["why", "--", "packaged"]):
            self.assertIn("packaged", self.call(*words))
        self.assertNotIn("--dir is required", self.call("keys", "list") + self.call("event"))
        self.assertEqual(self.call("members", "--pool", "x"), self.call("members", "--pool", "x", "--dir", DIRECTORY))
        other = self.place.path("other")
        self.assertIn(f"{other} does not exist", self.call("members", "--dir", other))
        self.assertIn(f"{other} does not exist", self.call("members", QUORUMOR_DIR=other))
        self.assertIn("--dir is required", self.call("members", QUORUMOR_DIR=""))
        for words in (["agent"], ["node", "init"], ["init", "--authority", other]):
            self.assertIn("--dir is required", self.call(*words))

    def test_compose_raises_no_limit(self):
        """An engine without privileges cannot, and then starts no container."""
        self.assertNotIn("ulimits", self.shipped("container/compose.yaml"))


if __name__ == "__main__":
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    if any(os.path.realpath(path).startswith("/var/lib/") for path in (__file__, sys.argv[1], sys.executable)):
        print("skipped: the test's /var/lib would hide its own files")
        sys.exit(77)
    try:
        own_namespace()
        call_libc("unshare", CLONE_NEWNS)
        subprocess.run(["sh", "-ec", "mount --make-rprivate /; ip link set lo up"], check=True)
    except (Refused, OSError, subprocess.CalledProcessError) as error:
        print(f"skipped: no namespaces: {error}")
        sys.exit(77)
    end_well_on_signals()
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main()
