#!/usr/bin/env python3
"""Health checks of real agents: each kind, draining, flapping, a reload, a restart, a late joiner, a replacement.

    health_checks.py PATH_TO_QUORUMOR
"""
import contextlib
import http.server
import json
import os
import pathlib
import signal
import socket
import sys
import threading
import time

from agents import Followed, Place, end_well_on_signals, free_port, wait

PATIENCE = 20
HANDLERS = """
[[allow]]
on = "state"
from = ["name:*"]
[[handler]]
on = "checks"
shell = 'cat > {root}/new && mv {root}/new {root}/checks-$QUORUMOR_FROM'
[[handler]]
on = "state"
shell = 'echo "$QUORUMOR_STATE_KEY" >> {root}/keys'
"""

# By the start of the name: the check passes or fails. After an answer named "open", the server keeps the connection.
ANSWERS = {
    "pass-lf": b"HTTP/1.1 200 OK\nContent-Length: 3\n\nok\n",
    "pass-mixed": b"HTTP/1.0 200 OK\r\n\nok\n",
    "pass-no-reason-open": b"HTTP/1.1 200\r\ncontent-length:2\r\n\r\nok, and more",
    "pass-status-alone": b"HTTP/1.1 200 OK\n",
    "pass-version-2": b"HTTP/2 200\n\n",
    "pass-odd-fields": b"HTTP/1.1  200  \nX y : z\n folded\n\n",
    "pass-no-content-open": b"HTTP/1.1 100\n\nHTTP/1.1 204\n\n",
    "pass-chunks-open": b"HTTP/1.1 200 OK\nTransfer-Encoding: chunked\n\n2\n0\n\n0\n\n",
    "pass-long-open": b"HTTP/1.1 200 OK\n\n" + b"x" * 200_000,
    "fail-status": b"HTTP/1.1 503\n\nbusy\n",
    "fail-cut-off": b"HTTP/1.1 200 OK\nContent-Length: 9\n\nok",
    "fail-digits": b"HTTP/1.1 2000\n\n",
    "fail-other-protocol-open": b"SSH-2.0 200\r\n",
    "fail-long-header-open": b"HTTP/1.1 200 OK\n" + b"X: y\n" * 40_000,
    "fail-nothing": b"",
}


def serve(server, name):
    while True:
        with server.accept()[0] as client, contextlib.suppress(OSError):
            client.recv(4096)
            client.sendall(ANSWERS[name])
            if name.endswith("open"):
                client.recv(1)


class Service(http.server.BaseHTTPRequestHandler):
    status = 200

    def do_GET(self):
        self.wfile.write(b"HTTP/1.1 103 Early Hints\r\n\r\n")
        self.send_response(Service.status if self.path == "/health?full=1" else 404)
        self.end_headers()
        self.wfile.write(b"warming up\n")

    def log_message(self, *_):
        pass


def check(name, kind, target, timeout="10s"):
    return (f"[[health_check]]\nname = '{name}'\n{kind} = '{target}'\ninterval = '100ms'\ntimeout = '{timeout}'\n"
            "rise = 1\nfall = 1\n")


def has_ended(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text(encoding="ascii").rsplit(") ", 1)[1][0] == "Z"
    except OSError:
        return True


class Story:
    def __init__(self, program):
        self.place = p = Place(program)
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Service)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.web = (check("web", "http", f"http://127.0.0.1:{server.server_port}/health?full=1") +
                    check("port", "tcp", f"127.0.0.1:{server.server_port}") +
                    check("open", "shell", 'test ! -e "$QUORUMOR_DIR/../drain"'))
        self.passing = dict.fromkeys(["web", "port", "open"], "passing")
        p.authority()
        p.node("lb", roles=["keymaster"])
        self.file("lb.toml").write_text(HANDLERS.format(root=p.root), encoding="ascii")
        p.start("lb", bootstrap=True, more=["--config", p.path("lb.toml")])
        wait(lambda: p.ask("lb", "status"), PATIENCE)
        self.events = Followed(p.path("lb/agent.sock")).events
        p.run("authority", "invite", "--authority", p.path("authority"), "--uses", "3", "--introduce", p.address("lb"),
              "--out", p.path("invitation"))

    def file(self, name):
        return pathlib.Path(self.place.path(name))

    def text(self, name):
        return self.file(name).read_text(encoding="ascii") if self.file(name).exists() else None

    def start(self, directory, config, name="w1"):
        self.file(f"{directory}.toml").write_text(config, encoding="ascii")
        self.place.start(directory, more=["--invitation", self.place.path("invitation"), "--name", name,
                                          "--config", self.place.path(f"{directory}.toml")])

    def reload(self, config):
        self.file("w1.toml").write_text(config, encoding="ascii")
        self.place.agents["w1"].send_signal(signal.SIGHUP)

    def checks(self, reader="lb"):
        members = self.place.ask(reader, "members?usable=true") or []
        return next((m.get("checks", {}) for m in members if m["name"] == "w1"), None)

    def reason(self, name):
        return {c["name"]: c["reason"] for c in self.place.ask("w1", "status")["health_checks"]}.get(name, "")

    def selected(self, *words):
        return sorted(m["name"] for m in json.loads(self.place.run("members", "--json", *words, "--dir",
                                                                   self.place.path("lb"))))

    def notices(self):
        return [event["checks"] for _, event in list(self.events) if event["event"] == "checks"]

    def each_kind_passes_and_drains(self):
        p = self.place
        self.start("w1", self.web)
        wait(lambda: self.checks() == self.passing, PATIENCE)
        wait(lambda: self.text("checks-w1") == "open passing\nport passing\nweb passing\n", PATIENCE)
        wait(lambda: self.selected("--usable") == ["lb", "w1"], PATIENCE)
        wait(lambda: self.selected("--healthy", "web", "--healthy", "open") == ["w1"], PATIENCE)
        assert self.selected("--healthy", "unknown") == []
        assert "checks" not in p.states("lb")["lb"] and p.states("lb")["w1"]["tags"] == {}

        self.file("drain").touch()
        wait(lambda: self.checks() == {**self.passing, "open": "failing"}, PATIENCE)
        assert self.selected("--healthy", "web", "--healthy", "open") == []
        assert p.ask("lb", "members?healthy=web,open") == []
        wait(lambda: [m["name"] for m in p.ask("lb", "members?healthy=web,port")] == ["w1"], PATIENCE)
        assert "error" in p.ask("lb", "members?healthy=")
        self.file("drain").unlink()

        Service.status = 503
        wait(lambda: self.checks() == {**self.passing, "web": "failing"}, PATIENCE)
        assert "web is failing; last run: HTTP status 503: warming up" in p.run("status", "--dir", p.path("w1"))
        assert "health check web is failing: HTTP status 503: warming up" in p.log("w1")
        Service.status = 200
        wait(lambda: self.checks() == self.passing, PATIENCE)

    def a_reload_keeps_results_and_a_hung_command_is_killed(self):
        root = self.place.root
        self.reload(self.web + check("hung", "shell", f"sleep 600 & echo $! >> {root}/pids; wait", "500ms") +
                    check("closed", "tcp", f"127.0.0.1:{free_port()}"))
        wait(lambda: self.checks() == {**self.passing, "hung": "failing", "closed": "failing"}, PATIENCE)
        assert self.place.log("w1").count("health check port is") == 1
        wait(lambda: "timed out after 500ms" in self.reason("hung") and "refused" in self.reason("closed"), PATIENCE)
        wait(lambda: len((self.text("pids") or "").split()) >= 2, PATIENCE)
        wait(lambda: has_ended(self.text("pids").split()[0]), PATIENCE)
        self.reload(self.web)
        wait(lambda: self.checks() == self.passing, PATIENCE)
        wait(lambda: all(map(has_ended, self.text("pids").split())), PATIENCE)

    def terse_answers_pass(self):
        config = ""
        for name in ANSWERS:
            server = socket.create_server(("127.0.0.1", 0))
            threading.Thread(target=serve, args=(server, name), daemon=True).start()
            config += check(name, "http", f"http://127.0.0.1:{server.getsockname()[1]}/", "1h")
        self.reload(config)
        wait(lambda: all("HTTP" in self.reason(name) for name in ANSWERS), PATIENCE)
        for name in ANSWERS:
            assert self.reason(name).startswith("HTTP status 2") == name.startswith("pass"), (name, self.reason(name))
        assert self.reason("fail-status") == "HTTP status 503: busy"
        self.reload(self.web)
        wait(lambda: self.checks() == self.passing, PATIENCE)

    def a_flapping_check_is_coalesced(self):
        p = self.place
        flip = f"cd {p.root}; echo >> runs; test -e calm || rm flip || ! touch flip"
        before, begun = len(self.notices()), time.monotonic()
        self.reload(self.web + check("flap", "shell", flip))
        wait(lambda: len(self.text("runs") or "") >= 30, PATIENCE)
        p.run("state", "set", "load", "1", "--dir", p.path("w1"))
        wait(lambda: self.text("keys") == "load\n", PATIENCE)
        self.file("calm").touch()
        wait(lambda: self.reason("flap") == "exit code 0" and self.checks() == {**self.passing, "flap": "passing"},
             PATIENCE)
        # The burst, one a second, and a margin for notices from before or after a false failure.
        assert len(self.notices()) - before <= 8 + (time.monotonic() - begun) + 6, self.notices()[before:]
        assert [row.split()[1] for row in p.run("state", "list", "--dir", p.path("lb")).splitlines()[1:]] == ["load"]

    def a_late_joiner_learns_the_results(self):
        self.start("late", "", name="late")
        wait(lambda: self.checks("late") == {**self.passing, "flap": "passing"}, PATIENCE)

    def no_result_outlives_its_process(self):
        p = self.place
        p.agents["w1"].kill()
        p.agents["w1"].wait()
        self.file("drain").touch()
        self.start("w1", self.web)
        wait(lambda: self.checks() == {**self.passing, "open": "failing"}, PATIENCE)
        p.agents["w1"].terminate()
        wait(lambda: self.checks() is None, PATIENCE)
        assert set(p.states("lb")["w1"]["checks"].values()) == {"failing"}
        wait(lambda: self.text("checks-w1") == "open failing\nport failing\nweb failing\n", PATIENCE)

        self.start("heir", check("new", "shell", "true"))
        wait(lambda: self.checks() == {"new": "passing"}, PATIENCE)
        assert [m.get("checks") for m in p.ask("lb", "members") if m["superseded"]] == [None]
        wait(lambda: self.text("checks-w1") == "new passing\n", PATIENCE)


def main():
    end_well_on_signals()
    story = Story(os.path.abspath(sys.argv[1]))
    for step in (story.each_kind_passes_and_drains, story.a_reload_keeps_results_and_a_hung_command_is_killed,
                 story.terse_answers_pass, story.a_flapping_check_is_coalesced, story.a_late_joiner_learns_the_results,
                 story.no_result_outlives_its_process):
        step()
        print("ok   ", step.__name__.replace("_", " "), flush=True)


if __name__ == "__main__":
    main()
