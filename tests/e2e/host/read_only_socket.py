#!/usr/bin/env python3
"""The agent's read-only socket: what it serves, to whom, and where it may be.

    read_only_socket.py PATH_TO_QUORUMOR
"""
import json
import os
import select
import shutil
import socket
import stat
import subprocess
import unittest

from agents import AdminConnection, wait
from rendering import RenderTest

SERVED = {"/v1/addresses", "/v1/changes",
          "/v1/members", "/v1/status", "/v1/why", "/v1/peers", "/v1/rtt", "/v1/distances", "/v1/sites", "/v1/state",
          "/v1/state/get", "/v1/view", "/v1/leader", "/v1/owners", "/v1/lease", "/v1/metrics", "/metrics", "/healthz",
          "/readyz"}
USER, GROUP = 60001, 60002


class ReadOnlySocket(RenderTest):
    def setUp(self):
        super().setUp()
        self.shared = self.place.path("shared")
        self.place.authority()
        self.place.node("n1", roles=["keymaster"])

    def config(self, directory):
        return ["--config", self.write("agent.toml", f'read_only_dir = "{directory}"\n')]

    def start(self, bootstrap=True):
        self.place.start("n1", bootstrap=bootstrap, more=self.config(self.shared) + ["--views"] * bootstrap,
                         preexec=lambda: os.umask(0o077))
        self.place.run("wait", "--dir", self.shared)

    def status_of(self, method, target):
        connection = AdminConnection(os.path.join(self.shared, "agent.sock"), timeout=60)
        try:
            connection.request(method, target)
            with connection.getresponse() as answer:
                return answer.status
        finally:
            connection.close()

    def test_only_the_listed_routes_are_served(self):
        self.start()
        for route in self.place.ask("n1", "commands"):
            for method in ("GET", "POST", "HEAD"):
                is_served = self.status_of(method, route["path"]) != 403
                self.assertEqual(is_served, method == "GET" and route["path"] in SERVED, (method, route["path"]))
        for target in ("/v1/members/../keys", "/v1/keys?/v1/members", "/v1/state/set?key=a", "//v1/log"):
            self.assertEqual(self.status_of("GET", target), 403)
        done = self.place.call("tags", "--set", "a=b", "--dir", self.shared)
        self.assertEqual((done.returncode, "read-only" in done.stderr), (1, True), done.stderr)

    def test_commands_that_read_work(self):
        self.start()
        self.spawn("watch", self.program, "state", "watch", "--json", "--dir", self.shared)
        wait(lambda: "current" in self.read("watch.log"), 20)
        own = ["--dir", self.place.path("n1")]
        text = 'one"\n}, {"two'
        self.place.run("state", "set", "app/motto", text, *own)
        self.place.run("tags", "--set", "weight=1; }", *own)
        wait(lambda: "app/motto" in self.read("watch.log"), 20)
        for command in ("members", "status", "why n1", "peers", "sites", "metrics", "view", "leader", "owners key",
                        "state list", "state get n1 app/motto"):
            self.place.run(*command.split(), "--dir", self.shared)
        template = self.write("template", '{{! format: json }}[{{#leader}}"{{name}}", "{{state.app/motto}}", '
                                          '"{{tags.weight}}"{{/leader}}]')
        self.assertEqual(json.loads(self.place.run("render", template, "--dir", self.shared)), ["n1", text, "1; }"])
        self.assertEqual(json.loads(self.place.run("render", template, "--role", "db", "--dir", self.shared)), [])

    def test_the_stream_of_changes_ends_at_a_change_and_not_at_an_event(self):
        self.start()
        own = ["--dir", self.place.path("n1")]

        def follow():
            connection = AdminConnection(os.path.join(self.shared, "agent.sock"), timeout=60)
            self.addCleanup(connection.close)
            connection.request("GET", "/v1/changes?addresses=true")
            stream = connection.getresponse()
            return stream, json.loads(stream.readline())["digest"]

        def survives_event():
            stream, digest = follow()
            self.place.run("event", "deploy", *own)
            return follow()[1] == digest and not select.select([stream], [], [], 0.2)[0]

        self.assertTrue(any(survives_event() for _ in range(6)))  # the first view may still arrive
        stream, digest = follow()
        self.place.run("state", "set", "load", "1", *own)
        self.assertEqual(stream.read(), b"")
        self.place.run("tags", "--set", "weight=2", *own)
        wait(lambda: follow()[1] != digest, 20)

    def test_its_clients_leave_the_admin_socket_free(self):
        self.start()
        for _ in range(24):
            client = socket.socket(socket.AF_UNIX)
            self.addCleanup(client.close)
            client.connect(os.path.join(self.shared, "agent.sock"))
        self.place.run("status", "--dir", self.place.path("n1"))

    def test_watchers_leave_connections_free(self):
        self.start()
        watch = [self.program, "state", "watch", "--json", "--dir", self.shared]
        watchers = [self.spawn(f"w{i}", *watch) for i in range(16)]
        wait(lambda: all("current" in self.read(f"w{i}.log") for i in range(16)), 60)
        self.assertEqual(self.status_of("GET", "/v1/state?watch=true"), 503)
        self.place.run("state", "list", "--dir", self.shared)
        self.stop(watchers[0])
        wait(lambda: self.status_of("GET", "/v1/state?watch=true") == 200, 20)

    def test_the_output_of_a_check_is_hidden(self):
        config = self.write("agent.toml", f'read_only_dir = "{self.shared}"\n[[health_check]]\nname = "db"\n'
                                          'command = ["sh", "-c", "echo hunter2; exit 1"]\n')
        self.place.start("n1", bootstrap=True, more=["--config", config])
        wait(lambda: "hunter2" in self.place.call("status", "--json", "--dir", self.place.path("n1")).stdout, 30)
        self.assertNotIn("hunter2", self.place.run("status", "--json", "--dir", self.shared))
        self.assertIn("db is failing", self.place.run("status", "--dir", self.shared))

    def test_lead_refuses_it(self):
        self.start()
        done = subprocess.run([self.program, "lead", "--dir", self.shared, "--", "true"], capture_output=True,
                              text=True, timeout=30)
        self.assertEqual((done.returncode, "read-only" in done.stderr, done.stderr.count("\n")), (2, True, 1))

    @unittest.skipUnless(os.geteuid() == 0, "only root can run a command as another user")
    def test_only_the_directorys_group_may_connect(self):
        os.chmod(self.place.root, 0o755)
        os.mkdir(self.shared)
        os.chmod(self.shared, 0o755)
        os.chown(self.shared, -1, GROUP)
        program = shutil.copy(self.program, self.place.path("program"))
        self.start()

        def members(directory, group):
            return subprocess.run([program, "members", "--dir", directory], user=USER, group=group, extra_groups=[],
                                  cwd=self.place.root, capture_output=True, text=True, timeout=60)
        self.assertIn("n1", members(self.shared, GROUP).stdout)
        self.assertIn("permission denied", members(self.shared, GROUP + 1).stderr)
        self.assertIn("permission denied", members(self.place.path("n1"), GROUP).stderr)

    def test_the_directory(self):
        self.start()
        modes = [stat.S_IMODE(os.stat(path).st_mode) for path in (self.shared, os.path.join(self.shared, "agent.sock"))]
        self.assertEqual(modes, [0o750, 0o660])
        self.place.node("n2")
        os.mkdir(self.place.path("open"))
        os.chmod(self.place.path("open"), 0o770)
        for directory, said in [("shared", "another agent"), ("n1", "a node's directory"), ("n2", "a node's directory"),
                                ("open", "such as 750"), ("no/such", "make it")]:
            done = self.place.call(*self.place.agent_words("n2", more=self.config(self.place.path(directory)))[1:])
            self.assertEqual((done.returncode, said in done.stderr), (1, True), done.stderr)
        self.place.agents["n1"].kill()
        self.place.agents["n1"].wait()
        self.start(bootstrap=False)
        self.place.run("leave", "--dir", self.place.path("n1"))
        self.assertEqual(os.listdir(self.shared), ["lock"])


if __name__ == "__main__":
    RenderTest.main()
