#!/usr/bin/env python3
"""Two members that can both reach a third exchange everything. Exits 77 where network namespaces are not allowed.

    pairs.py PATH_TO_QUORUMOR [EveryPair | Addresses]
"""
import concurrent.futures
import itertools
import os

import agents
import internet

SUSPICIONS = {"suspect", "unreachable", "failed", "dead"}


class PairTest(internet.ClusterTest):
    def send(self, sender, receiver, size):
        """Empty if the message is delivered, otherwise the command's error."""
        path = self.cluster.path(f"{sender}-to-{receiver}.bin")
        with open(path, "wb") as file:
            file.write(os.urandom(size))
        done = self.cluster.command(sender, "send", receiver, "data", "--file", path, "--timeout", "20s")
        return "" if done.returncode == 0 else f"{size} bytes from {sender} to {receiver}: {done.stderr.strip()}"

    def check_exchanges(self, names):
        """Queries and 1 KB go both ways. 1 MiB goes one way, and each member sends about as many as it gets."""
        pairs = list(itertools.combinations(names, 2))
        one_way = [pair if sum(map(names.index, pair)) % 2 else pair[::-1] for pair in pairs]
        one_way.sort(key=lambda pair: (names.index(pair[1]) - names.index(pair[0])) % len(names))
        with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
            def check(action, cases):
                self.assertEqual([error for error in pool.map(action, cases) if error], [])
            check(lambda name: self.cluster.query(name, "--timeout", "15s"), names)
            check(lambda pair: self.send(*pair, 1000), one_way + [pair[::-1] for pair in one_way])
            check(lambda pair: self.send(*pair, 1 << 20), one_way)
        self.assertEqual(self.cluster.reports(SUSPICIONS), [])


class EveryPair(PairTest):
    def test_every_pair_of_networks(self):
        cluster, network = self.cluster, self.network
        for name in ("dual1", "dual2"):
            network.add_ipv6(name)
            cluster.launch(name)
        cluster.launch("public")
        cluster.launch_behind("cone-router", internet.BY_PORT, "cone")
        cluster.launch_behind("random-router", internet.SYMMETRIC, "random")
        network.add_router("forwarding-router", internet.SYMMETRIC)
        network.add_behind("forwarding-router", "forwarded")
        cluster.launch("forwarded", "--advertise", network.forward("forwarded", 7001))
        cluster.launch("wrong", "--advertise", internet.NOWHERE)
        for name, restrict in (("no-udp", network.block_udp), ("closed-tcp", network.close_tcp),
                               ("small-mtu", lambda name: network.limit_mtu(name, 1000))):
            network.add(name)
            restrict(name)
            cluster.launch(name)
        network.add_ipv6("ipv6-only")
        network.remove_ipv4("ipv6-only")
        cluster.launch("ipv6-only", seed_address=network.address6("dual1"))
        cluster.settle(30)
        self.check_exchanges([name for name in cluster.running() if not name.startswith("dual")])


class Addresses(PairTest):
    def test_forwarded_ports_without_hairpinning_and_a_wrong_address_in_the_seeds_network(self):
        cluster, network = self.cluster, self.network
        cluster.launch("a-seed")
        network.add_router("a-router", internet.BY_PORT)
        for name in ("left", "right"):
            network.add_behind("a-router", name)
        near_seed = network.host("a-seed").rsplit(".", 1)[0]
        network.move("a-router", near_seed + ".50")  # there the two stay open, whichever port the seed sees
        for port, name in enumerate(("left", "right"), 7001):
            cluster.launch(name, "--advertise", network.forward(name, port))
        network.add_router("a-random-router", internet.SYMMETRIC)
        network.add_behind("a-random-router", "astray")
        cluster.launch("astray", "--advertise", near_seed + ".99")
        cluster.settle(30)
        self.check_exchanges(["left", "right", "astray"])
        self.assertRegex(cluster.command("left", "check").stdout, "warning +paths +right does not answer .*`advertise`")
        agents.wait(lambda: "right does not answer this node at" in cluster.log("left"), 90)

    def test_cloud_members_with_private_addresses(self):
        cluster, network = self.cluster, self.network
        network.add_router("cloud", internet.ONE_TO_ONE)
        for name in ("cloud1", "cloud2", "cloud3"):
            network.add_behind("cloud", name)
            cluster.launch(name)
        cluster.settle(30)
        network.add_router("home-router", internet.BY_PORT)
        network.add_behind("home-router", "home")
        cluster.launch("home", seed_address=network.address("cloud"))
        cluster.settle(30)
        self.check_exchanges(["cloud1", "cloud2", "cloud3", "home"])

    def test_doctor_sees_nat_on_a_host_that_may_bind_any_address(self):
        cluster, network = self.cluster, self.network
        cluster.launch("d-seed")
        network.add_router("d-router", internet.BY_PORT)
        network.add_behind("d-router", "proxy")
        network.allow_nonlocal_bind("proxy")
        cluster.node("proxy")
        words = (self.program, "doctor", "--dir", cluster.path("proxy"), "--join", network.address("d-seed"))
        self.assertIn("behind NAT", network.run("proxy", *words))
        self.assertRegex(network.run("proxy", *words, "--advertise", internet.NOWHERE), "warning +advertise ")


if __name__ == "__main__":
    internet.ClusterTest.main()
