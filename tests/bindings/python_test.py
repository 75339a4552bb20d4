"""Installs the Python package as users do, and runs it against real agents. pip never uses an index."""
import os
import shutil
import subprocess
import zipfile
from pathlib import Path

import support
from agents import wait
from install_test import run
from support import LIBRARY, SOURCE

PYTHON = "/usr/bin/python3"
PLAIN = {name: value for name, value in os.environ.items() if name not in ("QUORUMOR_LIBRARY", "PYTHONPATH")}
WITH_LIBRARY = dict(PLAIN, QUORUMOR_LIBRARY=str(LIBRARY))


def pip(python, *words, env=PLAIN):
    subprocess.run([python, "-m", "pip", "--isolated", "--quiet", *map(str, words), "--no-index", "--no-cache-dir"],
                   env=env, check=True)


def make_venv(folder):
    """It uses the system's pip, setuptools and wheel."""
    run(PYTHON, "-m", "venv", "--system-site-packages", "--without-pip", folder)
    return str(Path(folder, "bin", "python"))


def copy_package(root):
    """Building in the checkout would leave files there."""
    return shutil.copytree(SOURCE / "bindings/python", Path(root, "bindings/python"),
                           ignore=shutil.ignore_patterns("build", "*.egg-info", "__pycache__"))


def check_installed(python, folder):
    """The package has its own copy of the library and its type marker, and all versions agree."""
    run(python, "-c", """if True:
        import importlib.metadata, pathlib, sys, quorumor
        home = pathlib.Path(quorumor.__file__).parent
        assert home.is_relative_to(sys.prefix) and (home / "py.typed").exists()
        assert str(home / "libquorumor-c.so.0") in pathlib.Path("/proc/self/maps").read_text()
        assert quorumor.library_version() == quorumor.__version__ == importlib.metadata.version("quorumor")""",
        env=PLAIN, cwd=folder)


class Package(support.Case):
    def test_a_git_url(self):
        place = self.place()
        repository = place.path("repository")
        copy_package(repository)
        for words in (["init"], ["add", "."], ["-c", "user.name=t", "-c", "user.email=t@example.org", "commit", "-m."]):
            run("git", "-C", repository, *words)
        python = make_venv(place.path("venv"))
        pip(python, "install", "--no-build-isolation", f"git+file://{repository}#subdirectory=bindings/python",
            env=WITH_LIBRARY)
        check_installed(python, place.root)

    def test_a_wheel_against_agents(self):
        place = self.cluster()
        python = make_venv(place.path("venv"))
        pip(python, "wheel", "--no-build-isolation", "-w", place.path("wheels"), copy_package(place.path("source")),
            env=WITH_LIBRARY)
        (wheel,) = Path(place.path("wheels")).glob("quorumor-*-py3-none-linux_*.whl")
        with zipfile.ZipFile(wheel) as archive:
            files = {Path(name).name: archive.read(name) for name in archive.namelist() if ".dist-info/" in name}
        self.assertIn(b"Root-Is-Purelib: false", files["WHEEL"])
        self.assertEqual(files["LICENSE"], (SOURCE / "LICENSE").read_bytes())
        pip(python, "install", wheel)
        check_installed(python, place.root)
        self.check_example(place, python)
        place.admit("py", "--role", "keymaster", "--zone", "east")
        place.admit("other")
        self.invite(place)
        run(python, "-X", "dev", SOURCE / "tests/bindings/python_cases.py", support.QUORUMOR, place.root,
            place.address("n1"), env=PLAIN)

    def test_without_another_program(self):
        environment = dict(WITH_LIBRARY, PYTHONPATH=str(SOURCE / "bindings/python"))
        page = support.first_block("library/python.md", "python")
        self.assertEqual(run(PYTHON, "-B", "-c", page, env=environment), "deploy from n2\n")
        run(PYTHON, "-B", SOURCE / "tests/bindings/python_first_steps.py", env=environment)
        run(PYTHON, "-B", SOURCE / "tests/bindings/python_calls.py", env=environment)

    def test_addresses(self):
        """The default port is free only in a network namespace."""
        namespace = ["unshare", "--net", "--map-root-user", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
        if subprocess.run([*namespace, "true"]).returncode != 0:
            self.skipTest("it needs a network namespace")
        place = self.place()
        place.admit("first", "--role", "keymaster")
        place.admit("second")
        run(*namespace, PYTHON, "-B", SOURCE / "tests/bindings/python_addresses.py", place.root,
            env=dict(WITH_LIBRARY, PYTHONPATH=str(SOURCE / "bindings/python")))

    def check_example(self, place, python):
        def start(name):
            place.admit(name, "--role", "scheduler")
            return self.example("env", "-u", "QUORUMOR_LIBRARY", python, SOURCE / "examples/python/scheduler.py",
                                place.path(name), "127.0.0.1:0", place.address("n1"), "local")

        first = start("a")
        first.wait_for("surveyed", "a")
        second = start("b")
        first.wait_for("surveyed", "a", "b")
        self.assertTrue(second.lines.empty(), "only the leader surveys")
        self.check_leaves(place, first, "a")
        second.wait_for("surveyed", "b")
        read = ["state", "get", "b", "disk/fullest", "--dir", place.path("n1")]
        wait(lambda: place.call(*read).stdout.strip() == "b", 20)
        self.check_leaves(place, second, "b")


class FromSource(support.Case):
    def test_pip_builds_the_library(self):
        place = self.place()
        python = make_venv(place.path("venv"))
        commit = run("git", "-C", SOURCE, "rev-parse", "HEAD").strip()
        pip(python, "install", "--no-build-isolation", f"git+file://{SOURCE}@{commit}#subdirectory=bindings/python")
        check_installed(python, place.root)


if __name__ == "__main__":
    probe = [PYTHON, "-Wignore", "-c", "import setuptools, pip, wheel"]
    if not os.path.exists(PYTHON) or subprocess.run(probe).returncode != 0:
        support.skip("it needs python3-pip, python3-setuptools and python3-wheel")
    support.main()
