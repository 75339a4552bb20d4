#!/usr/bin/env python3
"""The dashboard's server, without a browser: its routes, guards and limits.

    dashboard.py PATH_TO_QUORUMOR
"""
import concurrent.futures
import contextlib
import json
import os
import pathlib
import signal
import socket
import sys
import unittest

from agents import Place, end_well_on_signals, wait
from dashboards import Dashboard, SimulatedAgent

PROGRAM = os.path.abspath(sys.argv.pop(1))
PAGE = pathlib.Path(__file__).resolve().parents[3] / "cli/dashboard/page"
TOKEN = "0123456789abcdef-token"


class Served(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.place = Place(PROGRAM)
        cls.addClassCleanup(cls.place.close)
        cls.place.cluster(1)
        cls.dashboard = Dashboard.of(cls.place, "n1")

    def token_file(self, content, mode=0o600):
        path = pathlib.Path(self.place.path("token"))
        path.write_bytes(content)
        path.chmod(mode)
        return str(path)

    def connect(self):
        connection = socket.create_connection(("127.0.0.1", self.dashboard.port), timeout=20)
        self.addCleanup(connection.close)
        return connection

    def raw(self, request):
        connection = self.connect()
        connection.sendall(request)
        return connection.makefile("rb").read()

    def test_assets_are_built_in_and_small(self):
        files = [path for path in PAGE.iterdir() if path.suffix in (".html", ".css", ".js", ".svg")]
        for path in files:
            self.assertEqual(self.dashboard.request(f"/{path.name}").body, path.read_bytes(), path.name)
        self.assertLess(sum(path.stat().st_size for path in files), 300_000)
        self.assertEqual(self.dashboard.request("/?from=mail").body, (PAGE / "index.html").read_bytes())
        self.assertTrue(self.raw(b"HEAD / HTTP/1.1\r\nHost: localhost\r\n\r\n").endswith(b"\r\n\r\n"))

    def test_every_answer_has_a_strict_policy(self):
        for target in ("/", "/api/status", "/missing"):
            response = self.dashboard.request(target)
            policy = dict(rule.split(" ", 1) for rule in response.getheader("Content-Security-Policy").split("; "))
            self.assertEqual((policy["default-src"], policy["frame-ancestors"]), ("'none'", "'none'"))
            self.assertEqual(set(policy.values()), {"'none'", "'self'", "'script'"})
            self.assertEqual(response.getheader("X-Content-Type-Options"), "nosniff")

    def test_host_must_name_this_server(self):
        for status, hosts in ((200, ["localhost", "LOCALHOST:8080", "127.0.0.1:1", "[::1]:9948", "[::1]"]),
                              (403, ["example.com", "localhost.example.com", "127.0.0.1.example.com:80", "192.0.2.1",
                                     "localhost:x", ""])):
            for host in hosts:
                for target in ("/", "/api/status"):
                    self.assertEqual(self.dashboard.request(target, Host=host).status, status, host)
        for headers in (b"", b"Host: localhost\r\nHost: example.com\r\n"):
            self.assertIn(b" 400 ", self.raw(b"GET / HTTP/1.1\r\n" + headers + b"\r\n"))

    def test_only_listed_routes_reach_the_agent(self):
        agent = SimulatedAgent(self.place, "listed", "n1")
        dashboard = Dashboard.of(self.place, "listed")
        for target in ("/api/log", "/api/history", "/api/state", "/api/leave", "/api/keys/rotate", "/v1/status",
                       "/api/status/../log", "/api/why?name=n1&x=1", "/api/why?name=%0d%0a", "/api/why?name=", "/api/",
                       "/../identity", "/assets.h", "/api/state?member=", "/api/state?member=n1&watch=true",
                       "/api/state/get?member=n1&key=a", "/api/lease/release", "/api/lease?role=voter"):
            self.assertEqual(dashboard.request(target).status, 404, target)
        for method in ("POST", "PUT", "DELETE", "OPTIONS"):
            self.assertEqual(dashboard.request("/api/keys", method).status, 405, method)
        self.assertEqual(dashboard.request("/api/keys", body=b"{}").status, 413)
        wait(lambda: "GET /v1/events?since=0" in agent.requests, 10)
        self.assertEqual(set(agent.requests), {"GET /v1/status", "GET /v1/events?since=0"})
        routes = ["members", "keys", "peers", "sites", "lease", "why?name=n1", "state?member=n1"]
        for route in routes:
            self.assertEqual(dashboard.request(f"/api/{route}", Cookie="private").status, 200)
        self.assertEqual(agent.requests[2:], [f"GET /v1/{route}" for route in routes])

    def test_answers_are_the_agents(self):
        self.assertEqual(self.dashboard.json("status")["id"], self.place.ask("n1", "status")["id"])
        self.assertEqual(self.dashboard.request("/api/why?name=nobody").status, 404)

    def test_check_has_the_findings_of_the_command(self):
        SimulatedAgent(self.place, "checked", "n1").answers["status"]["often_accused"] = True

        def without_disk(answer):  # its free space changes
            return answer["ok"], [finding for finding in answer["findings"] if finding["subject"] != "disk"]
        printed = json.loads(self.place.call("check", "--json", "--dir", self.place.path("checked")).stdout)
        self.assertEqual(without_disk(Dashboard.of(self.place, "checked").json("check")), without_disk(printed))
        self.assertFalse(printed["ok"])

    def test_events_have_no_payload(self):
        self.place.run("event", "deploy", "secret-payload", "--dir", self.place.path("n1"))
        wait(lambda: b'"deploy"' in self.dashboard.request("/api/events").body, 10)
        self.assertNotIn(b"secret-payload", self.dashboard.request("/api/events").body)

    def test_state_shows_only_short_texts(self):
        values = {"a/short": b"secret-value", "b/long": b"x" * 257, "c/binary": b"\xff\0\1\2", "d/empty": b""}
        for key, value in values.items():
            file = pathlib.Path(self.place.path("value"))
            file.write_bytes(value)
            self.place.run("state", "set", key, "--file", str(file), "--dir", self.place.path("n1"))
        keys = [{"key": key, "size": len(value)} for key, value in values.items()]
        keys[0]["value"], keys[3]["value"] = "secret-value", ""
        self.assertEqual(self.dashboard.json("state?member=n1"), {"keys": keys})
        self.assertNotIn(b"secret-value", self.dashboard.request("/api/events").body)
        self.assertEqual(self.dashboard.request("/api/state?member=nobody").status, 404)

    def test_each_start_makes_a_token(self):
        other = Dashboard.of(self.place, "n1")
        self.assertRegex(other.url, r"^http://127\.0\.0\.1:\d+/\?token=[0-9a-f]{32}$")
        self.assertEqual(other.request(f"/?token={other.token}", Authorization="").status, 200)
        for route in ("status", "members", "events", "check", "state?member=n1"):
            for given, status in (("", 401), ("Bearer ", 401), (f"Bearer {self.dashboard.token}", 401),
                                  (f"Bearer {other.token}", 200)):
                self.assertEqual(other.request(f"/api/{route}", Authorization=given).status, status, given)

    def test_oversized_and_malformed_requests_are_refused(self):
        self.assertEqual(self.dashboard.request("/", Cookie="x" * 15_000).status, 200)
        self.assertEqual(self.dashboard.request("/", Cookie="x" * 17_000).status, 431)
        self.assertIn(b" 400 ", self.raw(b"hello\r\n\r\n"))

    def test_idle_connections_make_room(self):
        idle = [self.connect() for _ in range(100)]
        self.assertEqual(self.dashboard.request("/").status, 200)
        for connection in idle[:36]:
            connection.setblocking(False)
            self.assertEqual(connection.recv(1), b"")
        self.assertEqual(idle[-1].recv(1), b"")  # at its deadline

    def test_many_viewers_do_not_exhaust_the_admin_socket(self):
        with concurrent.futures.ThreadPoolExecutor(40) as pool:
            statuses = pool.map(lambda i: self.dashboard.request(f"/api/why?name=m{i}").status, range(120))
        self.assertEqual(set(statuses), {404})

    def test_a_stopped_agent_gives_502(self):
        agent = self.place.agents["n1"]
        agent.send_signal(signal.SIGSTOP)
        try:
            self.assertEqual(self.dashboard.request("/api/why?name=stopped").status, 502)
        finally:
            agent.send_signal(signal.SIGCONT)
        wait(lambda: self.dashboard.json("status"), 10)

    def test_a_token_guards_all_data(self):
        file = self.token_file(f"\ufeff {TOKEN}\r\n".encode("utf-16-le"))
        dashboard = Dashboard.of(self.place, "n1", "--token-file", file, "--allow-host", "Ops.Example")
        for route in ("status", "events", "sites", "why?name=n1", "state?member=n1"):
            for wrong in ("", "Bearer", "Bearer ", f"Bearer {TOKEN[:-1]}", f"Bearer {TOKEN}x", f"Digest {TOKEN}"):
                self.assertEqual(dashboard.request(f"/api/{route}", Authorization=wrong).status, 401, wrong)
            for host, status in (("ops.example:443", 200), ("other.example", 403)):
                response = dashboard.request(f"/api/{route}", Authorization=f"Bearer {TOKEN}", Host=host)
                self.assertEqual(response.status, status)
        self.assertNotIn(TOKEN, dashboard.output())
        dashboard.process.terminate()
        self.assertEqual(dashboard.process.wait(20), 0)

    def test_mistakes_get_one_line(self):
        def refused(code, text, *words, node="n1"):
            done = self.place.call("dashboard", "--dir", self.place.path(node), *words)
            self.assertEqual((done.returncode, done.stderr.count("\n")), (code, 1), done.stderr)
            self.assertIn(text, done.stderr)

        refused(2, "not a host name", "--allow-host", "https://ops.example/")
        refused(2, "--listen", "--listen", "9948")
        refused(1, "give --listen a free port", "--listen", f"127.0.0.1:{self.dashboard.port}")
        refused(1, "does not exist", node="missing")
        for content in (b"", b"short\n", b"two lines that are\nlong enough\n", b"x" * 257):
            refused(1, "16 to 256", "--token-file", self.token_file(content))
        refused(1, "chmod", "--token-file", self.token_file(TOKEN.encode(), 0o644))


class Dev(unittest.TestCase):
    def test_the_page_moves_to_a_running_agent(self):
        with contextlib.closing(Place(PROGRAM)) as place:
            dev = Dashboard(place, "dev", "--dashboard", "--dir", place.path("dev"))
            wait(lambda: f"Open {dev.url} " in dev.output(), 20)
            status = dev.json("status")
            self.assertEqual((status["name"], len(dev.json("members"))), ("n1", 3))
            os.kill(status["pid"], signal.SIGKILL)
            wait(lambda: (dev.json("status") or {}).get("name") == "n2", 20)
            wait(lambda: any((e["event"], e["member"]) == ("dead", "n1") for e in dev.json("events")), 30)
            dev.process.terminate()
            self.assertEqual(dev.process.wait(20), 0)


if __name__ == "__main__":
    end_well_on_signals()
    unittest.main()
