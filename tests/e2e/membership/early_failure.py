#!/usr/bin/env python3
"""Early failure against the real kernel's refusals. Exits 77 where network namespaces are not allowed.

    early_failure.py PATH_TO_QUORUMOR
"""
import signal
import socket
import threading
import time

import agents
import internet

EARLY = "its address refuses this node"
# No death and no ordinary failure can come before these tests have ended.
PATIENT = "suspicion_mult = 100\n"


class EarlyFailure(internet.ClusterTest):
    def launch(self, names, settings=PATIENT):
        for name in names:
            self.cluster.launch(name, settings=settings)
        self.settle()

    def settle(self):
        """A refusal counts only once the member's present process has answered."""
        self.cluster.settle()
        for name in self.cluster.running():
            self.check_succeeds(name, "reachability")

    def kill(self, name):
        since = time.monotonic()
        self.cluster.agents[name].kill()
        self.cluster.agents[name].wait()
        return since

    def early(self, name, since):
        """The agents that have marked the member as failed early."""
        return {reader for reader, events in self.cluster.events.items() for moment, event in list(events)
                if moment >= since and event.get("event") == "failed" and event["member"] == name
                and EARLY in event["reason"]}

    def has_suspected(self, name, since):
        return {reader for reader, _, member in self.cluster.reports({"suspect"}, since) if member == name}

    def test_a_killed_process_fails_everywhere_and_recovers(self):
        self.launch(["a1", "a2", "a3", "a4"])
        since = self.kill("a3")
        agents.wait(lambda: self.early("a3", since) == {"a1", "a2", "a4"}, 20)
        self.assertIn(EARLY, self.cluster.command("a1", "why", "a3").stdout)
        self.cluster.launch("a3", settings=PATIENT)
        self.cluster.settle()
        self.check_nobody_failed(but=["a3"])

    def test_without_icmp_a_refused_dial_suffices(self):
        self.launch(["b1", "b2"])
        for name in ("b1", "b2"):
            self.network.drop(name, "meta l4proto icmp")
        # Only the idle connection has keepalives, and only its end can tell b1 of the crash.
        agents.wait(lambda: all("keepalive" in self.network.run(name, "ss", "-tno") for name in ("b1", "b2")), 20)
        self.check_succeeds("b1", "sync", "b2")
        since = self.kill("b2")
        agents.wait(lambda: self.early("b2", since) == {"b1"}, 20)

    def check_all_fail_it_early(self, victim, others):
        """Without ICMP errors, the first sign is the end of the idle connection from the victim's predecessor by id."""
        ring = sorted([victim, *others], key=lambda name: self.cluster.ask(name, "status")["id"])
        watcher = ring[ring.index(victim) - 1]
        address = self.network.address(victim)
        agents.wait(lambda: "keepalive" in self.network.run(watcher, "ss", "-tno", "dst", address), 20)
        self.check_succeeds(watcher, "sync", victim)
        since = self.kill(victim)
        agents.wait(lambda: self.early(victim, since) == set(others), 15)
        self.check_nobody_failed(but=[victim])

    def test_without_icmp_members_that_never_dialled_it_fail_it_too(self):
        *others, victim = names = [f"g{i}" for i in range(1, 7)]
        self.launch(names)
        for name in others:
            self.network.drop(name, "meta l4proto icmp")
        self.check_all_fail_it_early(victim, others)

    def test_other_traffic_uses_up_the_icmp_limit_of_each_receiver(self):
        *others, victim = names = [f"h{i}" for i in range(1, 7)]
        self.launch(names)
        senders, done = [], threading.Event()
        for name in others:
            with self.network.inside(name):
                senders.append(socket.socket(type=socket.SOCK_DGRAM))
            self.addCleanup(senders[-1].close)

        def send(count):
            for sender in senders * count:
                sender.sendto(b"x", (self.network.host(victim), self.network.PORT + 1))

        def keep_sending():
            while not done.wait(0.02):
                send(1)
        send(10)  # Linux allows a burst of six errors
        thread = threading.Thread(target=keep_sending)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(done.set)
        self.check_all_fail_it_early(victim, others)

    def test_a_router_that_rejects_for_a_moment_fails_nobody_early(self):
        names = ["i1", "i2", "i3"]
        self.network.route_through("router", "i1", names[1:])
        self.launch(names)
        for _ in range(4):
            with self.network.rejecting("router") as rejected:
                time.sleep(1.5)
                agents.wait(rejected, 20, "a rejected packet")
            time.sleep(2)  # for a failure that must not come; the router's ICMP limit also recovers
            self.settle()
        self.assertEqual({name: self.early(name, 0) for name in names}, dict.fromkeys(names, set()))

    def test_ipv6(self):
        for name in ("f1", "f2", "f3"):
            self.network.add_ipv6(name)
            self.network.remove_ipv4(name)
            self.cluster.launch(name, "--bind", self.network.address6(name), settings=PATIENT,
                                seed_address=None if name == "f1" else self.network.address6("f1"))
        self.settle()
        self.network.close_tcp("f3")
        since = self.kill("f3")
        agents.wait(lambda: self.early("f3", since) == {"f1", "f2"}, 20)

    def test_a_paused_member_behind_a_firewall_that_rejects_tcp_keeps_its_time(self):
        self.network.add("c3")
        self.network.reject("c3", f"tcp dport {self.network.PORT}")
        self.launch(["c1", "c2", "c3"])
        since = time.monotonic()
        self.cluster.agents["c3"].send_signal(signal.SIGSTOP)
        try:
            agents.wait(lambda: self.has_suspected("c3", since) == {"c1", "c2"} and time.monotonic() > since + 3, 30)
        finally:
            self.cluster.agents["c3"].send_signal(signal.SIGCONT)
        self.cluster.settle()
        self.check_nobody_failed()

    def test_a_new_rule_that_rejects_one_peer_fails_nobody(self):
        self.launch(["d1", "d2", "d3", "d4"])
        self.network.reject("d3", f"ip saddr {self.network.host('d1')}")
        agents.wait(lambda: "quorumor_crash_refusals_total 0" not in self.cluster.command("d1", "metrics").stdout, 30)
        agents.wait(lambda: self.cluster.states("d1")["d3"]["path"] == "relayed", 40)
        self.check_nobody_failed()

    def test_the_setting_switches_it_off(self):
        self.launch(["e1", "e2", "e3"], PATIENT + "early_failure = false\n")
        since = self.kill("e3")
        agents.wait(lambda: self.has_suspected("e3", since) == {"e1", "e2"} and time.monotonic() > since + 3, 30)
        self.check_nobody_failed()


if __name__ == "__main__":
    internet.ClusterTest.main()
