"""The two clusters of scripts/compare: each in a network namespace of its own, with one face, so that the same code measures
both. What an agent sees is read from what it says by itself: Serf's log, quorumor's stream of events."""
import base64
import bisect
import json
import os
import selectors
import shutil
import signal
import socket
import subprocess
import sys
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "tests", "e2e"))
from agents import AdminConnection, Place, describe, die_with_parent, wait  # noqa: E402
from serf_rpc import SerfRpc  # noqa: E402

HOLD = ["sh", "-c", 'kill -STOP $$; exec "$@"', "sh"]  # the command after these words starts at SIGCONT


class Lines(threading.Thread):
    """Whatever agents say, with the moment (time.monotonic) at which each line arrived here. One thread for all."""

    def __init__(self):
        super().__init__(daemon=True)
        self.said = {}  # by source: [(moment, line)]
        self.selector = selectors.DefaultSelector()
        self.start()

    def follow(self, source, file):
        os.set_blocking(file.fileno(), False)
        self.said[source] = []
        self.selector.register(file, selectors.EVENT_READ, [self.said[source], file, b""])

    def run(self):
        while True:
            for key, _ in self.selector.select(0.1):  # sources are added meanwhile
                said, file, rest = key.data
                try:
                    data = os.read(file.fileno(), 1 << 20)
                except OSError:
                    data = b""
                if not data:
                    self.selector.unregister(file)
                    continue
                moment = time.monotonic()
                *lines, key.data[2] = (rest + data).split(b"\n")
                said.extend((moment, line) for line in lines)


def until(condition, seconds, what=None):
    """The moments are in the lines: to look for them often would only cost what is measured."""
    end = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > end:
            raise AssertionError(f"waited {seconds:g} s in vain for {what or describe(condition)}")
        time.sleep(0.2)


class Cluster:
    """n members; `agents` has their processes, by name."""

    def __init__(self, network, count):
        self.network = network
        self.names = [f"n{i}" for i in range(1, count + 1)]
        self.lines = Lines()
        self.agents = {}
        network.add(self.system)
        network.add_hosts(self.system, [self.host(name) for name in self.names])

    def host(self, name):  # in different /16, as if the members were in different networks
        return f"10.{100 + int(name[1:])}.0.1"

    def seen(self, reader, kind, about, since=0.0):
        """When `reader` said so first, from a moment on."""
        needle = self.needle(kind, about)
        lines = self.lines.said[reader]
        return next((at for at, line in lines[bisect.bisect_left(lines, (since,)):] if needle in line), None)

    def form(self):
        """Returns the seconds from the last start until every member has seen every other."""
        self.launch(self.names[0])
        self.listen()
        for name in self.names[1:]:
            self.launch(name)
        return self.until_all_see_all(time.monotonic(), 120)

    def mass_start(self, limit: float) -> float:
        """Starts the seed, then all others at one moment, and stops them all again. Returns the seconds from that
        moment until every member has seen every other, or `limit` if that takes longer."""
        self.launch(self.names[0])
        for name in self.names[1:]:
            self.launch(name, HOLD)
            os.waitid(os.P_PID, self.agents[name].pid, os.WSTOPPED)
        self.listen()
        started = time.monotonic()
        for name in self.names[1:]:
            self.agents[name].send_signal(signal.SIGCONT)
        try:
            took: float = min(limit, self.until_all_see_all(started, limit))
        except AssertionError:
            took = limit
        self.stop()
        print(f"   {self.system}: mass start {'cut off ' if took == limit else ''}after {took:.2f} s", file=sys.stderr)
        return took

    def listen(self) -> None:
        """Starts to collect the agents' lines, unless `launch` does that."""

    def until_all_see_all(self, started, limit):
        pairs = [(reader, about) for reader in self.names for about in self.names if reader != about]
        until(lambda: all(self.count_seen(name) >= len(self.names) - 1 for name in self.names)
              and all(self.seen(reader, "alive", about) for reader, about in pairs), limit, "all to see all")
        return max(0.0, max(self.seen(reader, "alive", about) for reader, about in pairs) - started)

    def count_seen(self, reader):
        """How often it has said that a member is alive: quicker to find out than whether it has said so of each."""
        needle = self.needle("alive", "n")[:-1]
        return sum(needle in line for _, line in list(self.lines.said[reader]))

    def prepare(self):
        """What it takes to give orders to the agents, before anything is measured."""

    def until_all_say(self, kind, about, since, limit=60):
        """Seconds from `since` until the last of the others has said so."""
        others = [n for n in self.names if n != about]
        until(lambda: all(self.seen(n, kind, about, since) for n in others), limit,
              f"every other agent to report {about} as {kind}")
        return max(self.seen(n, kind, about, since) for n in others) - since

    def stop(self) -> None:
        for process in self.agents.values():  # all of them first: they may keep the machine busy
            process.kill()
        for process in self.agents.values():
            process.wait()
        self.lines.said.clear()

    def close(self):
        self.stop()

    def forget(self, name):
        self.names.remove(name)
        self.agents[name].wait()


class Serf(Cluster):
    system = "serf"
    KINDS = {"alive": "EventMemberJoin: {} ", "dead": "EventMemberFailed: {} ", "left": "EventMemberLeave: {} ",
             "event": "user-event: {}"}

    def __init__(self, network, count, folder):
        super().__init__(network, count)
        self.folder = folder
        self.rpc = {}
        self.key = base64.b64encode(os.urandom(32)).decode()

    def needle(self, kind, about):
        return self.KINDS[kind].format(about).encode()

    def launch(self, name, wrapper=()):
        keyring = os.path.join(self.folder, name + ".keyring")
        with open(keyring, "w", encoding="utf-8") as file:
            json.dump([self.key], file)
        os.chmod(keyring, 0o600)
        host = self.host(name)
        words = [*wrapper, "serf", "agent", f"-node={name}", f"-bind={host}:7946", f"-rpc-addr={host}:7373",
                 f"-keyring-file={keyring}"]
        if name != self.names[0]:
            words.append(f"-join={self.host(self.names[0])}:7946")
        self.agents[name] = subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                             stdin=subprocess.DEVNULL, preexec_fn=self.network.enter(self.system))
        self.lines.follow(name, self.agents[name].stdout)
        if name == self.names[0]:
            wait(lambda: self.seen(name, "alive", name), 20)

    def prepare(self):
        def connected(name):
            try:
                with self.network.inside(self.system):
                    self.rpc[name] = SerfRpc((self.host(name), 7373))
            except OSError:
                return False
            return True
        for name in self.names:
            wait(lambda name=name: connected(name), 20)

    def send(self, name, topic):
        self.rpc[name].call("event", {"Name": topic, "Payload": "x", "Coalesce": False})

    def query(self, name):
        """Seconds until the last member has answered, and until the query has ended; and how many answered."""
        begun = last = time.monotonic()
        self.rpc[name].call("query", {"FilterNodes": [], "FilterTags": {}, "RequestAck": True, "RelayFactor": 0,
                                      "Timeout": 0, "Name": "compare", "Payload": ""})
        answered = 0
        for record in self.rpc[name].records():
            if record["Type"] == "ack":
                answered, last = answered + 1, time.monotonic()
        return last - begun, time.monotonic() - begun, answered

    def rotate(self):
        """Seconds until every member has the new key, and until none takes the old one."""
        new, begun, took = base64.b64encode(os.urandom(32)).decode(), time.monotonic(), []
        for command, key in (("install-key", new), ("use-key", new), ("remove-key", self.key)):
            answer = self.rpc[self.names[0]].call(command, {"Key": key}, answers=True)
            if answer["NumErr"] or answer["NumResp"] != len(self.names):
                raise OSError(f"Serf's {command}: {answer}")
            took.append(time.monotonic() - begun)
        self.key = new
        return took[0], took[2]

    def leave(self, name):
        self.rpc[name].call("leave")


class Quorumor(Cluster):
    system = "quorumor"

    def __init__(self, network, count, program):
        super().__init__(network, count)
        self.place = Place(program, prefix="quorumor-compare-")
        self.place.bind_words = lambda name: ["--bind", self.place.address(name)]
        self.place.address = lambda name: f"{self.host(name)}:7947"
        self.agents = self.place.agents
        self.follower: threading.Thread | None = None
        self.place.authority()
        with open(self.place.path("agent.toml"), "w", encoding="utf-8") as file:
            file.write("[bootstrap]\nepoch_interval_min = '1s'\n")  # it is rotated soon after its start
        for name in self.names:
            self.place.node(name, roles=["keymaster"] if name == self.names[0] else [])
            shutil.copytree(self.place.path(name), self.place.path(name + ".new"))

    def needle(self, kind, about):
        if kind == "event":
            return f'"user_event":{{"name":"{about}"'.encode()
        return f'"event":"{kind}","member":"{about}"'.encode()

    def launch(self, name, wrapper=()):
        """Always as a new node, without the members or keys of an earlier run."""
        first = name == self.names[0]
        shutil.rmtree(self.place.path(name))
        shutil.copytree(self.place.path(name + ".new"), self.place.path(name))
        self.place.agent_words = lambda *given: [*wrapper, *Place.agent_words(self.place, *given)]
        self.place.start(name, join=[] if first else [self.names[0]], bootstrap=first,
                         more=["--config", self.place.path("agent.toml")] if first else [],
                         preexec=self.network.enter(self.system))
        if first:
            wait(lambda: self.place.ask(name, "status"), 20)

    def listen(self) -> None:
        """An event gets the time of its arrival here, so each agent is followed as soon as its socket exists."""
        for name in self.names:
            self.lines.said[name] = []
        self.follower = threading.Thread(target=self._follow_all, daemon=True)
        self.follower.start()

    def stop(self) -> None:
        follower, self.follower = self.follower, None
        if follower:
            follower.join()
        super().stop()

    def _follow_all(self):
        waiting = list(self.names)
        while waiting and self.follower:
            for name in list(waiting):
                if self._follow(name):
                    waiting.remove(name)
            time.sleep(0.005)

    def _follow(self, name):
        stream = socket.socket(socket.AF_UNIX)
        try:
            stream.connect(os.path.join(self.place.path(name), "agent.sock"))
        except OSError:
            stream.close()
            return False
        stream.sendall(b"GET /v1/events?since=0 HTTP/1.1\r\nHost: localhost\r\n\r\n")
        self.lines.follow(name, stream)
        return True

    def connect(self, name):
        return AdminConnection(os.path.join(self.place.path(name), "agent.sock"), 120)

    def send(self, name, topic):
        connection = self.connect(name)
        connection.request("POST", "/v1/event", json.dumps({"name": topic, "payload": "x"}))
        answer = connection.getresponse()
        text = answer.read()
        connection.close()
        if answer.status >= 300:
            raise OSError(f"quorumor's event: {text.decode()}")

    def query(self, name):
        begun = last = time.monotonic()
        connection = self.connect(name)
        connection.request("POST", "/v1/query", json.dumps({"name": "compare"}))
        for line in connection.getresponse():
            said = json.loads(line)
            if "asked" in said:
                connection.close()
                return last - begun, time.monotonic() - begun, said["answered"]
            last = time.monotonic()
        raise OSError("quorumor's query has no end")

    def rotate(self):
        """Seconds until every member has the new key, and until every member has retired the old one."""
        begun = time.monotonic()
        first = self.names[0]
        done = json.loads(self.place.run("keys", "rotate", "--json", "--dir", self.place.path(first)))
        until(lambda: all(self.seen(name, "epoch_retired", first, begun) for name in self.names), 120,
              "every member to retire the old key")
        for name in self.names:
            if int(self.place.ask(name, "keys")["retired_floor"]) < int(done["retired_through"]):
                raise OSError(f"{name} reported a retirement, but still uses epoch {done['retired_through']}")
        return done["seconds"], max(self.seen(name, "epoch_retired", first, begun) for name in self.names) - begun

    def leave(self, name):
        self.connect(name).request("POST", "/v1/leave", "")

    def close(self):
        super().close()
        self.place.close()
