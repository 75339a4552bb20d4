"""A small internet in network namespaces: public hosts, NAT routers with hosts behind them, and firewalls.

Public hosts and routers have the addresses 10.N.0.1 on one bridge. All routers have the same LAN, 192.168.1.0/24,
as home routers do. Packets from outside to a private address vanish without an error.
"""
import concurrent.futures
import contextlib
import json
import os
import socket
import struct
import sys
import time
import unittest

import agents
import networks

# The kinds of NAT, from the most open to the most strict.
ONE_TO_ONE = "one-to-one"
BY_ADDRESS = "filtered by address"
BY_PORT = "filtered by address and port"
SYMMETRIC = "a mapping for each destination"

LAN = "192.168.1"
NOWHERE = "10.0.0.254"  # the default gateway of the public hosts; no host has this address


class Internet(networks.Namespaces):
    def __init__(self):
        super().__init__()
        self.hosts = {}  # name: address, where it differs from 10.N.0.1
        self.routers = {}  # a hidden host's name: its router's name

    def host(self, name):
        return self.hosts.get(name) or super().host(name)

    def ip(self, name, *commands):
        self._run(name, "ip", "-batch", "-", text="".join(command + "\n" for command in commands))

    def add(self, name):
        if name not in self.handles:
            super().add(name)
            self._route(name)

    def _route(self, name):
        if name in self.routers:
            self.ip(name, f"route add default via {LAN}.1")
        else:
            self.ip(name, f"neigh replace {NOWHERE} lladdr 02:00:00:00:00:fe dev eth0",
                    f"route add default via {NOWHERE}")

    def run(self, name, *words):
        """Runs a command on this host, and returns its output."""
        return self._run(name, *words)

    def address6(self, name):
        return f"[2001:db8:{self.numbers[name]}::1]:{self.PORT}"

    def add_ipv6(self, name):
        self.add(name)
        self.ip(name, f"addr add 2001:db8:{self.numbers[name]}::1/32 dev eth0 nodad")

    def remove_ipv4(self, name):
        self.ip(name, f"addr del {self.host(name)}/8 dev eth0")

    def allow_nonlocal_bind(self, name):
        self._run(name, "sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_nonlocal_bind")

    def forward(self, name, port):
        """Forwards a port of the host's router to its agent, without hairpinning. Returns the public address."""
        router = self.routers[name]
        self._nft(router, f"add rule ip router inbound iifname eth0 meta l4proto {{ tcp, udp }} th dport {port} "
                          f"dnat to {self.address(name)}")
        return f"{self.host(router)}:{port}"

    def add_router(self, name, kind, timeout=30):
        """UDP mappings expire after `timeout` seconds. The first two kinds forward to the first host only."""
        self.add(name)
        self.ip(name, "link add lan type bridge", f"addr add {LAN}.1/24 dev lan", "link set lan up")
        forward = f"dnat to {LAN}.2"
        inbound = {ONE_TO_ONE: forward, BY_ADDRESS: f"ip saddr @contacted meta l4proto udp {forward}"}.get(kind)
        self._nft(name, f"""table ip router {{
            set contacted {{ type ipv4_addr; flags dynamic, timeout; timeout {timeout}s; }}
            set own {{ type ipv4_addr; elements = {{ {self.host(name)} }} }}
            chain misdirected {{ type filter hook prerouting priority -300; iifname eth0 ip daddr != @own drop; }}
            chain inbound {{ type nat hook prerouting priority -100; {f'iifname eth0 {inbound};' if inbound else ''} }}
            chain outbound {{
                type nat hook postrouting priority 100
                oifname eth0 masquerade {'fully-random' if kind == SYMMETRIC else ''}
            }}
            chain remember {{
                type filter hook forward priority 0
                oifname eth0 meta l4proto udp update @contacted {{ ip daddr }}
            }}
            chain unasked {{ type filter hook input priority 0; iifname eth0 ct state new drop; }}
        }}""")
        settings = {"ipv4/ip_forward": 1, "netfilter/nf_conntrack_udp_timeout": timeout,
                    "netfilter/nf_conntrack_udp_timeout_stream": timeout}
        self._run(name, "sh", "-ec", "\n".join(f"echo {value} >/proc/sys/net/{key}" for key, value in settings.items()))

    def add_behind(self, router, name):
        self.add(name)
        port = f"port{self.numbers[name]}"
        self.ip(None, f"link set {port} netns /proc/{os.getpid()}/fd/{self.handles[router].fileno()}")
        self.ip(router, f"link set {port} master lan up")
        last = 2 + list(self.routers.values()).count(router)
        self.routers[name] = router
        self.move(name, f"{LAN}.{last}")

    def unplug(self, name):
        self.ip(name, "addr flush dev eth0 scope global")

    def move(self, name, host=None):
        """Gives a host or router another address in its network. A router forgets its mappings."""
        network, last = self.host(name).rsplit(".", 1)
        self.unplug(name)
        self.hosts[name] = host or f"{network}.{int(last) % 100 + 101}"
        self.ip(name, f"addr add {self.hosts[name]}/{24 if name in self.routers else 8} dev eth0")
        self._route(name)
        if name in self.routers.values():
            # Neighbours still send packets for the old address here.
            self._nft(name, "flush set ip router contacted\nflush set ip router own\n"
                            f"add element ip router own {{ {self.hosts[name]} }}")
            self._forget_mappings(name)

    def _forget_mappings(self, router):
        """As `conntrack -F`. By itself, Linux would keep the mappings that inbound packets have created."""
        netfilter, delete_connections, request_with_ack = 12, 0x102, 5
        with self.inside(router), socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, netfilter) as link:
            link.send(struct.pack("IHHIIB3x", 20, delete_connections, request_with_ack, 0, 0, socket.AF_INET))
            if error := -struct.unpack_from("i", link.recv(4096), 16)[0]:
                raise networks.Refused(f"flushing conntrack: {os.strerror(error)}")

    def drop(self, name, match):
        """Silently drops the packets to this host that fit the nftables expression."""
        self._nft(name, f"add rule inet loss in {match} drop")

    def reject(self, name, match):
        """Answers the packets that fit with a reset or an ICMP error, as a closed port would."""
        self._nft(name, f"add rule inet loss in {match} meta l4proto tcp reject with tcp reset\n"
                        f"add rule inet loss in {match} reject")

    def route_through(self, router, name, others):
        """Packets between this public host and the others pass a new router without NAT."""
        self.add(router)
        self._run(router, "sh", "-ec", "cd /proc/sys/net/ipv4; echo 1 >ip_forward; echo 0 | tee conf/*/send_redirects")
        self._nft(router, "add chain inet loss through { type filter hook forward priority 0 ; }")
        for other in others:
            for source, target in ((name, other), (other, name)):
                self.add(source)
                self.add(target)
                self.ip(source, f"route add {self.host(target)} via {self.host(router)}")

    @contextlib.contextmanager
    def rejecting(self, router):
        """Meanwhile, a router of `route_through` answers with ICMP errors. Yields a function that counts packets."""
        self._nft(router, "reset counter inet loss lost\nadd rule inet loss through counter name lost reject")
        yield lambda: self._counter(router, "lost")["packets"]
        self._nft(router, "flush chain inet loss through")

    def drop_both_ways(self, name, match):
        self.drop(name, match)
        self._nft(name, "add chain inet loss out { type filter hook postrouting priority 0 ; }\n"
                        f"add rule inet loss out {match} drop")

    def block_udp(self, name):
        self.drop_both_ways(name, "meta l4proto udp")

    def close_tcp(self, name):
        self.drop(name, f"tcp dport {self.PORT}")

    def limit_mtu(self, name, mtu):
        self.drop_both_ways(name, f"meta l4proto udp meta length > {mtu}")

    def start_counting(self, name):
        self._nft(name, "add counter inet loss sent\n"
                        "add chain inet loss count { type filter hook output priority 0 ; }\n"
                        "add rule inet loss count meta l4proto { tcp, udp } counter name sent")

    def bytes_sent(self, name):
        """Of UDP and TCP packets with their IP headers, since `start_counting`."""
        return self._counter(name, "sent")["bytes"]

    def _counter(self, name, counter):
        listed = json.loads(self._run(name, "nft", "-j", "list", "counter", "inet", "loss", counter))["nftables"]
        return next(item["counter"] for item in listed if "counter" in item)


class Cluster(agents.Place):
    """Agents with the default settings and no --bind. The first one bootstraps, and is the seed of the others."""

    def __init__(self, program, network):
        super().__init__(program)
        self.network = network
        self.events = {}
        self.authority()
        with open(self.path("agent.toml"), "w", encoding="ascii") as settings:
            settings.write("[bootstrap]\nepoch_interval_min = '1s'\n")

    def bind_words(self, name):
        return []

    def address(self, name):
        return self.network.address(name)

    def launch(self, name, *flags, before=None, settings=None, seed_address=None):
        """`settings` is the text of a configuration file that replaces the common one."""
        self.network.add(name)
        config = self.path("agent.toml" if settings is None else f"{name}.toml")
        if settings is not None:
            with open(config, "w", encoding="ascii") as file:
                file.write(settings)
        seed = next(iter(self.agents), name)
        if not os.path.exists(self.path(name)):
            self.node(name, roles=["keymaster"] if name == seed else [])
        enter = self.network.enter(name)
        if seed_address:
            flags = (*flags, "--join", seed_address)
        self.start(name, join=[] if name == seed or seed_address else [seed], bootstrap=name == seed,
                   more=("--config", config, *flags), preexec=lambda: (enter(), before and before()))
        agents.wait(lambda: self.ask(name, "status"), 20)
        self.events[name] = agents.Followed(os.path.join(self.path(name), "agent.sock")).events

    def launch_behind(self, router, kind, *names):
        self.network.add_router(router, kind)
        for name in names:
            self.network.add_behind(router, name)
            self.launch(name)

    def running(self):
        return [name for name, process in self.agents.items() if process.poll() is None]

    def unreached(self):
        """The pairs (reader, member) in which the reader has no working path to the member."""
        def is_reached(member):
            return member and member["state"] == "alive" and not member["failed"] and member["path"] != "none"
        tables = {reader: self.states(reader) for reader in self.running()}
        return [(reader, name) for reader, table in tables.items() for name in tables
                if not is_reached(table.get(name))]

    def settle(self, seconds=60):
        try:
            agents.wait(lambda: not self.unreached(), seconds)
        except AssertionError:
            raise AssertionError(f"no path after {seconds} s: {self.unreached()}") from None

    def reports(self, kinds, since=0.0):
        """(reader, event, member) for the events of these kinds, from the time.monotonic() `since` on."""
        return [(reader, event["event"], event["member"]) for reader, events in self.events.items()
                for moment, event in list(events) if moment >= since and event.get("event") in kinds]

    def command(self, name, *words):
        return self.call(*words, "--dir", self.path(name))

    def query(self, asker, *flags):
        """Empty if all selected members acknowledge a query, otherwise the command's last line."""
        done = self.command(asker, "query", "ping", *flags)
        return "" if done.returncode == 0 else f"{asker}: {(done.stdout + done.stderr).strip().splitlines()[-1]}"

    def seconds_until_reached(self, name, askers, limit=30):
        """Until each asker has got this member's answer to a query. Each starts a query every 0.4 s."""
        def ask(asker):
            if not self.query(asker, "--node", name):
                answered.setdefault(asker, time.monotonic())
        begun, answered = time.monotonic(), {}
        with concurrent.futures.ThreadPoolExecutor(32 * len(askers)) as pool:
            while left := [asker for asker in askers if asker not in answered]:
                assert time.monotonic() - begun < limit, f"{left} do not reach {name} after {limit} s"
                for asker in left:
                    pool.submit(ask, asker)
                time.sleep(0.4)
        return max(answered.values()) - begun

    def crash(self, name):
        """Kills the agent, and returns the seconds until all others have declared it dead."""
        def deaths():
            return {reader: moment for reader in self.running() for moment, event in list(self.events[reader])
                    if moment >= killed and event.get("event") == "dead" and event["member"] == name}
        killed = time.monotonic()
        self.agents[name].kill()
        self.agents[name].wait()
        agents.wait(lambda: len(deaths()) == len(self.running()), 40, f"the death of {name} at every member")
        return max(deaths().values()) - killed

    def broadcast(self, sender, payload):
        """Sends an event, and waits until every agent has delivered it."""
        def has_it(name):
            return any((event.get("user_event") or {}).get("payload") == payload for _, event in self.events[name])
        self.run("event", "news", payload, "--dir", self.path(sender))
        agents.wait(lambda: all(map(has_it, self.running())), 20, f"the event of {sender} at every member")

    def rotate(self):
        keymaster = next(iter(self.agents))
        epoch = int(self.ask(keymaster, "status")["epoch"]) + 1
        agents.wait(lambda: self.ask(keymaster, "keys")["rotation_allowed_in_ms"] == 0, 10)
        self.run("keys", "rotate", "--timeout", "40s", "--dir", self.path(keymaster))
        agents.wait(lambda: all(int(self.ask(name, "status")["epoch"]) == epoch for name in self.running()), 10)


def open_internet():
    """Exits with 77, which ctest reports as skipped, where namespaces or NAT are not allowed."""
    agents.end_well_on_signals()
    try:
        network = Internet()
        network.add_router("trial", BY_ADDRESS)
    except networks.Refused as why:
        print(f"skipped: this needs network namespaces with nftables: {why}")
        sys.exit(77)
    return network


class ClusterTest(unittest.TestCase):
    """Names of hosts must be unique among the tests of one process."""
    program = network = None

    def setUp(self):
        self.cluster = Cluster(self.program, self.network)
        self.addCleanup(self.cluster.close)

    def run(self, result=None):
        self.result = result or self.defaultTestResult()
        return super().run(self.result)

    def tearDown(self):
        if any(test is self for test, _ in self.result.failures + self.result.errors):
            for name in self.cluster.agents:
                print(f"--- the end of {name}'s log", *self.cluster.log(name).splitlines()[-25:], sep="\n",
                      file=sys.stderr)

    def check_services(self):
        """Each member's query and event reaches all members, and so does a new key."""
        for name in self.cluster.running():
            self.assertEqual(self.cluster.query(name), "")
            self.cluster.broadcast(name, f"from {name} at {time.monotonic()}")
        self.cluster.rotate()

    def check_succeeds(self, name, *words):
        """Tries for a while: `reachability` needs a probe of each member, and `sync` a moment without another sync."""
        end = time.monotonic() + 30
        while (done := self.cluster.command(name, *words)).returncode != 0 and time.monotonic() < end:
            time.sleep(0.5)
        self.assertEqual(done.returncode, 0, f"{name}: {words}: {done.stdout}{done.stderr}")

    def check_nobody_failed(self, but=()):
        self.assertEqual([report for report in self.cluster.reports({"failed", "dead"}) if report[2] not in but], [])

    @classmethod
    def main(cls):
        cls.program, cls.network = os.path.abspath(sys.argv.pop(1)), open_internet()
        unittest.main()
