#!/usr/bin/env python3
"""Nothing that a release offered is gone: surface_test.py PROGRAM SIMULATOR COMPILER LIBRARY_USER EMBED_EXAMPLE..."""
import re
import subprocess
import sys
import unittest

import libraries
import observe
from release import HERE, PATIENCE, Cluster, wait

PROGRAM, SIMULATOR, COMPILER, LIBRARY_USER, *EXAMPLES = [word for word in sys.argv[1:] if not word.startswith("-k")]
SOURCE = HERE.parent.parent
PROMISED = {line for file in HERE.glob("*/surface.txt") for line in file.read_text().splitlines()}
# The releases contradict each other here, and the later one holds: f2065456 promises exit code 3.
PROMISED.remove("exit agent-revoked 1")


def promised(kind):
    out = {fact.split(" ", 1)[1] for fact in PROMISED if fact.startswith(kind + " ")}
    assert out, f"no release lists any {kind}"
    return out


def is_of_simulator(fact):
    return fact.startswith(("command quorumor-sim", "flag quorumor-sim", "scenario"))


class Surface(unittest.TestCase):
    maxDiff = None

    def keeps(self, wanted, present):
        self.assertEqual(sorted(wanted - present), [], "a release offered these: restore them beside any new names")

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
        words |= found(r"\b(?:ONE|BY)\((\w+),", "membership/parts/counters.h", "node/io/driver_counters.h")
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

    def test_example_configurations(self):
        for file in HERE.glob("*/examples/agent.toml"):
            done = subprocess.run([PROGRAM, "config", "check", file], capture_output=True, text=True)
            self.assertEqual(done.returncode, 0, done.stderr)

    def keymaster(self):
        c = Cluster(PROGRAM)
        self.addCleanup(c.close)
        c.authority()
        c.node("n1", roles=["keymaster"])
        c.bind_words("n1")
        return c

    def test_library(self):
        c = self.keymaster()
        for spelling, done, failure in (("underscores", "leave_done", r"join_failed [^(]*"),
                                        ("hyphens", "leave-done", r"join-failed .* \(127\.0\.0\.1:\d+\)")):
            c.bind_words("nobody")
            lines = subprocess.run([LIBRARY_USER, c.path("n1"), c.address("nobody"), spelling], capture_output=True,
                                   text=True, check=True, timeout=PATIENCE).stdout
            self.keeps(promised("stat"), set(re.findall(r"^stat (\w+)$", lines, re.MULTILINE)))
            self.assertRegex(lines, f"(?m)^notice {done} ")
            self.assertRegex(lines, f"(?m)^notice {failure}$")

    def test_embed_examples(self):
        self.assertTrue(EXAMPLES)
        for example in EXAMPLES:
            c = self.keymaster()
            c.node("n2")
            c.bind_words("n2")
            c.up("n1", bootstrap=True)
            with subprocess.Popen([example, c.path("n2"), c.address("n2"), "--join", c.address("n1")], text=True,
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE) as program:
                wait(lambda: c.states("n1").get("n2", {}).get("state") == "alive", PATIENCE)
                printed = program.communicate("\n", PATIENCE)[0]
            self.assertEqual(program.returncode, 0)
            self.assertIn("member n2 alive (this program)", printed)
            self.assertIn("member n1 ", printed)
            wait(lambda: c.states("n1")["n2"]["state"] == "left", PATIENCE)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + [word for word in sys.argv[1:] if word.startswith("-k")])
