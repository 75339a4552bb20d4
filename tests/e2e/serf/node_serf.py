#!/usr/bin/env python3
"""Runs the unchanged tests of npm's node-serf against quorumor agents, and a client of npm's serf-rpc.

    node_serf.py PATH_TO_QUORUMOR

The package is installed into a temporary directory. Its tests use fixed ports, so they run in a network namespace of
their own. Exit code 77: npm, the package or the namespace is not available.
"""
import json
import os
import shutil
import subprocess
import sys

from agents import Place, die_with_parent, end_well_on_signals, wait
from networks import Refused, own_namespace

PACKAGES = ["node-serf@2.0.0", "mocha@6.1.4", "power-assert@1.6.1", "serf-rpc@0.2.1"]
# The package has no test bodies for these. All but auth are commands that quorumor forbids.
PENDING = ["auth", "force-leave", "install-key", "list-keys", "remove-key", "use-key"]
# This library reads numbers of at most 32 bits. It drops a record that arrives together with the stream's reply.
SERF_RPC_CLIENT = """
const serf = new (require("serf-rpc"))();
serf.connect({rpc_host: "127.0.0.1", rpc_port: 7400}, () => {
  serf.listen("user,query", (record) => {
    console.log(record.Event, record.Name, record.LTime);
    if (record.Event === "query") process.exit(0);
    serf.query({Name: "load", Payload: "x"}, () => {});
  });
  serf.members(() => serf.event({Name: "deploy", Payload: "v2"}, () => {}));
});
"""


def check_serf_rpc(place):
    place.node("alone", roles=["keymaster"])
    place.start("alone", bootstrap=True, more=["--serf-rpc", "127.0.0.1:7400"])
    wait(lambda: place.ask("alone", "status"), 30)
    done = subprocess.run(["node", "-e", SERF_RPC_CLIENT], cwd=place.root, capture_output=True, text=True, timeout=60,
                          preexec_fn=die_with_parent)
    assert done.stdout == "user deploy 1\nquery load 1\n", done.stdout + done.stderr
    print("ok    serf-rpc gets events and queries")


def start_agents(place):
    """The tests run `serf agent` from PATH and connect 500 ms later, which is too soon for a busy machine. So the
    agents start here, and `serf` does nothing. The seed of agent-one is a closed port, so the tests' join is real."""
    place.ports.update({"agent-one": 7946, "agent-two": 7947, "closed": 7999})
    place.node("agent-one", roles=["ops"])
    place.node("agent-two", roles=["keymaster"])
    place.start("agent-one", join=["closed"], more=["--serf-rpc", "127.0.0.1:7374"])
    place.start("agent-two", bootstrap=True, more=["--serf-rpc", "127.0.0.1:7375"])
    wait(lambda: place.ask("agent-one", "status") and place.ask("agent-two", "status"), 30)
    os.symlink(shutil.which("true"), place.path("serf"))


def skip(reason):
    print(f"skipped: {reason}")
    sys.exit(77)


def main():
    end_well_on_signals()
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    for tool in ("npm", "ip"):
        if not shutil.which(tool):
            skip(f"{tool} is not installed")
    place = Place(os.path.abspath(sys.argv[1]))
    installed = subprocess.run(["npm", "install", "--prefix", place.root, "--ignore-scripts", "--no-audit", "--no-fund",
                                "--fetch-retries=0", *PACKAGES], capture_output=True, text=True, timeout=300)
    if installed.returncode != 0:
        skip(f"npm cannot install {PACKAGES}: {installed.stderr}")
    try:
        own_namespace()
    except (Refused, OSError) as error:
        skip(f"no network namespace: {error}")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True, timeout=20)
    place.authority()
    check_serf_rpc(place)
    start_agents(place)
    done = subprocess.run(["node", "node_modules/mocha/bin/_mocha", "--timeout=60000", "--reporter=json", "--exit",
                           "node_modules/node-serf/test/serf.js"], cwd=place.root, capture_output=True, text=True,
                          env=dict(os.environ, PATH=place.root + ":" + os.environ["PATH"]),
                          timeout=200, preexec_fn=die_with_parent)
    assert done.returncode == 0, done.stdout + done.stderr + place.log("agent-one") + place.log("agent-two")
    report = json.loads(done.stdout)
    assert len(report["passes"]) == 12 and sorted(test["title"] for test in report["pending"]) == PENDING, done.stdout
    print("ok    all 12 tests of node-serf pass")


if __name__ == "__main__":
    main()
