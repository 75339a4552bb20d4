#!/usr/bin/env python3
"""Members behind firewalls and small MTUs. Exits 77 where network namespaces are not allowed.

    closed_ports.py PATH_TO_QUORUMOR
"""
import agents
import internet

LONG_ANSWER = """
[[allow]]
on = "query:long"
from = ["name:*"]
[[handler]]
on = "query:long"
shell = "printf %0880d 0"
"""


class ClosedPorts(internet.ClusterTest):
    def launch(self, names, restrict, restricted):
        for name in names:
            self.network.add(name)
            if name in restricted:
                restrict(name)
            self.cluster.launch(name)
        self.cluster.settle()

    def test_one_member_without_udp(self):
        self.launch(["a1", "a2", "a3", "a4"], self.network.block_udp, ["a4"])
        agents.wait(lambda: not self.cluster.ask("a4", "status")["network"]["udp"], 20)
        self.check_services()
        self.assertIn(self.cluster.states("a4")["a1"]["path"], ("tcp", "relayed"))
        self.check_succeeds("a4", "check")
        self.check_nobody_failed()

    def test_no_udp_at_all(self):
        names = ["b1", "b2", "b3", "b4"]
        self.launch(names, self.network.block_udp, names)
        self.check_services()
        self.check_succeeds("b2", "reachability", "--any-path")
        # Until a member finds that it lacks UDP, the others use it as their only relay. Its crash would cut them off.
        agents.wait(lambda: all(member["path"] == "tcp" for reader in names
                                for name, member in self.cluster.states(reader).items() if name != reader), 40)
        self.cluster.crash("b4")
        self.check_nobody_failed(but=["b4"])

    def test_tcp_only_at_the_seed(self):
        names = ["c1", "c2", "c3", "c4", "c5"]
        self.launch(names, self.network.close_tcp, names[1:])
        self.check_services()
        self.check_succeeds("c2", "sync", "c3")
        self.cluster.crash("c5")
        self.check_nobody_failed(but=["c5"])

    def test_no_udp_and_tcp_only_at_the_seed(self):
        def restrict(name):
            self.network.block_udp(name)
            if name != "e1":
                self.network.close_tcp(name)
        names = ["e1", "e2", "e3", "e4"]
        self.launch(names, restrict, names)
        self.check_succeeds("e2", "reachability", "--any-path")
        self.check_services()

    def test_large_datagrams_vanish(self):
        self.network.add("d2")
        self.network.limit_mtu("d2", 1000)
        for name in ("d1", "d2", "d3"):
            self.cluster.launch(name, settings=LONG_ANSWER)
        self.cluster.settle()
        for asker in ("d1", "d2"):
            agents.wait(lambda: self.cluster.command(asker, "query", "long", "--timeout", "2s").returncode == 0, 2)
            self.assertEqual(self.cluster.command(asker, "query", "long").stdout.count("0" * 880), 3)
        self.check_nobody_failed()


if __name__ == "__main__":
    internet.ClusterTest.main()
