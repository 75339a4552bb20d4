#!/usr/bin/env python3
"""Agents whose machine changes its address. Exits 77 where network namespaces are not allowed.

    roaming.py PATH_TO_QUORUMOR
"""
import ctypes
import errno
import platform
import socket
import struct
import time
import unittest

import agents
from internet import Cluster, ClusterTest

SOCKET_CALL = {"x86_64": 41, "aarch64": 198}.get(platform.machine())


def forbid_netlink():
    """A seccomp filter, as systemd's RestrictAddressFamilies= installs it."""
    load, jump_if_equal, give = 0x20, 0x15, 0x06
    steps = [(load, 0, 0, 0), (jump_if_equal, 0, 3, SOCKET_CALL), (load, 0, 0, 16),
             (jump_if_equal, 0, 1, socket.AF_NETLINK), (give, 0, 0, 0x50000 | errno.EAFNOSUPPORT),
             (give, 0, 0, 0x7fff0000)]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
    no_new_privileges, set_seccomp, filter_mode = 38, 22, 2
    assert agents.LIBC.prctl(no_new_privileges, 1, 0, 0, 0) == 0
    assert agents.LIBC.prctl(set_seccomp, filter_mode, struct.pack("HP", len(steps), ctypes.addressof(code))) == 0


class Roaming(ClusterTest):
    def launch(self, seed, name, *flags, before=None):
        self.cluster.launch(seed)
        self.cluster.launch(name, *flags, before=before)
        self.cluster.settle()

    def check_follows(self, seed, name):
        self.network.move(name)
        address = self.network.address(name)
        agents.wait(lambda: self.cluster.states(seed)[name]["endpoints"] == [address], 15)
        self.assertEqual(self.cluster.query(seed), "")
        synced = self.cluster.sync(seed, name)
        self.assertEqual(synced.returncode, 0, synced.stdout + synced.stderr)
        self.assertEqual(self.cluster.log(name).count(f"to {address}\n"), 1)

    def test_a_wildcard_follows_and_keeps_its_claim_while_there_is_no_address(self):
        self.launch("a1", "a2")
        self.check_follows("a1", "a2")
        self.assertEqual(self.cluster.reports({"failed", "dead"}), [])
        self.network.unplug("a2")
        time.sleep(0.6)
        self.assertEqual(self.cluster.ask("a2", "status")["advertised"], [self.network.address("a2")])
        self.check_follows("a1", "a2")

    def test_a_large_message_arrives_although_the_receiver_holds_a_connection_to_the_old_address(self):
        def send(letter, timeout):
            with open(self.cluster.path("note"), "wb") as file:
                file.write(letter * 100_000)
            done = self.cluster.command("m2", "send", "m1", "note", "--file", file.name, "--timeout", timeout)
            self.assertEqual(done.stdout, "Delivered to m1.\n", done.stderr)
        self.launch("m1", "m2")
        send(b"a", "10s")
        self.check_follows("m1", "m2")
        send(b"b", "5s")
        self.check_follows("m1", "m2")
        time.sleep(12)  # keepalives close the idle connection
        send(b"c", "7s")

    def test_all_members_prove_a_new_address_before_their_probe_cycle_gets_there(self):
        cluster = Cluster(self.program, self.network)
        self.addCleanup(cluster.close)
        *others, moved = [f"e{number}" for number in range(8)]
        for name in (*others, moved):
            cluster.launch(name)
        cluster.settle()
        self.network.move(moved)
        agents.wait(lambda: all(cluster.states(name)[moved]["endpoints"] == [self.network.address(moved)]
                                for name in others), 15)
        agents.wait(lambda: all(cluster.states(name)[moved]["path"] == "direct" for name in others), 1.5)

    def test_an_interface_gets_new_sockets(self):
        self.launch("b1", "b2", "--bind", "eth0")
        self.check_follows("b1", "b2")
        self.assertEqual(self.cluster.ask("b2", "status")["listening"], [self.network.address("b2")])
        self.network.ip("b2", "addr add fd00::2/64 dev eth0 nodad")
        agents.wait(lambda: self.cluster.states("b1")["b2"]["endpoints"][1:] == ["[fd00::2]:7947"], 15)

    @unittest.skipUnless(SOCKET_CALL, "the number of socket(2) on this processor is not known")
    def test_polling_replaces_netlink(self):
        self.launch("c1", "c2", before=forbid_netlink)
        self.check_follows("c1", "c2")

    def test_an_explicit_advertise_stays(self):
        address = self.network.address("d1")
        self.cluster.launch("d1", "--bind", "eth0", "--advertise", address)
        self.network.move("d1")
        agents.wait(lambda: self.cluster.ask("d1", "status")["listening"] == [self.network.address("d1")], 15)
        self.assertEqual(self.cluster.ask("d1", "status")["advertised"], [address])


if __name__ == "__main__":
    ClusterTest.main()
