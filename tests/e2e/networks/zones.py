#!/usr/bin/env python3
"""Two zones of eight agents, 80 ms apart: how many bytes cross the link. Exits 77 without network namespaces.

    zones.py PATH_TO_QUORUMOR
"""
import collections
import fcntl
import os
import random
import select
import struct
import sys
import threading
import time
import unittest

import networks
from agents import end_well_on_signals, wait
from data_cluster import PATIENCE, DataCluster

ONE_WAY = 0.04  # seconds
MEMBERS = 16
MIB = 1 << 20
TUNSETIFF, TAP_WITHOUT_HEADER = 0x400454CA, 0x1002


def zone_of(name):
    return "east" if int(name[1:]) <= MEMBERS // 2 else "west"


class TwoSites(networks.Namespaces):
    """Each zone has a bridge. A thread carries IPv4 packets between them with a delay, and counts their bytes."""

    def __init__(self):
        super().__init__()
        self.crossed = 0
        self.taps = [self._add_site(zone) for zone in ("east", "west")]
        threading.Thread(target=self._carry, daemon=True).start()

    def _add_site(self, zone):
        try:
            tap = os.open("/dev/net/tun", os.O_RDWR)
            fcntl.ioctl(tap, TUNSETIFF, struct.pack("16sH22x", f"to-{zone}".encode(), TAP_WITHOUT_HEADER))
        except OSError as error:
            raise networks.Refused(f"no tap device: {error}") from error
        self._run(None, "ip", "-batch", "-", text=f"link add {zone} up type bridge\n"
                                                  f"link set to-{zone} master {zone} up\n")
        return tap

    def add(self, name):
        if name not in self.handles:
            super().add(name)
            self._run(None, "ip", "link", "set", f"port{self.numbers[name]}", "master", zone_of(name))

    def _carry(self):
        queue = collections.deque()  # (when, tap, frame)
        while True:
            timeout = max(0, queue[0][0] - time.monotonic()) if queue else None
            for tap in select.select(self.taps, [], [], timeout)[0]:
                frame = os.read(tap, 65536)
                self.crossed += len(frame) if frame[12:14] == b"\x08\x00" else 0
                queue.append((time.monotonic() + ONE_WAY, self.taps[tap == self.taps[0]], frame))
            while queue and queue[0][0] <= time.monotonic():
                os.write(*queue.popleft()[1:])


class ZonedCluster(DataCluster):
    def node(self, name, authority="authority", roles=(), not_after=None):
        self.run("node", "init", "--dir", self.path(name))
        self.run("authority", "admit", "--authority", self.path(authority), "--name", name, "--dir", self.path(name),
                 "--zone", zone_of(name), *(word for role in roles for word in ("--role", role)))

    def totals(self):
        """All agents' counters, added up, and the bytes that have crossed the link with their headers."""
        totals = collections.Counter(link=self.network.crossed)
        for name in self.names:
            counters = self.ask(name, "status")["counters"]
            totals.update({key: int(counters[key]) for key in
                           ("probes", "datagrams_out", "bytes_out_in_zone", "bytes_out_across_zones")})
        return totals

    def cost(self, act=lambda: None, periods=0):
        """How the totals grow while `act` runs, and in this many probe periods from its start."""
        def is_over():
            time.sleep(0.08)
            return self.counter("n1", "probes") >= probes + periods
        before, probes = self.totals(), self.counter("n1", "probes")
        act()
        wait(is_over, PATIENCE)
        return self.totals() - before

    def is_quiet(self):
        before = [self.counter(name, "gossip_bytes_out") for name in self.names]
        self.cost(periods=2)
        return before == [self.counter(name, "gossip_bytes_out") for name in self.names]

    def deliver(self, topic, count):
        wait(lambda: all(len(self.told(name, topic)) == count for name in self.names), PATIENCE)


class Zones(unittest.TestCase):
    program = network = None

    @classmethod
    def setUpClass(cls):
        cls.c = ZonedCluster(cls.program, cls.network, preset="lan").form(MEMBERS)
        cls.addClassCleanup(cls.c.close)
        wait(cls.c.is_quiet, 10)
        cls.idle = cls.c.cost(periods=16)  # each member visits the other zone once

    def test_at_most_a_fifth_of_idle_bytes_cross(self):
        idle = self.idle
        counted = idle["bytes_out_in_zone"] + idle["bytes_out_across_zones"]
        headers = 42 * idle["datagrams_out"]  # Ethernet, IPv4 and UDP
        on_the_link, by_the_counters = idle["link"] / (counted + headers), idle["bytes_out_across_zones"] / counted
        print(f"idle: {on_the_link:.1%} of the bytes cross; the counters say {by_the_counters:.1%}")
        self.assertTrue(0.05 < on_the_link <= 0.2, on_the_link)
        self.assertAlmostEqual(by_the_counters, on_the_link, delta=0.02)

    def test_an_event_crosses_with_at_most_five_datagrams(self):
        def send():
            for number in range(1, 11):
                self.c.ok(random.choice(self.c.names), "event", "small", f"{number:0400}")
                self.c.deliver("small", number)
        cost = self.c.cost(send, periods=7)  # pings carry ids for 5 s
        each = (cost["link"] - self.idle["link"] * cost["probes"] / self.idle["probes"]) / 10
        print(f"an event of 400 bytes: {each:.0f} bytes cross")
        self.assertTrue(400 < each <= 5 * 650, each)  # its datagram has more than 650 bytes

    def test_a_payload_crosses_at_most_one_and_a_half_times(self):
        def send():
            self.c.ok("n2", "event", "large", "--file", "-", given=random.randbytes(MIB))
            self.c.deliver("large", 1)
        cost = self.c.cost(send)
        print(f"1 MiB: {cost['link'] / MIB:.2f} MiB cross; the counters say {cost['bytes_out_across_zones'] / MIB:.2f}")
        self.assertTrue(MIB < cost["bytes_out_across_zones"] < cost["link"] <= 1.5 * MIB, cost)


if __name__ == "__main__":
    end_well_on_signals()
    try:
        Zones.program, Zones.network = os.path.abspath(sys.argv.pop(1)), TwoSites()
    except networks.Refused as why:
        print(f"skipped: this needs network namespaces and tap devices: {why}")
        sys.exit(77)
    unittest.main()
