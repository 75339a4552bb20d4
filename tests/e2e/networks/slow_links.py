#!/usr/bin/env python3
"""Calls over a line that drops large packets, and over a slow one with a long queue. Needs network namespaces.

    slow_links.py PATH_TO_QUORUMOR
"""
import json
import subprocess

import agents
import internet
import networks

HANDLERS = """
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


class SlowLinks(internet.ClusterTest):
    def launch_device(self, server, device, restrict):
        self.cluster.launch(server, settings=HANDLERS)
        self.network.add_router(device + "-router", internet.BY_PORT)
        self.network.add_behind(device + "-router", device)
        for name in (server, device):
            self.network.ip(name, "link set eth0 gso_max_segs 1")  # so that rules see packets of their real size
        restrict()
        self.cluster.launch(device, settings=HANDLERS)
        self.cluster.settle()

    def test_large_segments_vanish(self):
        self.launch_device("a1", "a2", lambda: self.network.drop_both_ways("a1", "meta length > 1492"))
        agents.wait(lambda: self.cluster.command("a2", "call", "a1", "size", "x" * 20_000).returncode == 0, 30)
        self.network.add("a3")
        self.network.ip("a3", "link set eth0 gso_max_segs 1")
        self.cluster.node("a3")
        said = subprocess.run([self.program, "doctor", "--dir", self.cluster.path("a3"), "--join",
                               self.network.address("a1")], capture_output=True, text=True, timeout=60,
                              preexec_fn=self.network.enter("a3"))
        self.assertIn("large TCP segments", said.stdout)

    def test_an_answer_crosses_a_slow_uplink_once_and_leaves_its_queue_short(self):
        size = 500_000
        self.launch_device("b1", "b2", lambda: None)
        try:
            self.network.run("b2-router", *"tc qdisc add dev eth0 root tbf rate 512kbit burst 3k limit 256k".split())
        except networks.Refused as why:
            self.skipTest(f"this kernel cannot shape a link: {why}")
        self.network.start_counting("b2")
        queues = []
        with subprocess.Popen([self.program, "call", "b2", "get", str(size), "--timeout", "2m", "--dir",
                               self.cluster.path("b1")], stdout=subprocess.PIPE) as call:
            while True:
                try:
                    answer = call.communicate(timeout=0.2)[0]
                    break
                except subprocess.TimeoutExpired:
                    shown = self.network.run("b2-router", *"tc -s -j qdisc show dev eth0".split())
                    queues.append(json.loads(shown)[0]["backlog"])
        self.assertEqual(len(answer), size)
        self.assertLess(self.network.bytes_sent("b2"), 1.2 * size)
        self.assertLess(sorted(queues)[len(queues) // 2], 32_000)
        self.check_nobody_failed()


if __name__ == "__main__":
    internet.ClusterTest.main()
