#!/usr/bin/env python3
"""Runs examples/leader as three real nodes: leader.py QUORUMOR LEADER"""
import fcntl
import json
import sys
import tempfile
from pathlib import Path

from agents import wait
from install_test import Embedded, admit, run


def stored(counter):
    """The token, the count and the writer."""
    with open(counter, encoding="ascii") as file:
        fcntl.flock(file, fcntl.LOCK_SH)
        token, count, writer = file.read().split()
    return int(token), int(count), writer


def check(quorumor, program, folder, nodes):
    def view(name):
        return json.loads(run(quorumor, "view", "--json", "--dir", folder / name))

    run(quorumor, "authority", "init", "--out", folder / "authority", "--label", "leader/test")
    counter = folder / "counter"
    a = Embedded(program, admit(quorumor, folder, "a", "--role", "keymaster"), "127.0.0.1:0", counter, "--bootstrap")
    nodes.append(a)
    join = ["127.0.0.1:0", counter, "--join", a.wait_for("listening").split()[1]]
    a.wait_for("working")
    for name in "bc":
        nodes.append(Embedded(program, admit(quorumor, folder, name), *join))
        nodes[-1].wait_for("following", "a")
        wait(lambda: len(nodes) == view(name)["size"] == view("a")["size"], 30)
    b, c = nodes[1:]
    token = view("a")["token"]
    wait(lambda: stored(counter)[0] == token, 10)
    assert stored(counter)[2] == "a"

    # The store has seen the next view's token, as if a had been paused while another member took over.
    with open(counter, "r+", encoding="ascii") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        file.write(f"{token + 1} 1000 other".ljust(512))
    a.wait_for("fenced", str(token))
    assert stored(counter) == (token + 1, 1000, "other")

    a.process.kill()
    later = int(b.wait_for("working").split()[1])
    c.wait_for("following", "b", str(later))
    assert later > token and stored(counter)[0] == later and stored(counter)[1] > 1000 and stored(counter)[2] == "b"

    assert b.end() == 0
    assert int(c.wait_for("working").split()[1]) > later
    assert c.end() == 0


def main():
    nodes = []
    with tempfile.TemporaryDirectory(prefix="quorumor-leader-") as folder:
        try:
            check(sys.argv[1], sys.argv[2], Path(folder), nodes)
        finally:
            for node in nodes:
                node.process.kill()
                node.process.wait()
    print("leader: ok")


if __name__ == "__main__":
    main()
