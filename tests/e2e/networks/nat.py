#!/usr/bin/env python3
"""Members behind NAT routers. Exits 77 where network namespaces are not allowed. scripts/nat-test is the long form.

    nat.py PATH_TO_QUORUMOR [Hidden | Punching]
"""
import time

import agents
import internet


class Hidden(internet.ClusterTest):
    def network_of(self, name):
        return self.cluster.ask(name, "status")["network"]

    def test_members_behind_every_kind_of_router_are_full_members(self):
        cluster = self.cluster
        for name in ("p1", "p2", "p3"):
            cluster.launch(name)
        cluster.launch_behind("r1", internet.ONE_TO_ONE, "open")
        cluster.launch_behind("r2", internet.BY_ADDRESS, "office")
        cluster.launch_behind("r3", internet.BY_PORT, "home1", "home2")
        cluster.launch_behind("r4", internet.SYMMETRIC, "mobile")
        agents.wait(lambda: all(self.network_of(name)["hidden"] for name in cluster.running()
                                if name in self.network.routers), 60)
        cluster.settle()
        for name in cluster.running():
            self.assertEqual(self.network_of(name)["hidden"], name in self.network.routers, name)
        self.assertEqual(self.network_of("home1")["observed"].split(":")[0], self.network.host("r3"))
        self.check_services()
        for name, peer in (("p2", "mobile"), ("mobile", "home2"), ("home1", "home2"), ("office", "open")):
            self.check_succeeds(name, "sync", peer)
        self.check_succeeds("mobile", "reachability", "--any-path")
        self.assertEqual(cluster.command("mobile", "reachability").returncode, 1)
        self.check_succeeds("mobile", "check")
        self.assertEqual(cluster.reports({"address_conflict"}), [])

        cluster.crash("home2")
        self.check_succeeds("p1", "evict", "office", "--reason", "stolen", "--authority", cluster.path("authority"))
        self.assertEqual(cluster.agents["office"].wait(20), 3)
        agents.wait(lambda: cluster.states("mobile")["office"]["state"] == "evicted", 10)
        self.check_nobody_failed(but=["home2", "office"])

    def test_a_hidden_member_survives_new_addresses_and_the_loss_of_a_relay(self):
        cluster = self.cluster
        cluster.launch("c-seed", settings="relay_bandwidth = 0\n")
        for name in ("c1", "c2", "c3", "c4"):
            cluster.launch(name)
        cluster.launch_behind("c-router", internet.BY_PORT, "laptop")
        cluster.settle()
        for moved in ("laptop", "c-router"):
            self.network.move(moved)
            cluster.seconds_until_reached("laptop", ["c-seed", "c1"])
        agents.wait(lambda: len(self.network_of("laptop")["relays"]) >= 3, 10)
        relays = self.network_of("laptop")["relays"]
        self.assertNotIn("c-seed", relays)
        cluster.crash(relays[0])
        others = {"c1", "c2", "c3", "c4"} - {relays[0]}
        agents.wait(lambda: set(self.network_of("laptop")["relays"]) == others, 30)
        self.assertEqual(cluster.query("c-seed"), "")
        self.check_nobody_failed(but=relays[:1])


class Punching(internet.ClusterTest):
    def path_under_traffic(self, asker, name):
        """Sends a few queries, none of which may be lost. Returns the path that the answers took."""
        for _ in range(4):
            self.assertEqual(self.cluster.query(asker, "--node", name), "")
            time.sleep(0.15)  # below the rate limit for events
        return self.cluster.states(name)[asker]["path"]

    def test_steady_traffic_takes_a_direct_path_where_there_is_one(self):
        cluster = self.cluster
        cluster.launch("b-seed")
        cluster.launch_behind("b-r1", internet.BY_PORT, "b1", "b2")
        cluster.launch_behind("b-r2", internet.BY_PORT, "b3")
        cluster.launch_behind("b-r3", internet.SYMMETRIC, "b4")
        cluster.settle()
        for asker, name, direct in (("b1", "b2", "direct"), ("b3", "b1", "punched")):
            # Earlier traffic may have opened a path. Its lease ends at most 7.5 s after that traffic.
            agents.wait(lambda: cluster.states(name)[asker]["path"] == "relayed", 20)
            end = time.monotonic() + 45  # a pair makes one attempt in 30 s
            while self.path_under_traffic(asker, name) != direct:
                self.assertLess(time.monotonic(), end, f"no {direct} path from {name} to {asker}")
        self.assertEqual({self.path_under_traffic("b4", "b3") for _ in range(8)}, {"relayed"})
        self.check_nobody_failed()


if __name__ == "__main__":
    internet.ClusterTest.main()
