#!/usr/bin/env python3
"""Measures large calls to a device behind NAT on a shaped link, beside one plain TCP transfer. Needs root, ip and nft.

Three servers are voters and relays, and the device runs a job under `lead`. The callers are a server, a hidden member
with a direct path, and a hidden member that needs a relay. Only the device's link is shaped. Exits with 1 if a goal is
missed.
"""
import argparse
import collections
import concurrent.futures
import dataclasses
import fcntl
import os
import select
import socket
import struct
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

import agents
import internet

SETTINGS = """
[bootstrap]
views = true
voters = true
[[allow]]
on = "query"
from = ["name:*"]
[[handler]]
on = "call:size"
shell = "wc -c"
[[handler]]
on = "call:get"
shell = 'head -c "$(cat)" /dev/zero'
"""
RELAY_BANDWIDTH = 1 << 20  # the default, in bytes a second
PATIENCE = 120  # seconds for one transfer


class Shape(NamedTuple):
    """Applies to each direction. Times are in seconds."""
    bits_a_second: float
    round_trip: float
    queue: float
    transfer_bytes: int
    loses_one_in: int = 0  # at regular intervals, so that short transfers are comparable


class Goal(NamedTuple):
    """As ratios to TCP."""
    rate_min: float
    bytes_max: float


class Transfer(NamedTuple):
    bytes_a_second: float
    link_bytes: int
    longest_wait: float


SHAPES = {"slow": Shape(256e3, 0.02, 2, 500_000), "long": Shape(10e6, 0.1, 0.1, 16_000_000),
          "lossy": Shape(10e6, 0.1, 0.1, 3_000_000, loses_one_in=100)}
GOALS = {"server": Goal(0.8, 1.2), "direct": Goal(0.6, 1.4), "relayed": Goal(0.6, 1.4)}


@dataclasses.dataclass
class Direction:
    under_way: collections.deque[tuple[float, bytes]] = dataclasses.field(default_factory=collections.deque)
    free_at: float = 0
    packets: int = 0


class ShapedLink:
    """Two TAP devices between a router and the internet, so the kernel needs no netem."""

    def __init__(self, network: internet.Internet, router: str, shape: Shape) -> None:
        self.shape = shape
        self.bytes, self.longest_wait = 0, 0.0  # with Ethernet headers and dropped packets
        self.directions = {self.open_tap(name): Direction() for name in ("near", "far")}
        network.ip(None, "link add line type bridge", "link set line up", "link set near master line up",
                   f"link set port{network.numbers[router]} master line", "link set far master hub up")
        threading.Thread(target=self.carry, daemon=True).start()

    @staticmethod
    def open_tap(name: str) -> int:
        set_interface, tap_without_header = 0x400454CA, 0x1002
        tap = os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(tap, set_interface, struct.pack("16sH22x", name.encode(), tap_without_header))
        return tap

    def enqueue(self, way: Direction, packet: bytes) -> None:
        now, shape = time.monotonic(), self.shape
        way.packets += 1
        self.bytes += len(packet)
        if way.free_at - now > shape.queue or (shape.loses_one_in and way.packets % shape.loses_one_in == 0):
            return
        self.longest_wait = max(self.longest_wait, way.free_at - now)
        way.free_at = max(way.free_at, now) + 8 * len(packet) / shape.bits_a_second
        way.under_way.append((way.free_at + shape.round_trip / 2, packet))

    def carry(self) -> None:
        taps = list(self.directions)
        while True:
            arrivals = [way.under_way[0][0] for way in self.directions.values() if way.under_way]
            for tap in select.select(taps, [], [], max(0, min(arrivals) - time.monotonic()) if arrivals else None)[0]:
                self.enqueue(self.directions[tap], os.read(tap, 2048))
            for way, other_tap in zip(self.directions.values(), reversed(taps), strict=True):
                while way.under_way and way.under_way[0][0] <= time.monotonic():
                    os.write(other_tap, way.under_way.popleft()[1])

    def measure(self, transfer: Callable[[], bool]) -> Transfer:
        self.bytes, self.longest_wait, began = 0, 0.0, time.monotonic()
        for way in self.directions.values():
            way.packets = 0
        rate = self.shape.transfer_bytes / (time.monotonic() - began) if transfer() else 0
        return Transfer(rate, self.bytes, self.longest_wait)


class Bench:
    def __init__(self, cluster: internet.Cluster, shape: Shape, congestion_control: str) -> None:
        self.cluster, self.size = cluster, shape.transfer_bytes
        network = cluster.network
        network.add("server")
        for name, kind in ("device", internet.BY_PORT), ("direct", internet.BY_PORT), ("relayed", internet.SYMMETRIC):
            network.add_router(f"{name}-router", kind)
            network.add_behind(f"{name}-router", name)
        network.ip("device", f"route change default via {internet.LAN}.1 congctl {congestion_control}")
        network.ip("server", f"route add {network.host('device-router')} dev eth0 congctl {congestion_control}")
        for name in "device", "server":  # so that no transfer learns from an earlier one
            network.run(name, "sh", "-c", "echo 1 >/proc/sys/net/ipv4/tcp_no_metrics_save")
        self.link = ShapedLink(network, "device-router", shape)

    def launch(self) -> None:
        cluster = self.cluster
        for name, roles in {"server": ["keymaster", "voter"], "second": ["voter"], "third": ["voter"],
                            "device": ["job"], "direct": [], "relayed": []}.items():
            cluster.node(name, roles=roles)
            cluster.launch(name, settings=SETTINGS)
        hidden = cluster.network.routers
        agents.wait(lambda: all(cluster.ask(name, "status")["network"]["relays"] for name in hidden), 60)
        cluster.settle()

    def copy_by_tcp(self, is_up: bool) -> Transfer:
        """The time includes the connection's start."""
        network = self.cluster.network
        with network.inside("server"):
            listener = socket.create_server((network.host("server"), 0))
        with network.inside("device"):
            device = socket.socket()

        def copy() -> bool:
            device.connect(listener.getsockname())
            with listener.accept()[0] as server, concurrent.futures.ThreadPoolExecutor(1) as pool:
                sender, receiver = (device, server) if is_up else (server, device)
                pool.submit(sender.sendall, bytes(self.size))
                return len(receiver.recv(self.size, socket.MSG_WAITALL)) == self.size

        with listener, device:
            return self.link.measure(copy)

    def call(self, caller: str, is_up: bool) -> Transfer:
        """The time is that of the whole command. A caller's first call also opens the connection."""
        number, bulk = str(self.size).encode(), bytes(self.size)
        name, request, answer = ("get", number, bulk) if is_up else ("size", bulk, number)
        words = [self.cluster.program, "call", "device", name, "--file", "-", "--timeout", f"{PATIENCE}s",
                 "--dir", self.cluster.path(caller)]
        return self.link.measure(
            lambda: subprocess.run(words, input=request, stdout=subprocess.PIPE, check=False).stdout.strip() == answer)

    def print_row(self, caller: str, is_up: bool, tcp: Transfer) -> bool:
        """True if the call meets its goal."""
        call, goal = self.call(caller, is_up), GOALS[caller]
        possible = min(tcp.bytes_a_second, RELAY_BANDWIDTH) if caller == "relayed" else tcp.bytes_a_second
        rate, cost = call.bytes_a_second / possible, call.link_bytes / tcp.link_bytes
        has_goal = caller == "server" or not self.link.shape.loses_one_in
        is_met = rate >= goal.rate_min and cost <= goal.bytes_max if has_goal else rate > 0
        print(f"| {caller} | {self.cluster.states(caller)['device']['path']} | {'up' if is_up else 'down'} | "
              f"{tcp.bytes_a_second / 1000:.0f} | {call.bytes_a_second / 1000:.0f} | {rate:.2f} | {cost:.2f} | "
              f"{call.longest_wait:.2f} | {'MISSED' if not is_met else 'met' if has_goal else '-'} |", flush=True)
        return is_met

    def run(self, callers: list[str]) -> bool:
        # TCP goes first, because it fills the queue, and the agents would suspect the device.
        tcp = {is_up: self.copy_by_tcp(is_up) for is_up in (True, False)}
        self.launch()
        starts = Path(self.cluster.path("job-starts"))
        words = [self.cluster.program, "lead", "--role", "job", "--dir", self.cluster.path("device"), "--",
                 "sh", "-c", 'echo $$ >>"$0"; exec sleep 3600', starts]
        with subprocess.Popen(words, stderr=subprocess.DEVNULL) as lead:
            try:
                agents.wait(starts.exists, 60, "the device's job")
                began = time.monotonic()
                print("| caller | path | data | TCP, KB/s | call, KB/s | ratio | bytes ratio | queue, s | goal |")
                print("|---" * 9 + "|")
                met = [self.print_row(caller, is_up, tcp[is_up]) for caller in callers for is_up in tcp]
                lost = sum(not Path("/proc", job).exists() for job in starts.read_text().split())
                suspicions = self.cluster.reports(["suspect", "failed"], began)
            finally:
                lead.terminate()
        print(f"\nsuspicions: {len(suspicions)}; lost leases: {lost}")
        return all(met) and not suspicions and lost == 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="the path to quorumor")
    parser.add_argument("link", choices=SHAPES)
    parser.add_argument("--caller", choices=GOALS, action="append", help="measure only this caller; may be repeated")
    parser.add_argument("--congestion-control", default="cubic", help="of all TCP on the link (default: cubic)")
    options = parser.parse_args()
    cluster = internet.Cluster(os.path.abspath(options.program), internet.open_internet())
    bench = Bench(cluster, SHAPES[options.link], options.congestion_control)
    return 0 if bench.run(options.caller or list(GOALS)) else 1


if __name__ == "__main__":
    sys.exit(main())
