#!/usr/bin/env python3
"""All that the last release offered is still there, unless removed.txt lists it.

    surface_test.py PROGRAM SIMULATOR COMPILER LIBRARY_USER EMBED_EXAMPLE [-kPATTERN]
"""
import re
import subprocess
import sys
import unittest

import libraries
import observe
from release import HERE, PATIENCE, Cluster, wait

PROGRAM, SIMULATOR, COMPILER, LIBRARY_USER, EXAMPLE = [word for word in sys.argv[1:] if not word.startswith("-k")]
SOURCE = HERE.parent.parent
(RECORDED,) = HERE.glob("*/surface.txt")
OFFERED = set(RECORDED.read_text().splitlines())
REMOVED = {line: set(filter(re.compile(".*".join(map(re.escape, line.split("*")))).fullmatch, OFFERED))
           for line in (HERE / "removed.txt").read_text().splitlines() if line and not line.startswith("#")}
PROMISED = OFFERED.difference(*REMOVED.values())


def promised(kind):
    out = {fact.split(" ", 1)[1] for fact in PROMISED if fact.startswith(kind + " ")}
    assert out, f"the release lists no {kind}"
    return out


def is_of_simulator(fact):
    return fact.startswith(("command quorumor-sim", "flag quorumor-sim", "scenario"))


class Surface(unittest.TestCase):
    maxDiff = None

    def keeps(self, wanted, present):
        self.assertEqual(sorted(wanted - present), [], "the last release offered these: restore them, or see README.md")

    def test_each_removal_names_something_that_was_offered(self):
        self.assertEqual([line for line, facts in REMOVED.items() if not facts], [])

    def test_program(self):
        in_source = ("cpp ", "asio ", "stat ", "word ", "python ", "go ")
        wanted = {f for f in PROMISED if not is_of_simulator(f) and not f.startswith(in_source)}
        self.keeps(wanted, observe.observe(PROGRAM, [route.split() for route in promised("route")]))

    def test_simulator(self):
        self.keeps(set(filter(is_of_simulator, PROMISED)), observe.simulator(SIMULATOR))

    def test_words(self):
        def found(pattern, *globs):
            files = [file for glob in globs for file in SOURCE.glob(glob)]
            return {word for file in files for word in re.findall(pattern, file.read_text())}

        literal = r'"([-\w]+=?)(?=")'
        layers = ("services/operations", "pki", "node", "agent", "cli")
        words = found(literal, *(f"{layer}/**/*.cpp" for layer in layers), "services/**/operations.cpp",
                      "services/keys/cluster_options.cpp", "services/keys/keymaster/keys_json.cpp")
        words |= found(r"\([\w:<>]+, (\w+?)_?\)", "node/api/json/objects.h", "services/events/event_text.h",
                       "cli/keys/rotation.h", "node/api/operations.h", "services/**/operations.h",
                       "services/keys/keymaster/keys_json.h")
        words |= found(r'field\("(\w+)"', "wire/*.h")  # as `decode` prints records
        words |= found(r"\b(?:ONE|BY)\((\w+),", "membership/parts/results/counters.h", "node/io/driver_counters.h")
        words |= found(r'"(QUORUMOR_\w+=)"', "services/**/*.cpp")
        words |= found(r'\{"(\w+)",\s+"', "services/**/*.h")  # declared counters
        self.keeps(promised("word"), words)

    def test_headers(self):
        headers = ("asio", "asio_time", "fuzz", "node", "quorumor", "simulation", "simulation_asio", "version")
        lines = [f"#include <quorumor/{header}.h>" for header in headers]
        lines += [f"using namespace {name};" for name in ("quorumor", "quorumor::fuzz", "quorumor::simulation")]
        lines += ["struct Methods : AsioNode {", *(f"using AsioNode::{name};" for name in promised("asio")), "};"]
        lines += [f"static_assert({assertion});" for assertion in sorted(promised("cpp"))]
        done = subprocess.run([COMPILER, "-std=c++20", "-fsyntax-only", f"-I{SOURCE}/include", "-xc++", "-"],
                              input="\n".join(lines), capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_python_and_go(self):
        for kind, facts in (("python", libraries.python_facts), ("go", libraries.go_facts)):
            self.keeps({f"{kind} {fact}" for fact in promised(kind)}, facts(SOURCE))

    def test_example_configuration(self):
        c = Cluster(PROGRAM)
        self.addCleanup(c.close)
        kept, table = [], ""
        for line in (RECORDED.parent / "examples/agent.toml").read_text().splitlines(keepends=True):
            table = line.strip("[]\n") + "." if line.startswith("[") else table
            if f"setting {table}{line.partition(' =')[0]}" not in OFFERED - PROMISED:
                kept.append(line)
        c.write("example.toml", "".join(kept))
        c.run("config", "check", c.path("example.toml"))

    def keymaster(self):
        c = Cluster(PROGRAM)
        self.addCleanup(c.close)
        c.authority()
        c.node("n1", roles=["keymaster"])
        c.bind_words("n1")
        return c

    def test_library(self):
        c = self.keymaster()
        c.bind_words("nobody")
        lines = subprocess.run([LIBRARY_USER, c.path("n1"), c.address("nobody")], capture_output=True, text=True,
                               check=True, timeout=PATIENCE).stdout
        self.keeps(promised("stat"), set(re.findall(r"^stat (\w+)$", lines, re.MULTILINE)))
        self.assertRegex(lines, "(?m)^notice leave_done ")
        self.assertRegex(lines, "(?m)^notice join_failed [^(]*$")

    def test_embed_example(self):
        c = self.keymaster()
        c.node("n2")
        c.bind_words("n2")
        c.up("n1", bootstrap=True)
        with subprocess.Popen([EXAMPLE, c.path("n2"), c.address("n2"), "--join", c.address("n1")], text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as program:
            wait(lambda: c.states("n1").get("n2", {}).get("state") == "alive", PATIENCE)
            printed = program.communicate("\n", PATIENCE)[0]
        self.assertEqual(program.returncode, 0)
        self.assertIn("member n2 alive (this program)", printed)
        self.assertIn("member n1 ", printed)
        wait(lambda: c.states("n1")["n2"]["state"] == "left", PATIENCE)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + [word for word in sys.argv[1:] if word.startswith("-k")])
