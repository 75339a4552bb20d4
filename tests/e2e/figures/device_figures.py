#!/usr/bin/env python3
"""Measures an idle device's traffic and disk writes, with the settings of docs/guide/sites.md.

    device_figures.py PATH_TO_QUORUMOR [SECONDS]

Three public members serve five devices, each behind its own NAT router. Traffic is what one device's interface counts,
in both directions and without Ethernet headers. Writes are `write_bytes` of /proc/PID/io, so TMPDIR must be on a disk.
"""
import json
import os
import sys
import time

import internet

DEVICES = [f"shop-{number}" for number in range(5)]
DEVICE_SETTINGS = 'preset = "wan"\nrelay_bandwidth = 0\n'
ETHERNET_HEADER = 14
SETTLING = 40  # seconds


def traffic(cluster):
    link = json.loads(cluster.network.run(DEVICES[0], "ip", "-j", "-s", "link", "show", "eth0"))[0]["stats64"]
    return sum(link[way]["bytes"] - ETHERNET_HEADER * link[way]["packets"] for way in ("rx", "tx"))


def written(process):
    with open(f"/proc/{process.pid}/io", encoding="ascii") as counts:
        return int(dict(line.split() for line in counts)["write_bytes:"])


def measure(cluster, what, seconds, action=lambda: None):
    process = cluster.agents[DEVICES[0]]
    traffic_before, written_before, begun = traffic(cluster), written(process), time.monotonic()
    action()
    time.sleep(seconds)
    present = cluster.agents[DEVICES[0]]
    print(f"{what}: {traffic(cluster) - traffic_before} bytes of traffic and "
          f"{written(present) - (written_before if present is process else 0)} bytes written "
          f"in {time.monotonic() - begun:.0f} s", flush=True)


def restart(cluster, name):
    cluster.agents[name].terminate()
    cluster.agents[name].wait()
    cluster.launch(name, settings=DEVICE_SETTINGS)


def main(program, seconds="600"):
    cluster = internet.Cluster(os.path.abspath(program), internet.open_internet())
    for name in ("k1", "k2", "k3"):
        cluster.launch(name, "--preset", "wan")
    for name in DEVICES:
        cluster.network.add_router(f"router-{name}", internet.BY_PORT)
        cluster.network.add_behind(f"router-{name}", name)
        cluster.launch(name, settings=DEVICE_SETTINGS)
    cluster.settle(120)
    time.sleep(SETTLING)
    measure(cluster, "idle", int(seconds))
    measure(cluster, "one event", SETTLING, lambda: cluster.broadcast("k1", "hello"))
    measure(cluster, "one rotation", SETTLING, cluster.rotate)
    measure(cluster, "another device restarts", SETTLING, lambda: restart(cluster, DEVICES[1]))
    measure(cluster, "this device restarts", SETTLING, lambda: restart(cluster, DEVICES[0]))


if __name__ == "__main__":
    main(*sys.argv[1:])
