#!/usr/bin/env python3
"""`quorumor config from-serf`.

    serf_config.py PATH_TO_QUORUMOR
"""
import json
import os
import sys
import tomllib
import unittest

from agents import Place

PROGRAM = ""
SERF = {"node_name": "Web1", "role": "web", "tags": {"dc": "east"}, "bind": "0.0.0.0:7946", "interface": "eth0",
        "advertise": "192.0.2.7:5000", "start_join": ["192.0.2.1:7946"], "retry_join": ["n2/192.0.2.2", "192.0.2.2"],
        "rpc_addr": "0.0.0.0:7373", "rpc_auth": "SECRET", "encrypt_key": "SECRET", "profile": "wan",
        "log_level": "TRACE", "reconnect_timeout": "1h30m", "tombstone_timeout": "2h", "disable_coordinates": True,
        "event_handlers": ["all.sh", "user:deploy,member-join=deploy.sh \"x=1\""]}
OURS = {"name": "web1", "preset": "wan", "log_level": "debug", "reap_after": "1h30m", "reap_left_after": "2h",
        "coordinates": False, "bind": "eth0:7947", "advertise": "192.0.2.7:5000", "serf_rpc": "0.0.0.0:7373",
        "serf_rpc_auth_file": "/etc/quorumor/serf-rpc.key", "join": ["192.0.2.1:7947", "192.0.2.2"],
        "tags": {"dc": "east", "role": "web"},
        "handler": [{"on": "*", "shell": "all.sh"}, {"on": "user:deploy,member-join", "shell": 'deploy.sh "x=1"'}],
        "allow": [{"on": ["query", "user", "user:deploy"], "from": ["name:*"]}]}


class FromSerf(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.place = Place(PROGRAM)
        self.addCleanup(self.place.close)

    def write(self, name, content, encoding="utf-8"):
        with open(self.place.path(name), "w", encoding=encoding) as file:
            file.write(content if isinstance(content, str) else json.dumps(content))
        return file.name

    def convert(self, *paths):
        """The settings, and the keys that were not carried over."""
        done = self.place.call("config", "from-serf", *paths)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertNotIn("SECRET", done.stdout + done.stderr)
        self.place.run("config", "check", self.write("agent.toml", done.stdout))
        notes = [line.removeprefix("quorumor: warning: ") for line in done.stderr.splitlines()]
        self.assertEqual([note for note in notes if f"# {note}\n" not in done.stdout], [])
        return tomllib.loads(done.stdout), sorted(n.split(": not")[0] for n in notes if "not carried over" in n)

    def test_a_full_file_as_editors_save_it(self):
        for encoding in ("utf-8", "utf-8-sig", "utf-16"):
            self.assertEqual(self.convert(self.write("serf.json", SERF, encoding)), (OURS, ["encrypt_key", "rpc_auth"]))

    def test_files_merge_as_in_serf(self):
        os.mkdir(self.place.path("d"))
        self.write("d/2.json", {"Profile": "wan", "log_level": "", "tags": {"a": "2"}, "start_join": ["192.0.2.2"]})
        self.write("d/1.json", {"profile": "lan", "log_level": "info", "tags": {"a": "1", "b": "1"}})
        self.write("d/notes.txt", "no JSON")
        last = self.write("last.json", '{"start_join": ["192.0.2.3"], "bind": null,}')
        self.assertEqual(self.convert(self.place.path("d"), last)[0], {
            "preset": "wan", "log_level": "info", "join": ["192.0.2.2", "192.0.2.3"], "tags": {"a": "2", "b": "1"}})

    def test_a_seed_without_a_port_has_the_port_of_bind(self):
        seeds = ["a.example.org", "n2/192.0.2.2", "[2001:db8::1]", "192.0.2.3:6000", "192.0.2.4:7946"]
        for bind in ("192.0.2.7:5000", ":5000", "[::]:5000"):
            self.assertEqual(self.convert(self.write("serf.json", {"bind": bind, "retry_join": seeds}))[0]["join"], [
                "a.example.org:5000", "192.0.2.2:5000", "[2001:db8::1]:5000", "192.0.2.3:6000", "192.0.2.4:7947"])

    def test_the_wildcard_of_ipv6_includes_ipv4(self):
        self.assertEqual(self.convert(self.write("serf.json", {"bind": "[::]:7946"}))[0]["bind"],
                         ["0.0.0.0:7947", "[::]:7947"])

    def test_values_that_the_agent_refuses_are_listed(self):
        given = {"tags": {"a b": "1", "ok": "1"}, "rpc_addr": "0.0.0.0:7373", "reconnect_timeout": "1s",
                 "event_handlers": ["never=x.sh"], "discover": "web", "x\ny": 1}
        self.assertEqual(self.convert(self.write("serf.json", given)), ({"tags": {"ok": "1"}}, [
            "discover", "event_handlers 'never=x.sh'", "reconnect_timeout", "rpc_addr", "tags.a b", "x?y"]))

    def test_wrong_files_get_one_line(self):
        for content, error in (("", "not JSON"), ('{\n"bind" 1}', "serf.json:2: not JSON"), ("[]", "not a JSON object"),
                               ('{"tags": {"a":/"c"}}', "not JSON"),
                               ({"start_join": "a"}, "start_join must be an array of strings"),
                               ({"tags": {"a": 1}}, "tags must be an object of strings"),
                               ({"start_join": ["a"] * 600}, "more than 512 values"), (" " * 70_000, "serf.json")):
            done = self.place.call("config", "from-serf", self.write("serf.json", content))
            self.assertEqual((done.returncode, done.stdout, done.stderr.count("\n")), (2, "", 1), done.stderr)
            self.assertIn(error, done.stderr)


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main()
