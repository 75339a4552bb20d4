#!/usr/bin/env python3
"""Measures application data with real agents and the preset `lan`. Not a test: run it with an optimised build on an
idle machine.

    data_figures.py PATH_TO_QUORUMOR transfer|scaling|state|rate|device|handler [--agents N] [--kib N ...]
                    [--rounds N] [--seconds N]

transfer  One payload to all agents. Each has a network namespace, and an uplink of 10 Mbit/s. Needs ip, tc and nft.
scaling   Time and memory for payloads of several sizes, on loopback. Each size gets a new cluster.
state     The time until every agent has reported one changed key.
rate      Each agent sends 200 events a second, with the feature event-rate-1000.
device    One agent sends 1,000 events a second, and another has a link of 256 kbit/s. Needs ip, tc and nft.
handler   The time of a handler's run while events wait for it, against a shell's spawn and a disk flush.
"""
import argparse
import contextlib
import json
import os
import random
import socket
import statistics
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from agents import AdminConnection, Watchdog, cpu_seconds, end_well_on_signals, resident_kib, wait
from data_cluster import PATIENCE, DataCluster
from networks import Namespaces, Refused

UPLINK = 10_000_000  # bits a second
SETTLE = 5  # seconds before a measurement, for neighbours to be chosen; and after it, for late suspicions
DEVICE_TTL = 10  # seconds; short, so that the device loses events within a run
HANDLER = """[[handler]]
on = "user"
shell = 'if [ "$SERF_USER_EVENT" = gate ]; then : > "$QUORUMOR_DIR/gate"; fi'
"""


def row(what, value):
    print(f"{what:<58} {value}", flush=True)


def mean_seconds(count, step):
    begun = time.monotonic()
    for _ in range(count):
        step()
    return (time.monotonic() - begun) / count


def settled_cluster(options, agents, network=None):
    rules = "".join(f'[[allow]]\non = "user:other-{i}"\nfrom = ["role:ops"]\n' for i in range(1, options.rules))
    rules += '[[allow]]\non = "*"\nfrom = ["role:ops", "name:n*"]\n' * (options.rules > 0)
    c = DataCluster(options.program, network=network, preset="lan", config=rules).form(options.agents or agents)
    time.sleep(SETTLE)
    return c


def spread(c, size):
    """Sends a new payload from n1. Returns the seconds until the last agent has reported it."""
    topic, content, begun = f"file-{random.getrandbits(32)}", random.randbytes(size), time.monotonic()
    status, body = c.request("n1", "POST", f"/v1/event/raw?name={topic}&ttl_ms=300000", content)
    assert status == 202, body
    for name in c.names:
        wait(lambda n=name: c.told(n, topic), 5 * PATIENCE)
    assert c.request(c.names[-1], "GET", f"/v1/payload?root={json.loads(body)['root']}")[1] == content
    return max(c.told(name, topic)[0][0] for name in c.names) - begun


def plain_copy(network, size):
    """The seconds of one TCP copy from n1 to n2."""
    with network.inside("n2"):
        listener = socket.create_server((network.host("n2"), 0))
    with network.inside("n1"):
        sender = socket.socket()
    with listener, sender:
        begun = time.monotonic()
        sender.connect(listener.getsockname())
        threading.Thread(target=sender.sendall, args=(bytes(size),), daemon=True).start()
        with listener.accept()[0] as receiver, receiver.makefile("rb") as stream:
            assert len(stream.read(size)) == size
        return time.monotonic() - begun


def transfer(options, network):
    c, size = settled_cluster(options, 30, network), 1024 * (options.kib or [1024])[0]
    for name in c.names:
        network.limit_uplink(name, UPLINK)
    before = network.received_bytes("n2")
    copy = plain_copy(network, size)
    row(f"one TCP copy of {size // 1024} KiB", f"{copy:.2f} s, {(network.received_bytes('n2') - before) / size:.2f} "
                                               "times the payload received")
    for _ in range(options.rounds):
        before = {name: network.received_bytes(name) for name in c.names[1:]}
        begun = time.monotonic()
        took = spread(c, size)
        time.sleep(1)  # for duplicates that are still on their way
        ratios = [(network.received_bytes(name) - bytes_) / size for name, bytes_ in before.items()]
        time.sleep(SETTLE)
        row(f"all {len(c.names)} agents have it", f"{took:.2f} s, {took / copy:.2f} times one copy")
        row("  bytes received, with all headers, against the payload", f"mean {statistics.mean(ratios):.2f}, "
                                                                       f"most {max(ratios):.2f}")
        row("  suspicions", c.suspicions(begun))


def scaling(options, _network):
    for kib in options.kib or [1024, 4096, 16384]:
        c = settled_cluster(options, 5)
        before = {name: resident_kib(agent.pid) for name, agent in c.agents.items()}
        begun = time.monotonic()
        took = spread(c, 1024 * kib)
        grown = {name: (resident_kib(agent.pid, "VmHWM") - before[name]) / 1024 for name, agent in c.agents.items()}
        time.sleep(SETTLE)
        row(f"{kib} KiB to {len(c.names)} agents", f"{took:.3f} s, {took * 1024 / kib:.3f} s for each MiB")
        row("  growth of peak memory",
            f"sender {grown.pop('n1'):.1f} MiB, receivers at most {max(grown.values()):.1f} MiB")
        row("  suspicions", c.suspicions(begun))
        c.close()


def state(options, _network):
    c, times = settled_cluster(options, 100), []

    def reported(name, key):
        return [moment for moment, e in c.readers[name].events[-50:] if key in (e.get("state") or {}).get("set", ())]

    since = time.monotonic()
    for number in range(options.rounds):
        key, begun = f"load-{number}", time.monotonic()
        status, body = c.request(random.choice(c.names), "POST", f"/v1/state/set?key={key}", b"0.42")
        assert status == 200, body
        time.sleep(1.5)  # polling would compete with the agents
        for name in c.names:
            wait(lambda n=name, k=key: reported(n, k), PATIENCE)
        times.append(max(reported(name, key)[0] for name in c.names) - begun)
    row(f"one changed key at all {len(c.names)} agents", f"median {statistics.median(times):.3f} s; "
        + ", ".join(f"{took:.3f}" for took in times))
    row("suspicions", c.suspicions(since))


def rate(options, _network):
    c = settled_cluster(options, 5)
    c.enable("event-rate-1000")
    cpu = sum(cpu_seconds(agent.pid) for agent in c.agents.values())
    begun = time.monotonic()
    sent, refused = c.send_steadily(200, options.seconds)
    took = time.monotonic() - begun
    time.sleep(SETTLE)
    cpu = sum(cpu_seconds(agent.pid) for agent in c.agents.values()) - cpu
    got = [[e["payload"] for _, e in c.told(name, "tick")] for name in c.names]
    row("events sent", f"{len(sent)} in {took:.1f} s, {len(sent) / took:.0f} a second")
    row("events refused", f"{len(refused)} {refused[0] if refused else ''}")
    row(f"deliveries missing after {SETTLE} s", sum(len(set(sent) - set(one)) for one in got))
    row("deliveries repeated", sum(len(one) - len(set(one)) for one in got))
    row("suspicions", c.suspicions(begun))
    row("CPU of an agent", f"{100 * cpu / len(c.names) / took:.1f} % of a core")
    row("peak memory of an agent", f"{max(resident_kib(a.pid, 'VmHWM') for a in c.agents.values()) / 1024:.0f} MiB")


def device(options, network):
    c, count, threads = settled_cluster(options, 5, network), int(1000 * options.seconds), 8
    slow = c.names[-1]
    network.limit_link(slow, 256_000, queue_seconds=2)
    if not options.new_tree:
        c.ok("n1", "event", "first")
        time.sleep(1)
    begun = time.monotonic()

    def send_share(first):
        with contextlib.closing(AdminConnection(c.socket_path("n1"), timeout=PATIENCE)) as connection:
            for number in range(first, count, threads):
                time.sleep(max(0, begun + number / 1000 - time.monotonic()))
                event = {"name": "tick", "payload": str(number).ljust(64), "ttl_ms": DEVICE_TTL * 1000}
                connection.request("POST", "/v1/event", json.dumps(event).encode())
                answer = connection.getresponse()
                body = answer.read()
                assert answer.status == 202, body

    with ThreadPoolExecutor(threads) as pool:
        list(pool.map(send_share, range(threads)))
    row("events sent", f"{count} in {time.monotonic() - begun:.1f} s")
    time.sleep(DEVICE_TTL + 3 * SETTLE)
    got = [int(event["sequence"]) for _, event in c.told(slow, "tick")]
    row("events at the device", f"{len(got)}, {'in order' if got == sorted(set(got)) else 'NOT in order'}")
    row("events at each other member, least", min(len(c.told(name, "tick")) for name in c.names[:-1]))
    missed = [sum(e.get("event") == "missed" for _, e in c.readers[name].events) for name in c.names]
    row("notices `missed`, at the device and at all others", f"{missed[-1]}, {sum(missed[:-1])}")
    row("suspicions", c.suspicions(begun))


def handler(options, _network):
    """The first run of each round blocks until the events of the others are on disk."""
    runs = 500
    c = DataCluster(options.program, preset="lan", config=HANDLER).form(1)
    gate = os.path.join(c.path("n1"), "gate")
    os.mkfifo(gate)
    with open(c.path("flushed"), "ab", buffering=0) as file:
        for _ in range(options.rounds):
            for name in ["gate", *["run"] * (runs - 1), "gate"]:
                status, body = c.request("n1", "POST", "/v1/event", json.dumps({"name": name}).encode())
                assert status == 202, body
            time.sleep(1)
            marks = []
            for _ in range(2):
                with open(gate, "rb") as opened:
                    opened.read()
                marks.append(time.monotonic())
                time.sleep(0.1)  # so that the second mark is not from the first run
            run = (marks[1] - marks[0]) / runs
            spawn = mean_seconds(runs, lambda: os.waitpid(os.posix_spawn("/bin/sh", ["sh", "-c", ":"], os.environ), 0))
            flush = mean_seconds(runs, lambda: (file.write(bytes(80)), os.fsync(file.fileno())))
            row("a handler's run", f"{1000 * run:.2f} ms, {run / spawn:.1f} times the spawn")
            row("  a shell's spawn, and a disk flush", f"{1000 * spawn:.2f} ms, {1000 * flush:.2f} ms")


def main():
    figures = {figure.__name__: figure for figure in (transfer, scaling, state, rate, device, handler)}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=os.path.abspath)
    parser.add_argument("figure", choices=figures)
    parser.add_argument("--agents", type=int, help="30 for transfer, 100 for state, otherwise 5")
    parser.add_argument("--kib", type=int, nargs="+", help="sizes of payloads")
    parser.add_argument("--rounds", type=int, default=3, help="for transfer, state and handler")
    parser.add_argument("--rules", type=int, default=0, help="[[allow]] rules, of which only the last matches")
    parser.add_argument("--seconds", type=float, default=30, help="for rate and device")
    parser.add_argument("--new-tree", action="store_true", help="for device: no earlier event has pruned the tree")
    options = parser.parse_args()
    end_well_on_signals()
    try:
        network = Namespaces() if options.figure in ("transfer", "device") else None  # before any thread starts
        watchdog = Watchdog()
        figures[options.figure](options, network)
    except Refused as why:
        sys.exit(f"this machine gives no network namespaces with tc: {why}")
    print(watchdog.verdict())


if __name__ == "__main__":
    main()
