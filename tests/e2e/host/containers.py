#!/usr/bin/env python3
"""An agent as an orchestrator runs it: probes, Prometheus, variables, mounted secrets and volumes, and process 1.

    containers.py PATH_TO_QUORUMOR
"""
import base64
import contextlib
import http.client
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import unittest
from unittest import mock

from agents import AdminConnection, Place, die_with_parent, free_port, wait

PROGRAM = ""
RULES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "docs", "monitoring")
PROBES = {"/metrics", "/healthz", "/readyz"}
USER = 7947
IS_ROOT = os.geteuid() == 0
HAS_NAMESPACES = subprocess.run(["unshare", "--pid", "--fork", "true"], capture_output=True).returncode == 0


def request(connection, path, method="GET"):
    with contextlib.closing(connection):
        try:
            connection.request(method, path)
            answer = connection.getresponse()
            return answer.status, answer.read().decode()
        except (OSError, http.client.HTTPException):
            return None, ""


def fetch(port, path, method="GET"):
    return request(http.client.HTTPConnection("127.0.0.1", port, timeout=4), path, method)


def is_closed(client):
    try:
        return client.recv(1, socket.MSG_DONTWAIT) == b""
    except BlockingIOError:
        return False
    except ConnectionError:
        return True


def children_of(pid):
    return subprocess.run(["ps", "-o", "pid=", "--ppid", str(pid)], capture_output=True, text=True).stdout.split()


class Case(unittest.TestCase):
    def setUp(self):
        self.place = Place(PROGRAM)
        self.addCleanup(self.place.close)
        self.place.authority()
        self.place.node("n1", roles=["keymaster"])
        self.port = free_port()

    def first(self, *more):
        self.place.start("n1", bootstrap=True, more=["--http", f"127.0.0.1:{self.port}", *more])
        wait(lambda: fetch(self.port, "/readyz")[0] == 200, 10)

    def write(self, name, text, mode=0o600):
        with open(self.place.path(name), "w", encoding="utf-8") as file:
            file.write(text)
        os.chmod(file.name, mode)
        return file.name

    def spawn(self, words, **more):
        with open(self.place.path("spawned.log"), "ab") as log:
            process = subprocess.Popen(words, stdout=log, stderr=log, preexec_fn=die_with_parent, **more)
        self.place.agents[f"spawned{process.pid}"] = process
        return process


class Port(Case):
    def connect(self, source="127.0.0.1"):
        client = socket.create_connection(("127.0.0.1", self.port), source_address=(source, 0))
        self.addCleanup(client.close)
        return client

    def test_only_the_probes_exist_there(self):
        self.first()
        routes = self.place.ask("n1", "commands")
        self.assertGreater(len(routes), 25)
        for route in routes:
            for method in ("GET", "POST"):
                expected = 404 if route["path"] not in PROBES else 200 if method == "GET" else 405
                self.assertEqual(fetch(self.port, route["path"], method)[0], expected, (method, route))
        self.assertNotIn("/v1/", fetch(self.port, "/")[1])
        for path in PROBES:
            self.assertEqual(request(AdminConnection(self.place.path("n1/agent.sock")), path)[0], 200)

    def test_ready_from_the_join_to_the_leave_even_if_cut_off(self):
        p, port = self.place, free_port()
        p.node("n2")
        p.bind_words("n1")
        p.start("n2", join=["n1"], more=["--http", f"localhost:{port}", "--preset", "local"])
        wait(lambda: fetch(port, "/healthz")[0] == 200, 10)
        self.assertEqual(fetch(port, "/readyz")[0], 503)
        self.first("--preset", "local")
        wait(lambda: fetch(port, "/readyz")[0] == 200, 20)
        p.agents["n1"].kill()
        wait(lambda: p.states("n2")["n1"]["state"] != "alive", 20)
        self.assertEqual([fetch(port, path)[0] for path in ("/healthz", "/readyz")], [200, 200])

    def test_not_ready_while_it_leaves(self):
        p = self.place
        self.first()
        p.node("n2")
        p.start("n2", join=["n1"])
        wait(lambda: p.all_alive(["n1", "n2"]), 20)
        p.agents["n2"].kill()  # the leave waits for its answer
        p.agents["n1"].terminate()
        wait(lambda: "leaving" in fetch(self.port, "/readyz")[1], 5)

    def test_slow_clients_displace_only_each_other(self):
        self.first()
        patient = self.connect("127.0.0.2")
        slow = [self.connect() for _ in range(100)]
        self.assertEqual(fetch(self.port, "/healthz")[0], 200)
        self.assertLessEqual(sum(not is_closed(client) for client in slow), 32)
        self.assertTrue(self.place.ask("n1", "status")["joined"])
        patient.sendall(b"GET /readyz HTTP/1.1\r\n\r\n")
        self.assertRegex(patient.recv(4096), b"(?s)^HTTP/1.1 200 .*Connection: close")

        def has_dripped_in_vain():
            with contextlib.suppress(OSError):
                slow[-1].send(b"G")
            return is_closed(slow[-1])
        wait(has_dripped_in_vain, 8)

    def test_large_requests_are_refused(self):
        self.first()
        for rest, status in ((b"X: " + b"x" * 9000, b"400"), (b"Content-Length: 2000", b"413")):
            client = self.connect()
            client.sendall(b"GET /metrics HTTP/1.1\r\n" + rest + b"\r\n\r\n")
            self.assertEqual(client.recv(4096).split()[1], status)

    def test_a_busy_port_ends_the_start_before_the_bootstrap(self):
        with socket.create_server(("127.0.0.1", self.port)):
            words = self.place.agent_words("n1", bootstrap=True, more=["--http", f"127.0.0.1:{self.port}"])
            done = self.place.call(*words[1:])
        self.assertEqual(done.returncode, 1)
        self.assertIn("cannot listen", done.stderr)
        self.assertFalse(os.path.exists(self.place.path("n1/ring")))


@unittest.skipUnless(shutil.which("prometheus"), "no Prometheus here: scripts/prepare --with-prometheus")
class Prometheus(Case):
    def test_the_rules_pass_their_tests(self):
        subprocess.run(["promtool", "test", "rules", "alerts_test.yml"], cwd=RULES, check=True)

    def test_it_scrapes_an_agent_and_misses_it(self):
        self.first()
        web = free_port()
        config = {"global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
                  "rule_files": [os.path.join(RULES, "alerts.yml")],
                  "scrape_configs": [{"job_name": "any", "static_configs": [{"targets": [f"127.0.0.1:{self.port}"]}]}]}
        self.spawn(["prometheus", "--config.file", self.write("prometheus.yml", json.dumps(config)),
                    "--storage.tsdb.path", self.place.path("tsdb"), "--web.listen-address", f"127.0.0.1:{web}"])

        def values(query):
            status, body = fetch(web, "/api/v1/query?query=" + query)
            return [row["value"][1] for row in json.loads(body)["data"]["result"]] if status == 200 else []

        wait(lambda: values("quorumor_joined") == ["1"], 40)
        down = 'ALERTS{alertname="QuorumorAgentDown"}'
        self.assertEqual(values(down), [])
        self.place.agents["n1"].kill()
        wait(lambda: values(down) == ["1"], 20)


class Variables(Case):
    def show(self, variables, *words):
        with mock.patch.dict(os.environ, {"QUORUMOR_" + name: value for name, value in variables.items()}):
            done = self.place.call("config", "show", *words)
        return " ".join((done.stdout + done.stderr).split())

    def test_every_setting_has_one(self):
        table, variables = "", {}
        for line in self.place.run("config", "example").splitlines():
            if line.startswith("["):
                table = line.strip("[]") + "_"
            elif line and not line.startswith("#"):
                key, value = line.split(" = ")
                variables[(table + key).upper()] = value
        self.assertGreater(len(variables), 30)
        bare = {name: value.strip('"') for name, value in variables.items() if value != '""'}
        for form in (variables, bare):
            shown = self.show(form) + " "
            self.assertEqual([name for name in form if f"# QUORUMOR_{name} " not in shown], [], shown)

    def test_a_flag_overrides_it_and_it_overrides_the_file(self):
        file = self.write("agent.toml", 'preset = "lan"\ndir = "a"\nlog = "json"\n[tags]\nrole = "db"\nrack = "7"\n')
        variables = {"PRESET": "wan", "DIR": "b", "LOG": "", "TAGS": "role=web"}
        shown = self.show(variables, "--config", file, "--preset", "local")
        for part in ('preset = "local"', 'dir = "a"', 'log = "json"', '"role" = "web"', '"rack" = "7"'):
            self.assertIn(part, shown)

    def test_forms_and_mistakes(self):
        for name, value, part in (("JOIN", "a, [::1]:2 c\r", 'join = ["a:7947", "[::1]:2", "c:7947"]'),
                                  ("HTTP", ":80", 'http = ":80"'), ("HTTP", "[::]", 'http = "[::]:9947"'),
                                  ("BOOTSTRAP_DEFENSE", "Off", "defense = false"),
                                  ("MEMBERS_MAX", "0900", "members_max = 900"),
                                  ("HTTP", ":99999", "quorumor: QUORUMOR_HTTP"),
                                  ("BOOTSTRAP_DEFENSE", "maybe", "QUORUMOR_BOOTSTRAP_DEFENSE: takes true or false"),
                                  ("PROBE_INTERVAL", "soon", "QUORUMOR_PROBE_INTERVAL: 'soon'"),
                                  ("PROBE_INTERVAL", "100ms", "quorumor: QUORUMOR_PROBE_INTERVAL: "),
                                  ("TAGS", "web", "QUORUMOR_TAGS: takes KEY=VALUE")):
            self.assertIn(part, self.show({name: value}))

    def test_others_are_ignored_and_a_near_miss_is_named(self):
        others = ("PORT", "SERVICE_HOST", "SERVICE_PORT_HTTP", "HTTP_PORT", "PORT_7947_UDP_ADDR", "EVENT", "FROM",
                  "REASON", "SIGNERS", "JION", "PASSPHRASE_FILE")
        with mock.patch.dict(os.environ, {"QUORUMOR_" + name: "tcp://192.0.2.1:7947" for name in others}):
            self.first()
        warnings = [line.split("; ")[-1] for line in self.place.log("n1").splitlines() if "names no setting" in line]
        self.assertEqual(warnings, ["did you mean QUORUMOR_JOIN?", "did you mean QUORUMOR_KEYS_PASSPHRASE_FILE?"])


@unittest.skipUnless(IS_ROOT, "only root can give files away")
class Mounts(Case):
    def setUp(self):
        super().setUp()
        os.chmod(self.place.root, 0o755)
        self.program = shutil.copy(PROGRAM, self.place.root)

    def refusal(self, *words):
        done = subprocess.run([self.program, *words], capture_output=True, text=True, cwd=self.place.root, user=USER,
                              group=USER + 1, extra_groups=[USER])
        return done.stderr if done.returncode else ""

    def folder(self, name, mode, owner=0, group=USER):
        os.mkdir(self.place.path(name))
        os.chown(self.place.path(name), owner, group)
        os.chmod(self.place.path(name), mode)

    def test_a_secret_may_be_a_link_to_a_file_of_root_that_the_group_reads(self):
        self.folder("volume", 0o2775)
        secret = self.write("..data", base64.b64encode(os.urandom(32)).decode())
        os.symlink("..data", self.place.path("secret"))
        init = ("node", "init", "--dir", "volume/node", "--name", "a", "--shared-secret-file", "secret")
        for owner, mode, part in ((0, 0o444, "defaultMode"), (0, 0o460, "open to others"),
                                  (5, 0o440, "belongs to user 5")):
            os.chown(secret, owner, USER)
            os.chmod(secret, mode)
            self.assertIn(part, self.refusal(*init))
        os.chown(secret, 0, USER)
        self.assertEqual(self.refusal(*init), "")

    def test_a_volume_opens_after_fsgroup_and_its_files_are_private_again(self):
        for volume, node in (("outer", "outer/node"), ("whole", "whole")):
            self.folder(volume, 0o2775)
            self.assertEqual(self.refusal("node", "init", "--dir", node), "")
            subprocess.run(f"chgrp -R {USER} {volume}; chmod -R g+rwX {volume}; chmod g+s {node}", shell=True,
                           check=True, cwd=self.place.root)
            self.assertEqual(self.refusal("node", "show", "--dir", node), "")
            self.assertEqual(os.stat(self.place.path(node + "/identity")).st_mode & 0o7777, 0o600)

    def test_other_open_directories_are_refused_and_not_changed(self):
        for name, mode, owner, group, part in (("all", 0o2777, 0, USER, "inside it"),
                                               ("plain", 0o770, USER, USER, "chmod 700"),
                                               ("foreign", 0o2770, USER, 5, "chmod 700"),
                                               ("shared", 0o2770, USER, USER, "chmod 700")):
            self.folder(name, mode, owner, group)
            if name == "shared":
                self.write("shared/notes", "", 0o660)
            self.assertIn(part, self.refusal("node", "init", "--dir", name), name)
            self.assertEqual(os.stat(self.place.path(name)).st_mode & 0o7777, mode)


class Supervision(Case):
    def as_init(self, *more, **options):
        words = self.place.agent_words("n1", bootstrap=True, more=more)
        outer = self.spawn(["unshare", "--pid", "--kill-child", *words], **options)
        wait(lambda: children_of(outer.pid), 10)
        return outer, int(children_of(outer.pid)[0])

    @unittest.skipUnless(HAS_NAMESPACES, "no PID namespaces here")
    def test_process_1_reaps_orphans_and_leaves_the_handlers_their_status(self):
        p = self.place
        config = self.write("agent.toml", '[[handler]]\non = "user"\nshell = "sleep 0.05 & exit 7"\n')
        outer, agent = self.as_init("--config", config)
        wait(lambda: p.ask("n1", "status"), 10)
        for number in range(5):
            p.run("event", "reload", str(number), "--dir", p.path("n1"))
        wait(lambda: p.log("spawned").count("code 7") == 5, 10)
        wait(lambda: not children_of(agent), 5)
        os.kill(agent, signal.SIGTERM)
        self.assertEqual(outer.wait(10), 0)

    @unittest.skipUnless(HAS_NAMESPACES, "no PID namespaces here")
    def test_sigterm_ends_process_1_during_its_start(self):
        outer, agent = self.as_init("--passphrase-file", "-", stdin=subprocess.PIPE)
        self.addCleanup(outer.stdin.close)
        with contextlib.suppress(ProcessLookupError):  # the agent ends before `unshare` does
            wait(lambda: os.kill(agent, signal.SIGTERM), 5)
        self.assertEqual(outer.wait(10), 128 + signal.SIGTERM)

    def test_ready_waits_for_a_busy_service_manager(self):
        path = self.place.path("notify")
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager, contextlib.ExitStack() as others:
            manager.bind(path)
            manager.settimeout(5)
            for _ in range(40):
                other = others.enter_context(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK))
                with contextlib.suppress(BlockingIOError):
                    while True:
                        other.sendto(b"X=1", path)
            with mock.patch.dict(os.environ, NOTIFY_SOCKET=path):
                self.first()
            while (told := manager.recv(4096)) == b"X=1":
                pass
            self.assertEqual(told, b"READY=1")


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main()
