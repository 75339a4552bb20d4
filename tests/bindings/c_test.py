"""The C library: its symbols, its programs in C, and examples/c against real agents."""
import json
import os
import re
import tempfile
from pathlib import Path
from unittest import mock

import support
from agents import wait
from install_test import run
from support import BUILD, LIBRARY, SOURCE


def found(pattern, file):
    return re.findall(pattern, (SOURCE / file).read_text().lower())


class Symbols(support.Case):
    def test_the_library_exports_the_stored_list_and_nothing_else(self):
        stored = (SOURCE / "tests/bindings/symbols.txt").read_text().split()
        lines = [line.split() for line in run("nm", "--dynamic", "--defined-only", LIBRARY).splitlines()]
        self.assertEqual(sorted(name for _, kind, name in lines if kind != "A"), sorted(stored))  # A: a version's name
        header = re.sub("//.*", "", (SOURCE / "include/quorumor/quorumor.h").read_text())
        self.assertEqual(set(re.findall(r"\b(quorumor_\w+)\(", header)), {name.split("@")[0] for name in stored})
        self.assertIn("[libquorumor-c.so.0]", run("readelf", "--dynamic", LIBRARY))

    def test_every_language_and_the_manual_have_the_same_error_codes(self):
        codes = found(r"(\w+) = (\d+),", "include/quorumor/error_code.h")
        in_c = found(r"quorumor_error_(\w+) = (\d+),", "include/quorumor/quorumor.h")
        self.assertEqual(in_c, [("none", "0"), *codes])
        names = [name for name, _ in codes]
        self.assertEqual(found(r' = "(\w+)"', "bindings/python/quorumor/_error_code.py"), names)
        self.assertEqual(found(r' = "(\w+)"', "bindings/go/error_code.go"), names)
        self.assertEqual(found(r"\n\| `(\w+)` \|", "docs/reference/errors.md"), names)

    def test_every_language_has_the_same_kinds_of_notices(self):
        kinds = found(r"(\w+) = (\d+),", "include/quorumor/notices.h")
        self.assertEqual(found(r"quorumor_notice_(\w+) = (\d+),", "include/quorumor/quorumor.h"), kinds)
        for file in ("bindings/python/quorumor/_notice_kind.py", "bindings/go/notice_kind.go"):
            self.assertEqual(["other", *found(r' = "(\w+)"', file)], [name for name, _ in kinds])


class Cycles(support.Case):
    def test_a_thousand_cycles_leak_nothing(self):
        # Each start syncs files, which takes no time in memory.
        with mock.patch.object(tempfile, "tempdir", "/dev/shm" if os.access("/dev/shm", os.W_OK) else None):
            place = self.place()
        place.admit("n1", "--role", "keymaster")
        # mallinfo2 counts the blocks in malloc's cache as used.
        environment = dict(os.environ, GLIBC_TUNABLES="glibc.malloc.tcache_count=0")
        print(run(BUILD / "tests/bindings/c_cycles", place.path("n1"), env=environment))


class Interface(support.Case):
    def test_two_nodes(self):
        place = self.place()
        place.admit("first", "--role", "keymaster")
        place.admit("second")
        run(BUILD / "tests/bindings/c_interface", place.path("first"), place.path("second"))

    def test_operations_and_a_node_that_is_open_at_exit(self):
        with tempfile.TemporaryDirectory() as folder:
            run(BUILD / "tests/bindings/c_operations", env=dict(os.environ, TMPDIR=folder))
            self.assertEqual(os.listdir(folder), [])


class Example(support.Case):
    def test_the_roster_follows_the_cluster(self):
        place = self.cluster()
        prefix, environment = support.install(place)
        run("cmake", "-G", "Ninja", "-S", SOURCE / "examples/c", "-B", place.path("build"),
            f"-DCMAKE_PREFIX_PATH={prefix}", "-DCMAKE_C_FLAGS=-std=c99 -Wall -Wextra -Wpedantic -Werror")
        run("cmake", "--build", place.path("build"))
        flags = run("pkg-config", "--cflags", "--libs", "quorumor-c", env=environment).split()
        run("cc", "-Wall", "-Werror", "-xc", "-", *flags, "-o", place.path("page"),
            input=support.first_block("library/c.md", "c"))
        self.assertEqual(run(place.path("page"), env=environment), "deploy from n2\n")

        place.admit("c")
        roster = Path(place.path("roster"))
        example = self.example(place.path("build/roster"), roster, f"directory={place.path('c')}", "bind=127.0.0.1:0",
                               f"join={place.address('n1')}", "preset=local", "probe_interval=250ms")
        example.wait_for("info:", "joined")
        wait(lambda: roster.exists() and f"n2 {place.address('n2')}\n" in roster.read_text(), 20)
        wait(lambda: place.states("n1").get("c", {}).get("state") == "alive", 20)
        answers = map(json.loads, place.at("n1", "query", "roster", "--node", "c", "--json").splitlines())
        self.assertEqual([answer["payload"] for answer in answers if answer.get("status") == "answered"], ["3"])
        place.kill("n2")
        wait(lambda: roster.read_text().split()[::2] == ["c", "n1"], 30)
        self.check_leaves(place, example, "c")


if __name__ == "__main__":
    support.main()
