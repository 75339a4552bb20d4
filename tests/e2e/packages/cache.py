#!/usr/bin/env python3
"""Runs examples/cache as four real nodes: cache.py QUORUMOR CACHE"""
import sys
import tempfile
import time
from pathlib import Path

from install_test import PATIENCE, Embedded, Failed, admit, run

KEYS = [f"key{number}" for number in range(20)]


def ask(node, line):
    node.process.stdin.write(line + "\n")
    node.process.stdin.flush()
    return node.wait_for()


def eventually(expected, get, *arguments):
    until = time.monotonic() + PATIENCE
    while (got := get(*arguments)) != expected:
        if time.monotonic() > until:
            raise Failed(f"expected {expected}, but got {got}")
        time.sleep(0.05)


def is_spread_over(nodes):
    """True if each node has some keys, and each key is at three nodes."""
    held = [ask(node, "keys").split()[1:] for node in nodes]
    return all(held) and sorted(sum(held, [])) == sorted(KEYS * 3)


def check(quorumor, program, folder, nodes):
    run(quorumor, "authority", "init", "--out", folder / "authority", "--label", "cache/test")
    nodes.append(Embedded(program, admit(quorumor, folder, "a", "--role", "keymaster"), "127.0.0.1:0", "--bootstrap"))
    seed = nodes[0].wait_for("listening").split()[1]
    for key in KEYS:
        eventually("stored", ask, nodes[0], f'put {key} "{key}" and more')
    for name in "bcd":
        nodes.append(Embedded(program, admit(quorumor, folder, name), "127.0.0.1:0", "--join", seed))
        nodes[-1].wait_for("listening")
    eventually(True, is_spread_over, nodes)

    assert nodes[0].end() == 0
    eventually(True, is_spread_over, nodes[1:])
    for key in KEYS:
        eventually(f'value "{key}" and more', ask, nodes[1], f"get {key}")
    eventually("missing", ask, nodes[1], "get other")


def main():
    nodes = []
    with tempfile.TemporaryDirectory(prefix="quorumor-cache-") as folder:
        try:
            check(sys.argv[1], sys.argv[2], Path(folder), nodes)
        finally:
            for node in nodes:
                node.process.kill()
                node.process.wait()
    print("cache: ok")


if __name__ == "__main__":
    main()
