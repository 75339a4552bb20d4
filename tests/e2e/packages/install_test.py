#!/usr/bin/env python3
"""Installs a built tree into an empty prefix and uses it as a stranger would: finds the package, builds examples/embed
against it, and runs two embedded nodes on loopback until each has seen the other alive and one has left. Then it
fuzzes examples/fuzz/balancer.cpp, as docs/development/fuzzing.md says.

Usage: install_test.py BUILD_DIRECTORY
Exits with 0 if all of that worked; else it says what did not.
"""
import os
import queue
import shutil
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

import documents

PATIENCE = 120  # seconds for any one thing that should take one
SOURCE = Path(__file__).resolve().parents[3]


class Failed(Exception):
    pass


def run(*command, **options):
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, timeout=1200, **options)
    if done.returncode != 0:
        raise Failed(f"{' '.join(map(str, command))} gave {done.returncode}:\n{done.stdout}{done.stderr}")
    return done.stdout


class Embedded:
    """A running example program and the lines that it prints."""

    def __init__(self, program, *arguments):
        self.name = Path(arguments[0]).name
        self.process = subprocess.Popen([str(program), *map(str, arguments)], text=True, stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.lines = queue.Queue()
        self.seen = []
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        for line in self.process.stdout:
            self.lines.put(line.rstrip("\n"))
        self.lines.put(None)

    def wait_for(self, *words):
        """The first line, from now on, that begins with these words."""
        while True:
            try:
                line = self.lines.get(timeout=PATIENCE)
            except queue.Empty:
                line = None
            if line is None:
                raise Failed(f"{self.name} did not print '{' '.join(words)}' but:\n" + "\n".join(self.seen))
            self.seen.append(line)
            if line.split()[: len(words)] == list(words):
                return line

    def ask_members(self):
        self.process.stdin.write("\n")
        self.process.stdin.flush()

    def wait_for_living(self, member):
        for _ in range(PATIENCE):
            self.ask_members()
            if self.wait_for("member", member).split()[2] == "alive":
                return
            time.sleep(1)  # it was told of, and is not heard yet
        raise Failed(f"{member} is not alive for {self.name}")

    def end(self):
        self.process.stdin.close()
        return self.process.wait(PATIENCE)


def admit(quorumor, folder, name, *roles):
    node = folder / name
    run(quorumor, "node", "init", "--dir", node)
    run(quorumor, "authority", "admit", "--authority", folder / "authority", "--name", name, "--dir", node, *roles)
    return node


def check_headers(prefix):
    """A program includes nothing of ours but include/quorumor."""
    headers = sorted(str(p.relative_to(prefix)) for p in prefix.rglob("*.h"))
    if headers != sorted(str(p.relative_to(SOURCE)) for p in SOURCE.glob("include/quorumor/*.h")):
        raise Failed(f"unexpected headers installed: {headers}")


def check_page(quorumor, node):
    """The commands in docs/library/cpp.md that ask an embedded node."""
    page = "docs/library/cpp.md"
    (block,) = [b for b in documents.blocks(page) if b.kind == "not run" and "examples/embed" in b.about]
    printed = run("sh", "-ec", block.text.replace("/var/lib/myapp/quorumor", str(node)),
                  env=dict(os.environ, PATH=f"{quorumor.parent}:{os.environ['PATH']}"))
    if not documents.same(block.shown, printed):
        raise Failed(f"{page}:{block.line} shows\n{block.shown}but this is printed:\n{printed}")


def check_simulation(prefix, tool, folder):
    """The first example of the page, in place of the cache's test."""
    source = shutil.copytree(SOURCE / "examples" / "cache", folder / "simulation")
    (source / "test.cpp").write_text(documents.read("docs/library/simulation.md").split("```cpp\n")[1].split("```")[0])
    run("cmake", *tool, "-S", source, "-B", source / "build", f"-DCMAKE_PREFIX_PATH={prefix}")
    run("cmake", "--build", source / "build", "--target", "cache_test")
    run(source / "build" / "cache_test")


def check_first_example(prefix, tool, folder):
    source = shutil.copytree(SOURCE / "examples" / "embed", folder / "first-example")
    (source / "main.cpp").write_text(documents.read("docs/library/cpp.md").split("```cpp\n")[1].split("```")[0])
    run("cmake", *tool, "-S", source, "-B", source / "build", f"-DCMAKE_PREFIX_PATH={prefix}")
    run("cmake", "--build", source / "build")
    if (printed := run(source / "build" / "embed")) != "pong from n1\n":
        raise Failed(f"the first example of docs/library/cpp.md prints: {printed}")


def check_cluster(program, quorumor, folder):
    run(quorumor, "authority", "init", "--out", folder / "authority", "--label", "install/test")
    first_directory = admit(quorumor, folder, "first", "--role", "keymaster")
    second_directory = admit(quorumor, folder, "second")
    first = Embedded(program, first_directory, "127.0.0.1:0", "--bootstrap")
    second = None
    try:
        address = first.wait_for("listening").split()[1]
        second = Embedded(program, second_directory, "127.0.0.1:0", "--join", address)
        first.wait_for("notice", "alive", "second")
        second.wait_for("notice", "joined")
        for node, other in ((first, "second"), (second, "first")):
            node.ask_members()
            node.wait_for("member", node.name, "alive", "(this", "program)")
            node.wait_for_living(other)
        check_page(quorumor, first_directory)
        run(quorumor, "authority", "admit", "--authority", folder / "authority", "--renew", "second", "--out", folder / "b")
        run(quorumor, "apply", "--dir", second_directory, folder / "b")
        second.wait_for("notice", "renewed")
        if second.end() != 0:
            raise Failed("second did not end well:\n" + "\n".join(second.seen))
        second.wait_for("left")
        first.wait_for("notice", "left", "second")
        run(quorumor, "leave", "--dir", first_directory)
        first.wait_for("notice", "stopped")
        if first.end() != 0:
            raise Failed("first did not end well:\n" + "\n".join(first.seen))
    finally:
        for node in (first, second):
            if node is not None and node.process.poll() is None:
                node.process.kill()


def check_fuzzing(program, folder):
    """The seed passes; the fuzzer finds the example's bug within 10,000 runs, and writes a script that shows it again."""
    seeds = SOURCE / "examples" / "fuzz" / "scripts"
    run(program, *seeds.iterdir())
    (folder / "grown").mkdir()
    subprocess.run([program, "-seed=1", "-runs=10000", "grown", seeds], cwd=folder, capture_output=True, check=False)
    found = list(folder.glob("crash-*"))
    if not found or b"std::out_of_range" not in subprocess.run([program, *found], capture_output=True, check=False).stderr:
        raise Failed(f"the bug of examples/fuzz/balancer.cpp was not found; findings: {found}")


def main():
    if len(sys.argv) != 2:
        print(__doc__.strip(), file=sys.stderr)
        return 2
    build = Path(sys.argv[1]).resolve()
    with tempfile.TemporaryDirectory(prefix="quorumor-install-") as temporary:
        folder = Path(temporary)
        prefix = folder / "prefix"
        run("cmake", "--install", build, "--prefix", prefix)
        check_headers(prefix)
        # The build tool that built the tree is there; CMake's default, make, need not be.
        tool = ["-G", "Ninja"] if (build / "build.ninja").exists() else []
        for name in ("embed", "registry"):
            run("cmake", *tool, "-S", SOURCE / "examples" / name, "-B", folder / name, f"-DCMAKE_PREFIX_PATH={prefix}")
            run("cmake", "--build", folder / name)
        run(prefix / "bin" / "quorumor", "--version")
        check_first_example(prefix, tool, folder)
        check_simulation(prefix, tool, folder)
        check_cluster(folder / "embed" / "embed", prefix / "bin" / "quorumor", folder)
        if shutil.which("clang++-22"):  # scripts/test --ci installs it
            run("cmake", *tool, "-S", SOURCE / "examples" / "fuzz", "-B", folder / "fuzz", f"-DCMAKE_PREFIX_PATH={prefix}",
                "-DCMAKE_CXX_COMPILER=clang++-22")
            run("cmake", "--build", folder / "fuzz")
            check_fuzzing(folder / "fuzz" / "fuzz_balancer", folder / "fuzz")
        else:
            print("no clang++-22: examples/fuzz was not tried")
    print("install test: ok")
    return 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Failed as failure:
        print(f"install test: {failure}", file=sys.stderr)
        sys.exit(1)
