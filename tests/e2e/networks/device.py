#!/usr/bin/env python3
"""A device's life: late networks, changing addresses, wrong clocks and power cuts. Exits 77 without namespaces.

    device.py PATH_TO_QUORUMOR [LateNetwork | Addresses | TwoWeeks]
"""
import json
import os
import struct
import subprocess
import time
from pathlib import Path
from unittest import mock

import internet
from agents import wait
from networks import call_libc

HOUR, YEAR = 3600, 365 * 86400


class DeviceTest(internet.ClusterTest):
    def set_hosts(self, text):
        Path(self.cluster.path("hosts")).write_text(text + "\n", encoding="ascii")

    def setUp(self):
        super().setUp()
        self.set_hosts("")
        Path(self.cluster.path("resolv.conf")).write_text("nameserver 127.0.0.1\n", encoding="ascii")

    def boot(self, name, *flags):
        """Starts an agent that knows only the names from `set_hosts`, and returns its first status."""
        def isolate():
            new_mounts, bind, private_recursively = 0x20000, 0x1000, 0x44000
            enter()
            call_libc("unshare", new_mounts)
            call_libc("mount", None, b"/", None, private_recursively, None)
            for file in ("hosts", "resolv.conf"):
                call_libc("mount", self.cluster.path(file).encode(), f"/etc/{file}".encode(), None, bind, None)
        enter = self.network.enter(name)
        if not os.path.exists(self.cluster.path(name)) and "--invitation" not in flags:
            self.cluster.node(name)
        self.cluster.start(name, more=flags, preexec=isolate)
        wait(lambda: self.status(name), 20)
        return self.status(name)

    def status(self, name):
        return self.cluster.ask(name, "status") or {}

    def wait_until_listed(self, reader, name, address):
        wait(lambda: self.cluster.states(reader).get(name, {}).get("endpoints") == [address], 20,
             f"{name} at {address}")


class LateNetwork(DeviceTest):
    def test_the_agent_says_what_it_waits_for_and_joins_when_that_comes(self):
        self.cluster.launch("seed")
        seed, invitation = self.network.address("seed"), self.cluster.path("invitation")
        self.cluster.run("authority", "invite", "--authority", self.cluster.path("authority"), "--introduce", seed,
                         "--out", invitation)
        for name, flags, reason in (("any", [], "has no address that"),
                                    ("number", ["--bind", "10.200.0.1"], "no interface of this machine"),
                                    ("interface", ["--bind", "eth0"], "has no address"),
                                    ("vpn", ["--bind", "wg0"], "no interface has that name"),
                                    ("dns", ["--advertise", "dns.test"], "cannot resolve 'dns.test'"),
                                    ("own", ["--advertise", "own.test"], "no address yet"),
                                    ("new", ["--invitation", invitation, "--name", "new"], "has no address that")):
            with self.subTest(name):
                self.network.add(name)
                self.network.ip(name, "link set eth0 down", "addr flush dev eth0")
                self.set_hosts("127.0.0.2 own.test")
                self.assertIn(reason, self.boot(name, "--join", seed, *flags)["waiting_for"])
                self.assertIn(reason, self.cluster.log(name))
                for command in ("status", "check", "members"):
                    self.assertRegex(self.cluster.command(name, command).stderr, "waiting to start: .*" + reason)
                host = "10.200.0.1" if name == "number" else self.network.host(name)
                self.set_hosts(f"{host} {name}.test")
                self.network.ip(name, "link set eth0 up")
                self.network.move(name, host)
                if name == "vpn":
                    self.network.ip(name, "link set eth0 down", "link set eth0 name wg0 up")
                self.wait_until_listed("seed", name, self.network.address(name))

    def test_one_of_several_links_is_enough(self):
        self.network.add("links")
        self.cluster.node("links", roles=["keymaster"])
        status = self.boot("links", "--bootstrap", "--bind", "wwan0", "--bind", "eth0", "--bind", "10.200.0.5")
        self.assertEqual(status["listening"], [self.network.address("links")])
        self.network.ip("links", "link add wwan0 up type veth peer name stub", "addr add 10.200.0.4/32 dev wwan0",
                        "addr add 10.200.0.5/32 dev lo")
        wait(lambda: len(self.status("links")["advertised"]) == 3, 20)

    def test_a_waiting_agent_holds_its_directory_and_can_be_stopped(self):
        self.network.add("held")
        self.network.unplug("held")
        self.boot("held", "--join", "10.200.0.2")
        self.assertIn("already running", self.cluster.command("held", "agent").stderr)
        self.cluster.run("leave", "--dir", self.cluster.path("held"))
        self.assertEqual(self.cluster.agents["held"].wait(10), 0)

    def test_the_node_does_not_wait_for_the_address_of_its_metrics(self):
        self.cluster.launch("metrics", "--http", "10.200.0.3")
        self.assertIn("waiting to serve --http", self.cluster.log("metrics"))
        self.network.ip("metrics", "addr add 10.200.0.3/32 dev lo")
        wait(lambda: "http://10.200.0.3" in self.cluster.log("metrics"), 20)

    def test_the_node_does_not_wait_for_the_address_of_serfs_port(self):
        self.network.add("rpc")
        self.cluster.node("rpc", roles=["keymaster"])
        self.assertTrue(self.boot("rpc", "--bootstrap", "--serf-rpc", "rpc.test")["joined"])
        self.assertIn("waiting to serve --serf-rpc", self.cluster.log("rpc"))
        self.set_hosts(f"{self.network.host('rpc')} rpc.test")  # outside loopback, the port needs a key
        wait(lambda: "serf_rpc_auth_file" in self.cluster.log("rpc"), 20)
        self.set_hosts("127.0.0.1 rpc.test")
        wait(lambda: "serves Serf's RPC at 127.0.0.1:7373" in self.cluster.log("rpc"), 20)


class Addresses(DeviceTest):
    def test_a_stable_address_is_used_until_its_prefix_is_withdrawn(self):
        self.network.add_ipv6("six")
        self.cluster.launch("six")
        for name, bind, old, new in (("six-a", "eth0", "2001:db8:a1::9", "2001:db8:a2::9"),
                                     ("six-b", "[::]", "2001:db8:b1::9", "2001:db8:b2::9")):
            self.network.add(name)
            self.network.remove_ipv4(name)
            self.network.run(name, "sh", "-ec",
                             "cd /proc/sys/net/ipv6/conf/eth0; echo 2 >use_tempaddr; echo 0 >accept_dad")
            self.network.ip(name, f"addr add {old}/64 dev eth0 mngtmpaddr", "route add 2001:db8::/32 dev eth0")
            wait(lambda: self.network.run(name, "ip", "-6", "addr", "show", "temporary", "-tentative"), 10)
            self.network.drop("six", f"meta l4proto udp ip6 saddr {old[:-1]}/64 ip6 saddr != {old}")
            self.boot(name, "--bind", bind, "--join", self.network.address6("six"))
            self.wait_until_listed("six", name, f"[{old}]:7947")
            self.check_succeeds(name, "reachability")
            self.network.ip(name, f"addr add {new}/64 dev eth0", "addr add fd00::9/64 dev eth0",
                            f"addr change {old}/64 dev eth0 preferred_lft 0 valid_lft 7200")
            self.wait_until_listed("six", name, f"[{new}]:7947")

    def test_a_seed_by_name_chooses_the_interface(self):
        self.cluster.launch("office")
        self.network.add("branch")
        self.network.ip("branch", "link add lan up type veth peer name stub", "link set stub up",
                        "addr add 192.168.7.2/24 dev lan", "route replace default via 192.168.7.1")
        self.set_hosts(f"127.0.1.1 branch.test\n{self.network.host('office')} office.test")
        self.boot("branch", "--join", "branch.test", "--join", "office.test")
        self.wait_until_listed("office", "branch", self.network.address("branch"))

    def test_relayed_traffic_leaves_a_backup_link_that_still_works(self):
        def received_by_backup():
            link, = json.loads(self.network.run("till", "ip", "-j", "-s", "link", "show", "eth0"))
            return link["stats64"]["rx"]["bytes"]
        self.cluster.launch("relay")
        self.cluster.launch_behind("modem", internet.BY_PORT, "till")
        wait(lambda: self.status("till")["network"]["relays"], 20)
        self.network.add_router("dsl", internet.BY_PORT)
        till = f"/proc/{os.getpid()}/fd/{self.network.handles['till'].fileno()}"
        self.network.ip("dsl", f"link add port up type veth peer name main netns {till}",
                        "addr add 192.168.2.1/24 dev port")
        self.network.ip("till", "addr add 192.168.2.2/24 dev main", "link set main up",
                        "route replace default via 192.168.2.1")
        self.wait_until_listed("relay", "till", "192.168.2.2:7947")

        def avoids_backup():
            before = received_by_backup()
            return self.cluster.query("relay") == "" and received_by_backup() == before
        wait(avoids_backup, 10)


class TwoWeeks(DeviceTest):
    """A day has about five seconds, in which the key rotates once. A dead member is forgotten after about a week."""
    SETTINGS = """preset = "local"
rotate_interval = "5s"
rank_after = "10s"
reap_after = "35s"
[bootstrap]
epoch_interval_min = "1s"
"""
    NIGHT = 2
    CLOCK_ERRORS = (-50 * YEAR, -12 * HOUR, -20, 2 * HOUR, 40 * YEAR)  # seconds, at the boot

    def set_clock(self, error):
        with open(os.open(self.cluster.path("clock"), os.O_WRONLY | os.O_CREAT), "wb") as file:
            file.write(struct.pack("q", error))

    def switch_on(self, clock_error):
        self.network.unplug("shop")
        self.set_clock(clock_error)
        with mock.patch.dict(os.environ, LD_PRELOAD=self.cluster.path("clock.so"),
                             STEPPED_CLOCK=self.cluster.path("clock")):
            status = self.boot("shop", "--config", self.cluster.path("agent.toml"), "--join", "k1.test")
        self.assertIn("waiting_for", status)
        self.network.move("router")
        self.network.move("shop")
        wait(lambda: "id" in self.status("shop"), 20)

    def test_a_device_needs_no_command(self):
        cluster = self.cluster
        source = Path(__file__).parents[1] / "views" / "stepped_clock.c"
        subprocess.run(["cc", "-shared", "-fPIC", "-o", cluster.path("clock.so"), source], check=True)
        Path(cluster.path("agent.toml")).write_text(self.SETTINGS, encoding="ascii")
        for name in ("k1", "k2", "k3", "broken"):
            cluster.launch(name)
        self.set_hosts(f"{self.network.host('k1')} k1.test")
        self.network.add_router("router", internet.BY_PORT)
        self.network.add_behind("router", "shop")
        self.switch_on(0)
        cluster.settle()
        cluster.agents["broken"].kill()
        wait(lambda: cluster.states("shop")["broken"]["lapsed"], 30)

        for day in range(14):
            is_power_cut = day % 3 == 2
            (cluster.agents["shop"].kill if is_power_cut else cluster.agents["shop"].terminate)()
            cluster.agents["shop"].wait(20)
            time.sleep(self.NIGHT)
            self.switch_on(self.CLOCK_ERRORS[day % len(self.CLOCK_ERRORS)])
            wait(lambda: self.status("shop")["clock_warning"], 30, f"a warning about the clock on day {day}")
            self.set_clock(0)  # NTP has answered
            corrected = time.monotonic()
            self.check_succeeds("shop", "check")
            print(f"day {day}: `check` passes after {time.monotonic() - corrected:.1f} s")
            cluster.run("event", f"open-{day}-", "--dir", cluster.path("shop"))
            wait(lambda: any(f"open-{day}-" in json.dumps(event) for _, event in list(cluster.events["k2"])), 20)
            wait(lambda: "clock of shop" not in json.dumps(self.status("k1")), 20)
        self.assertNotIn("broken", cluster.states("shop"))
        self.assertGreater(int(self.status("shop")["epoch"]), 5)


if __name__ == "__main__":
    internet.ClusterTest.main()
