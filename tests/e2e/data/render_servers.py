#!/usr/bin/env python3
"""Real nginx, HAProxy, dnsmasq and Prometheus follow real agents through `quorumor render`, on loopback.

    render_servers.py PATH_TO_QUORUMOR
"""
import http.client
import http.server
import json
import os
import random
import signal
import socket
import socketserver
import struct
import threading
import time
import unittest

from agents import free_port, wait
from rendering import RenderTest, installed, nginx_configuration

NGINX, HAPROXY, DNSMASQ, PROMETHEUS = map(installed, ["nginx", "haproxy", "dnsmasq", "prometheus"])
# No load of the test's machine makes a member fail, or a check time out.
PATIENT = "suspicion_mult = 100\n"
CHECK = """[[health_check]]
name = "web"
http = "http://{}:{}/health"
interval = "200ms"
timeout = "30s"
rise = 1
fall = 1
"""


def get(port, path="/"):
    """The status, the body, and the backend that nginx has chosen."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    try:
        connection.request("GET", path)
        answer = connection.getresponse()
        return answer.status, answer.read().decode(), answer.getheader("X-Backend")
    except (OSError, http.client.HTTPException) as error:
        return None, repr(error), None
    finally:
        connection.close()


def resolve(port, name):
    """The name's IPv4 address; "" if it has none, and None without an answer."""
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    query = struct.pack("!6H", 1, 0x100, 1, 0, 0, 0) + labels + struct.pack("!B2H", 0, 1, 1)
    with socket.socket(type=socket.SOCK_DGRAM) as udp:
        udp.settimeout(0.5)
        udp.sendto(query, ("127.0.0.1", port))
        try:
            answer = udp.recv(512)
        except OSError:
            return None
    return socket.inet_ntoa(answer[-4:]) if answer[7] else ""


class Backend(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(503 if self.path == "/health" and self.server.is_draining else 200)
            self.end_headers()
            self.wfile.write(self.server.name.encode())

        def log_message(self, *_):
            pass

    def __init__(self, name, address):
        super().__init__(address, self.Handler)
        self.name, self.is_draining = name, False
        threading.Thread(target=self.serve_forever, args=[0.1], daemon=True).start()

    def handle_error(self, *_):
        pass  # a check reads only the status

    def stop(self):
        self.shutdown()
        self.server_close()


class Servers(RenderTest):
    def start_cluster(self, count):
        """The agent `lb` with a read-only socket, and backends that have one address each."""
        network = f"127.{random.randrange(1, 255)}.{random.randrange(255)}"
        self.names = [f"w{i}" for i in range(1, count + 1)]
        self.hosts = {name: f"{network}.{i}" for i, name in enumerate(self.names, 1)}
        self.port, self.backends = free_port(), {}
        self.place.authority()
        self.place.node("lb", roles=["keymaster"])
        self.write("lb.toml", f'read_only_dir = "{self.place.path("shared")}"\n' + PATIENT)
        self.start_agent("lb", bootstrap=True)
        for name in self.names:
            self.place.node(name)
            self.write(name + ".toml", PATIENT + CHECK.format(self.hosts[name], self.port))
            self.start_backend(name)
            self.start_agent(name)
        wait(lambda: self.place.all_alive(["lb", *self.names]), 30)

    def start_agent(self, name, bootstrap=False):
        self.place.ports.setdefault(name, free_port())
        self.place.host = self.hosts.get(name, "127.0.0.1")
        seeds = [] if name == "lb" else ["--join", f"127.0.0.1:{self.place.ports['lb']}"]
        self.place.start(name, bootstrap=bootstrap, more=["--config", self.place.path(name + ".toml"), *seeds])

    def stop_agent(self, name, number=signal.SIGTERM):
        self.place.agents[name].send_signal(number)
        self.place.agents[name].wait()

    def start_backend(self, name):
        self.backends[name] = Backend(name, (self.hosts[name], self.port))
        self.addCleanup(self.backends[name].stop)

    def listed(self, text):
        return {name for name, host in self.hosts.items() if f" {host}:" in text}

    def start_nginx(self):
        """Returns its port. It tries no second backend, so each wrong entry fails a request."""
        port = free_port()
        self.write("nginx.conf", nginx_configuration(
            f"include web.conf; server {{ listen 127.0.0.1:{port}; add_header X-Backend $upstream_addr always; "
            "location / { proxy_pass http://backend; proxy_next_upstream off; } }"))
        command = [NGINX, "-e", "stderr", "-p", self.place.root, "-c", "nginx.conf"]
        self.follow("nginx", "shared", "web.conf", "--healthy", "web", "--port", str(self.port), "--quiet-time", "0",
                    "--exec", " ".join(command) + " -s reload && cat web.conf >> history")
        wait(lambda: self.listed(self.read("web.conf")) == set(self.names), 40)
        self.nginx = self.spawn("nginx", *command)
        wait(lambda: self.read("history") and get(port)[0] == 200, 40)
        return port

    def request_constantly(self, port):
        self.answers, is_over = [], threading.Event()

        def request():
            while not is_over.wait(0.02):
                self.answers.append(get(port))
        thread = threading.Thread(target=request, daemon=True)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(is_over.set)

    def wait_until_serving(self, names):
        """The file lists exactly these, the only worker of nginx uses it, and each of them gets requests."""
        def has_one_worker():
            with open(f"/proc/{self.nginx.pid}/task/{self.nginx.pid}/children", encoding="ascii") as file:
                return len(file.read().split()) == 1
        wait(lambda: self.listed(self.read("web.conf")) == names, 30, f"the backends {sorted(names)}")
        wait(lambda: self.read("history").endswith(self.read("web.conf")), 30)
        enough = len(self.answers) + 10
        wait(lambda: len(self.answers) > enough and {a[1] for a in self.answers[-10:]} == names, 30)
        wait(has_one_worker, 30)

    def failures(self):
        return [answer for answer in self.answers if answer[0] != 200]

    @unittest.skipUnless(NGINX, "nginx is not installed")
    def test_nginx_loses_no_request(self):
        self.start_cluster(5)
        everybody = set(self.names)
        self.request_constantly(self.start_nginx())
        self.wait_until_serving(everybody)

        for index, name in enumerate(self.names):  # a rolling restart, which drains in both ways
            self.write("history", "")
            if index % 2:
                self.stop_agent(name)
            else:
                self.backends[name].is_draining = True
            self.wait_until_serving(everybody - {name})
            self.backends[name].stop()
            self.start_backend(name)
            if index % 2:
                self.start_agent(name)
            self.wait_until_serving(everybody)
            for version in self.read("history").split("upstream")[1:]:
                self.assertLessEqual(everybody - {name}, self.listed(version))

        history = self.read("history")
        self.place.agents["w3"].send_signal(signal.SIGSTOP)
        wait(lambda: self.place.states("lb")["w3"]["state"] == "suspect", 40)
        self.place.run("tags", "--set", "version=2", "--dir", self.place.path("w1"))
        time.sleep(1)  # long enough for a wrong change of the file
        self.place.agents["w3"].send_signal(signal.SIGCONT)
        wait(lambda: self.place.states("lb")["w3"]["state"] == "alive", 30)

        for number in (signal.SIGTERM, signal.SIGKILL):
            since = len(self.read("web.conf.log"))
            self.stop_agent("lb", number)
            wait(lambda: "the file stays as it is" in self.read("web.conf.log")[since:], 60)
            self.start_agent("lb")
            wait(lambda: "the agent is ready" in self.read("web.conf.log")[since:], 60)
        self.wait_until_serving(everybody)
        self.assertEqual(self.read("history"), history)
        self.assertEqual(self.failures(), [])

        self.backends["w2"].stop()  # without draining: only its check tells
        self.wait_until_serving(everybody - {"w2"})
        self.assertLessEqual({answer[2] for answer in self.failures()}, {f"{self.hosts['w2']}:{self.port}"})
        print(f"{len(self.answers)} requests, of which {len(self.failures())} went to the dead backend and failed")

    def start_haproxy(self):
        port = free_port()
        self.write("haproxy.cfg", "global\n nbthread 1\n maxconn 50\ndefaults\n mode http\n timeout connect 1m\n"
                   " timeout client 1m\n timeout server 1m\n"
                   f"frontend web\n bind 127.0.0.1:{port}\n default_backend backend\n")
        self.follow("haproxy", "shared", "backend.cfg", "--healthy", "web", "--port", str(self.port),
                    "--test", HAPROXY + ' -c -f haproxy.cfg -f "$QUORUMOR_FILE"',
                    "--exec", "kill -USR2 $(cat haproxy.pid)")
        wait(lambda: self.read("backend.cfg"), 40)
        haproxy = self.spawn("haproxy", HAPROXY, "-W", "-db", "-f", "haproxy.cfg", "-f", "backend.cfg")
        wait(lambda: get(port)[0], 30)
        self.write("haproxy.pid", str(haproxy.pid))
        return lambda: {get(port)[1] for _ in range(4)}

    def start_dnsmasq(self):
        port = free_port()
        os.mkdir(self.place.path("names"))
        self.follow("hosts", "shared", "names/hosts")
        self.spawn("dnsmasq", DNSMASQ, "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts",
                   f"--port={port}", "--listen-address=127.0.0.1", "--bind-interfaces", "--local=/cluster.internal/",
                   "--hostsdir=" + self.place.path("names"))
        wait(lambda: resolve(port, "lb.cluster.internal") is not None, 30)

        def members():
            found = {name: resolve(port, name + ".cluster.internal") for name in self.hosts}
            return None if None in found.values() else {name for name in found if found[name] == self.hosts[name]}
        return members

    def start_prometheus(self):
        port = free_port()
        self.follow("prometheus", "shared", "nodes.json", "--all", "--name", "w.*", "--port", str(self.port))
        self.write("prometheus.yml", "scrape_configs: [{job_name: members, file_sd_configs: [{files: [nodes.json]}]}]")
        self.spawn("prometheus", PROMETHEUS, "--config.file=" + self.place.path("prometheus.yml"),
                   "--storage.tsdb.path=data", f"--web.listen-address=127.0.0.1:{port}")

        def members():
            time.sleep(0.1)
            status, body, _ = get(port, "/api/v1/targets")
            labels = [target["labels"] for target in json.loads(body)["data"]["activeTargets"]] if status == 200 else []
            return {one["member"] for one in labels if one["instance"] == f"{self.hosts[one['member']]}:{self.port}"}
        return members

    @unittest.skipUnless(HAPROXY and DNSMASQ and PROMETHEUS, "HAProxy, dnsmasq or Prometheus is not installed")
    def test_other_servers_follow(self):
        self.start_cluster(2)
        readers = {"Prometheus": self.start_prometheus(), "dnsmasq": self.start_dnsmasq(),
                   "HAProxy": self.start_haproxy()}

        def wait_for(names):
            for reader, members in readers.items():
                wait(lambda: members() == names, 60, f"{reader} to have {sorted(names)}")
        wait_for({"w1", "w2"})
        self.stop_agent("w2")
        wait_for({"w1"})
        self.start_agent("w2")
        wait_for({"w1", "w2"})


if __name__ == "__main__":
    RenderTest.main()
