#!/usr/bin/env python3
"""Debian's `serf` command against quorumor agents: every verb that uses the RPC port.

    serf_command.py PATH_TO_QUORUMOR

Exit code 77: Serf is not installed.
"""
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor

from agents import Place, die_with_parent, end_well_on_signals, free_port, wait

PROGRAM = ""
KEY = "open sesame"
SETTINGS = """
serf_rpc = "{rpc}"
serf_rpc_auth_file = "{root}/rpc.key"
[tags]
role = "{role}"
[[handler]]
on = "query"
shell = "echo $SERF_QUERY_NAME >> {root}/queries; echo $SERF_SELF_NAME got $(cat)"
[[handler]]
on = "user:deploy"
shell = "cat > {root}/$SERF_SELF_NAME.event"
"""


def content(path):
    if not os.path.exists(path):
        return ""
    with open(path, encoding="utf-8") as file:
        return file.read()


class SerfCommand(unittest.TestCase):
    """The tests share one cluster, and run in the order of their names."""

    @classmethod
    def setUpClass(cls):
        place = cls.place = Place(PROGRAM)
        cls.addClassCleanup(place.close)
        cls.unheard = socket.socket()  # a port of this test at which nothing listens
        cls.addClassCleanup(cls.unheard.close)
        cls.unheard.bind(("127.0.0.1", 0))
        place.ports["nobody"] = cls.unheard.getsockname()[1]
        with open(os.open(place.path("rpc.key"), os.O_WRONLY | os.O_CREAT, 0o600), "w", encoding="ascii") as file:
            file.write(KEY + "\n")
        place.authority()
        cls.rpc = {}
        for name, role, seeds in (("n1", "web", []), ("n2", "db", ["n1"]), ("n3", "webcache", ["nobody"])):
            cls.rpc[name] = f"127.0.0.1:{free_port()}"
            place.node(name, roles=[] if seeds else ["keymaster"])
            with open(place.path(name + ".toml"), "w", encoding="utf-8") as file:
                file.write(SETTINGS.format(rpc=cls.rpc[name], root=place.root, role=role))
            place.start(name, join=seeds, bootstrap=not seeds, more=["--config", place.path(name + ".toml")])
            wait(lambda: place.ask(name, "status"), 10)
        wait(lambda: place.all_alive(["n1", "n2"]), 20)

    def words(self, node, verb, *more, key=KEY):
        return ["serf", verb, f"-rpc-addr={self.rpc[node]}", f"-rpc-auth={key}", *more]

    def call(self, *words, **options):
        return subprocess.run(self.words(*words, **options), stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, timeout=40, check=False)

    def serf(self, *words, code=0, **options):
        done = self.call(*words, **options)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def members(self, *filters):
        return {m["name"]: m for m in json.loads(self.serf("n1", "members", "-format=json", *filters))["members"] or []}

    def query(self, *words):
        said = json.loads(self.serf("n1", "query", "-format=json", "-timeout=15s", *words))
        return sorted(said["Acks"] or []), said["Responses"]

    def test_01_join(self):
        nobody = self.place.address("nobody")
        self.assertIn(f"Failed to join {nobody}", self.serf("n3", "join", nobody, code=1))
        self.assertIn("by contacting 1 nodes", self.serf("n3", "join", self.place.address("n1"), nobody))
        wait(lambda: self.place.all_alive(["n1", "n2", "n3"]), 20)

    def test_02_members(self):
        self.assertEqual([(n, m["addr"], m["status"], m["tags"]["role"]) for n, m in self.members().items()],
                         [(n, self.place.address(n), "alive", role)
                          for n, role in (("n1", "web"), ("n2", "db"), ("n3", "webcache"))])
        self.assertEqual(list(self.members("-tag", "role=web")), ["n1"])
        self.assertEqual(list(self.members("-tag", "role=web.*", "-name", "n[23]", "-status", "alive")), ["n3"])
        self.assertEqual(self.members("-status", "left"), {})
        self.assertIn("Failed to compile regex", self.serf("n1", "members", "-name", "(", code=1))

    def test_03_info(self):
        info = json.loads(self.serf("n2", "info", "-format=json"))
        self.assertEqual((info["agent"]["name"], info["serf"]["members"], info["tags"]), ("n2", "3", {"role": "db"}))
        self.assertEqual(sorted(info["event_handlers"]), ["query", "user:deploy"])

    def test_04_event(self):
        self.serf("n1", "event", "deploy", "v2")
        wait(lambda: all(content(self.place.path(name + ".event")) == "v2\n" for name in self.rpc), 20)
        self.assertIn("a name must have", self.serf("n1", "event", "a&quorum=true", code=1))

    def test_05_query(self):
        with ThreadPoolExecutor(4) as pool:  # each lasts until its timeout
            everybody, one, web, mail = pool.map(lambda words: self.query(*words.split()), (
                "load x", "-no-ack -node=n2 load y", "-tag role=web load", "-tag role=mail load"))
        self.assertEqual(everybody, (["n1", "n2", "n3"], {n: f"{n} got x\n" for n in self.rpc}))
        self.assertEqual(one, ([], {"n2": "n2 got y\n"}))
        self.assertEqual(web[0], ["n1", "n3"])
        self.assertEqual(mail, ([], {}))

    def test_06_tags(self):
        self.serf("n2", "tags", "-set", "rack=7", "-delete", "role")
        wait(lambda: self.place.states("n1")["n2"]["tags"] == {"rack": "7"}, 20)
        self.assertIn("512", self.serf("n2", "tags", "-set", "long=" + "x" * 600, code=1))

    def test_07_reachability(self):
        wait(lambda: self.call("n1", "reachability").returncode == 0, 2)
        self.assertNotIn("ping", content(self.place.path("queries")))

    def test_08_rtt(self):
        wait(lambda: self.place.call("rtt", "n2", "--dir", self.place.path("n1")).returncode == 0, 20)
        wait(lambda: self.call("n1", "rtt", "n2", "n3").returncode == 0, 30)
        for names in (["n2"], ["n2", "n3"]):
            said = re.fullmatch(r"Estimated n2 <-> n[13] rtt: ([0-9.]+) ms\n", self.serf("n1", "rtt", *names))
            self.assertTrue(0 < float(said.group(1)) < 1000, said)
        self.assertIn("Could not find a coordinate", self.serf("n1", "rtt", "n9", code=1))

    def test_09_forbidden_commands_name_our_way(self):
        key = "5K9OtfP7efFrNKe5WCQvXvnaXJ5cWP0SvXiwe0kkjM4="
        for flag in ("-install", "-use", "-remove"):
            self.assertIn("quorumor keys rotate", self.serf("n1", "keys", f"{flag}={key}", code=1))
        self.assertIn("quorumor keys list", self.serf("n1", "keys", "-list", code=1))
        self.assertIn("quorumor authority force-leave", self.serf("n1", "force-leave", "n2", code=1))

    def test_10_the_key_is_required(self):
        self.assertIn("Authentication required", self.serf("n1", "leave", key="", code=1))
        self.assertIn("Invalid authentication token", self.serf("n1", "leave", key=KEY[:-1], code=1))

    def test_11_monitor_sees_a_leave_and_a_crash(self):
        path = self.place.path("monitor.txt")
        with open(path, "wb") as out, subprocess.Popen(self.words("n1", "monitor"), stdout=out, stderr=out,
                                                       preexec_fn=die_with_parent) as monitor:
            try:
                wait(lambda: "[INFO] agent: serves Serf's RPC at " + self.rpc["n1"] in content(path), 20)
                self.assertIn("Graceful leave complete", self.serf("n3", "leave"))
                self.assertEqual(self.place.agents["n3"].wait(20), 0)
                wait(lambda: '"member-leave"' in content(path), 20)
                self.place.agents["n2"].kill()
                wait(lambda: '"member-failed"' in content(path), 30)
            finally:
                monitor.send_signal(signal.SIGINT)
            self.assertEqual(monitor.wait(20), 0, content(path))
        self.assertEqual([m["status"] for m in self.members().values()], ["alive", "failed", "left"])


if __name__ == "__main__":
    if not shutil.which("serf"):
        print("skipped: Serf is not installed")
        sys.exit(77)
    end_well_on_signals()
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main()
