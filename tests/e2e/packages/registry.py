#!/usr/bin/env python3
"""Runs examples/registry as three real nodes: registry.py QUORUMOR REGISTRY"""
import os
import sys
import tempfile
import time
from pathlib import Path

from install_test import PATIENCE, Embedded, Failed, admit, run


def ask(node, line):
    node.process.stdin.write(line + "\n")
    node.process.stdin.flush()


def wait_for_instances(node, service, *expected):
    until = time.monotonic() + PATIENCE
    while True:
        ask(node, f"list {service}")
        listed = node.wait_for("instances").split()[1:]
        if listed == list(expected):
            return
        if time.monotonic() > until:
            raise Failed(f"the instances of {service} are {listed}, not {expected}")
        time.sleep(0.05)


def check(quorumor, program, folder, nodes):
    run(quorumor, "authority", "init", "--out", folder / "authority", "--label", "registry/test")
    # The job of `hold` names a FIFO, and runs until the test writes to it.
    services = ["--serve", "upper=tr a-z A-Z", "--serve", 'hold=cat "$(cat)"']
    nodes.append(Embedded(program, admit(quorumor, folder, "a", "--role", "keymaster"), "127.0.0.1:0", "--bootstrap",
                          *services))
    join = ["127.0.0.1:0", "--join", nodes[0].wait_for("listening").split()[1]]
    nodes.append(Embedded(program, admit(quorumor, folder, "b"), *join, *services))
    nodes[0].wait_for("offered", "service/upper", "by", "b")
    client = Embedded(program, admit(quorumor, folder, "c"), *join)  # joins after the state was published
    nodes.append(client)
    wait_for_instances(client, "upper", "a=0", "b=0")

    gate, held, text = folder / "gate", folder / "held", folder / "text"
    os.mkfifo(gate)
    held.write_text(str(gate))
    ask(client, f"run hold {held}")
    client.wait_for("sending", str(held), "to", "a")
    wait_for_instances(client, "upper", "b=0", "a=1")

    text.write_text("".join(f"line {n}\n" for n in range(20_000)))
    ask(client, f"run upper {text}")
    client.wait_for("done", f"{text}.out", "from", "b")
    assert Path(f"{text}.out").read_text() == text.read_text().upper()

    gate.write_text("released")
    client.wait_for("done", f"{held}.out", "from", "a")
    assert Path(f"{held}.out").read_text() == "released"
    wait_for_instances(client, "upper", "a=0", "b=0")

    assert nodes[1].end() == 0
    wait_for_instances(client, "upper", "a=0")
    ask(client, f"run other {text}")
    client.wait_for("failed", "no", "member", "offers", "other")

    # The state of b survives its restart, so the program must withdraw what it no longer offers.
    nodes.append(Embedded(program, folder / "b", *join, *services[:2]))
    client.wait_for("withdrawn", "service/hold", "by", "b")
    wait_for_instances(client, "upper", "a=0", "b=0")


def main():
    nodes = []
    with tempfile.TemporaryDirectory(prefix="quorumor-registry-") as folder:
        try:
            check(sys.argv[1], sys.argv[2], Path(folder), nodes)
        finally:
            if (Path(folder) / "gate").exists():
                os.close(os.open(Path(folder) / "gate", os.O_RDWR))  # ends a job that still waits
            for node in nodes:
                node.process.kill()
                node.process.wait()
    print("registry: ok")


if __name__ == "__main__":
    main()
