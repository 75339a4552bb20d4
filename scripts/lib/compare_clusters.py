"""The clusters of scripts/compare: each in a network namespace of its own, with one face, so that the same code measures
all. What an agent sees is read from what it says by itself: Serf's and etcd's logs, quorumor's stream of events."""
import array
import base64
import bisect
import contextlib
import json
import math
import os
import random
import re
import selectors
import shutil
import signal
import socket
import subprocess
import sys
import threading
import time
from typing import Callable

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "tests", "e2e", "helpers"))
from agents import AdminConnection, Place, describe  # noqa: E402
from networks import Namespaces  # noqa: E402
from serf_rpc import SerfRpc  # noqa: E402

HOLD = ["sh", "-c", 'kill -STOP $$; exec "$@"', "sh"]  # the command after these words starts at SIGCONT
JOB = ["sh", "-c", "while echo working; do sleep 1; done"]  # ends when nobody reads its output
PAYLOAD_BYTES = 64  # of a numbered event
GROUP_BASE = 50000  # member i runs with this group id plus i, so that nftables can recognise its packets


class EventRefused(OSError):
    """The sender has no room for an event."""


class Lines(threading.Thread):
    """Whatever agents say, with the moment (time.monotonic) at which each line arrived here. One thread for all."""

    def __init__(self):
        super().__init__(daemon=True)
        self.said = {}  # by source: [(moment, line)]
        # While it is set, `numbers` gets its matches in place of `said`, because a stream has millions of lines.
        self.numbered: re.Pattern[bytes] | None = None
        self.numbers: dict[str, list[tuple[float, array.array]]] = {}  # by source
        self.selector = selectors.DefaultSelector()
        self.is_open = True
        self.start()

    def follow(self, source, file):
        os.set_blocking(file.fileno(), False)
        self.said[source] = []
        self.selector.register(file, selectors.EVENT_READ, [self.said[source], file, b"", source])

    def close(self) -> None:
        self.is_open = False
        self.join()
        self.selector.close()

    def run(self):
        while self.is_open:
            for key, _ in self.selector.select(0.1):  # sources are added meanwhile
                said, file, rest, source = key.data
                try:
                    data = os.read(file.fileno(), 1 << 20)
                except OSError:
                    data = b""
                if not data:
                    self.selector.unregister(file)
                    continue
                moment = time.monotonic()
                whole, ends_line, key.data[2] = (rest + data).rpartition(b"\n")
                if pattern := self.numbered:
                    self.numbers[source].append((moment, array.array("I", map(int, pattern.findall(whole)))))
                elif ends_line:
                    said.extend((moment, line) for line in whole.split(b"\n"))


def until(condition, seconds, what=None):
    """The moments are in the lines: to look for them often would only cost what is measured."""
    end = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > end:
            raise TimeoutError(f"waited {seconds:g} s in vain for {what or describe(condition)}")
        time.sleep(0.2)


class Cluster:
    """n members; `agents` has their processes, by name."""
    system: str
    NUMBERED: re.Pattern[bytes]  # finds the number of an event in what a member says
    SENDERS = 1  # threads that send numbered events

    def __init__(self, network, count):
        self.network = network
        self.namespace = f"{self.system}-{len(network.handles)}"
        self.names = [f"n{i}" for i in range(1, count + 1)]
        self.lines = Lines()
        self.agents = {}
        network.add(self.namespace)
        network.add_hosts(self.namespace, [self.host(name) for name in self.names])

    def host(self, name):  # in different /16, as if the members were in different networks
        return f"10.{50 + int(name[1:])}.0.1"

    def group(self, name: str) -> int:
        return GROUP_BASE + int(name[1:])

    def enter(self, name: str) -> Callable[[], None]:
        """The preexec_fn of a member."""
        enter_namespace = self.network.enter(self.namespace)

        def before() -> None:
            os.setgid(self.group(name))  # first, because it cancels die_with_parent
            enter_namespace()
        return before

    def launch_logged(self, name: str, words: list[str], suffix: str = "") -> None:
        """Starts a member and follows its log. With a suffix, it starts another process on that member's machine."""
        self.agents[name + suffix] = subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                                      stdin=subprocess.DEVNULL, preexec_fn=self.enter(name))
        self.lines.follow(name + suffix, self.agents[name + suffix].stdout)

    def seen(self, reader, kind, about, since=0.0):
        """When `reader` said so first, from a moment on."""
        needle = self.needle(kind, about)
        lines = self.lines.said[reader]
        return next((at for at, line in lines[bisect.bisect_left(lines, (since,)):] if needle in line), None)

    def form(self) -> None:
        """Returns the seconds from the last start until every member has seen every other."""
        self.launch(self.names[0])
        self.listen()
        for name in self.names[1:]:
            self.launch(name)
        return self.until_all_see_all(time.monotonic(), 120)

    def mass_start(self, limit: float) -> float:
        """Starts the seed, then all others at one moment, and stops them all again. Returns the seconds from that
        moment until every member has seen every other."""
        try:
            self.launch(self.names[0])
            for name in self.names[1:]:
                self.launch(name, HOLD)
                os.waitid(os.P_PID, self.agents[name].pid, os.WSTOPPED)
            self.listen()
            started = time.monotonic()
            for name in self.names[1:]:
                self.agents[name].send_signal(signal.SIGCONT)
            return self.until_all_see_all(started, limit)
        finally:
            self.stop()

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

    def prepare(self) -> None:
        """What it takes to give orders to the agents, before anything is measured."""

    def send(self, name: str, topic: str) -> None:
        raise NotImplementedError

    def disconnect(self) -> None:
        """Closes the connections of `prepare`, because a timeout may have left one in the middle of an answer."""

    def until_each(self, moment_at: Callable[[str], float | None], readers: list[str], since: float, limit: float,
                   what: str) -> float:
        """Waits until `moment_at` gives a moment for each reader, and returns the seconds from `since` to the latest.

        The limit counts from `since`, so a cluster gains no time while the script waits for another one."""
        with contextlib.suppress(TimeoutError):
            until(lambda: all(map(moment_at, readers)), since + limit - time.monotonic(), what)
        took = {name: (moment_at(name) or math.inf) - since for name in readers}
        if late := [name for name in readers if took[name] > limit]:
            raise TimeoutError(f"{len(late)} of {len(readers)} members did not {what} within {limit:g} s: "
                               + ", ".join(late[:5] + ["..."] * (len(late) > 5)))
        return max(took.values())

    def until_all_say(self, kind: str, about: str, since: float, limit: float) -> float:
        """Seconds from `since` until the last of the others has said so."""
        others = [n for n in self.names if n != about]
        return self.until_each(lambda name: self.seen(name, kind, about, since), others, since, limit,
                               f"report {about} as {kind}")

    def until_first_says(self, kind: str, about: str, since: float, limit: float) -> float:
        """Seconds from `since` until the first of the others has said so. It waits for all of them."""
        self.until_all_say(kind, about, since, limit)
        return min(self.seen(name, kind, about, since) for name in self.names if name != about) - since

    def arrivals(self, sent: dict[str, float]) -> tuple[list[float], int]:
        """Of each event at each member: the seconds that it took; and how many did not arrive."""
        took = {}
        for name in self.names:
            for at, line in list(self.lines.said[name]):
                begin = line.find(b"compare-")
                topic = line[begin:begin + 12].decode() if begin >= 0 else ""
                if topic in sent and self.needle("event", topic) in line:
                    took.setdefault((name, topic), at - sent[topic])
        return sorted(took.values()), len(sent) * len(self.names) - len(took)

    def begin_numbered(self) -> None:
        """From now until `stop`, only the arrivals of numbered events are noted."""
        self.lines.numbers = {name: [] for name in self.names}
        self.lines.numbered = self.NUMBERED

    def send_numbered(self, name: str, topic: str, number: int) -> None:
        """Raises EventRefused."""
        raise NotImplementedError

    def count_numbered(self, name: str) -> int:
        return sum(len(numbers) for _, numbers in list(self.lines.numbers[name]))

    def numbered_arrivals(self, name: str) -> dict[int, float]:
        """When each numbered event first arrived at the member."""
        return {number: at for at, numbers in reversed(self.lines.numbers[name]) for number in numbers}

    def kill(self, name: str) -> None:
        self.agents[name].kill()

    def pause(self, name: str) -> None:
        self.agents[name].send_signal(signal.SIGSTOP)

    def lose(self, name: str) -> None:
        """A lost machine: the process stays stopped and its packets are dropped, so no reset or ICMP is sent."""
        self.pause(name)
        self.network.drop_host(self.namespace, self.host(name), self.group(name))

    def admit(self, name: str) -> None:
        """Creates what a new member needs before its launch."""

    def replace(self, gone: str) -> None:
        """Starts a new member, so that the cluster keeps its size. It becomes the last of `names`."""
        new = f"n{int(self.names[-1][1:]) + 1}"
        self.names.remove(gone)
        self.names.append(new)
        self.network.add_hosts(self.namespace, [self.host(new)])
        self.admit(new)
        self.launch(new)
        self.listen()

    def until_newest_is_known(self, since: float, limit: float) -> float:
        """Seconds from `since` until the newest member and all others have seen each other."""
        *others, new = self.names

        def met_at(name: str) -> float | None:
            moments = self.seen(name, "alive", new, since), self.seen(new, "alive", name)
            return max(moments) if all(moments) else None
        return self.until_each(met_at, others, since, limit, f"meet the new member {new}")

    def stop(self) -> None:
        for process in self.agents.values():  # all of them first: they may keep the machine busy
            process.kill()
        for process in self.agents.values():
            process.wait()
        self.lines.said.clear()
        self.lines.numbered = None

    def close(self):
        self.stop()
        self.lines.close()


class Electing(Cluster):
    """A cluster with a leader. Group 1 of a subclass's pattern LEADER is the id of the leader that a line names."""
    LEADER: re.Pattern[bytes]

    def member_with(self, leader_id: bytes) -> str:
        return leader_id.decode()

    def leader_at(self, reader: str) -> tuple[bytes | None, float | None]:
        """The reader's present leader, and since when it has followed that leader."""
        leader, since = None, None
        for at, line in list(self.lines.said[reader]):
            if (found := self.LEADER.search(line)) and found[1] != leader:
                leader, since = found[1], at
        return leader, since

    def agreed_leader(self) -> bytes | None:
        leaders = {self.leader_at(name)[0] for name in self.names}
        return leaders.pop() if len(leaders) == 1 else None

    def until_elected(self, limit: float) -> None:
        until(self.agreed_leader, limit, "a leader")

    def fail_over(self, limit: float) -> float:
        """Kills the leader. Returns the seconds until all others follow one new leader."""
        self.until_elected(limit)
        old = self.leader_at(self.names[0])[0]
        victim = self.member_with(old)
        self.names.remove(victim)
        killed = time.monotonic()
        self.kill(victim)
        until(lambda: self.agreed_leader() not in (None, old), limit, f"a successor of the leader {victim}")
        return max(self.leader_at(name)[1] for name in self.names) - killed

    def lock_words(self, name: str) -> list[str]:
        """The command after these words runs on one member at a time, under a lease of 5 s."""
        raise NotImplementedError

    def jobs(self) -> dict[str, float]:
        """The members whose job has started, and when."""
        return {name: at for name in self.names for at, line in self.lines.said.get(name + ".job", [])[::-1]
                if line == b"working"}

    def lose_job(self, limit: float) -> float:
        """Starts a job on all members, and loses the machine that runs it. Returns the seconds until it runs elsewhere.

        The order is random, so that etcd's lock goes to the Raft leader, whose loss costs most, only by chance."""
        for name in random.sample(self.names, len(self.names)):
            self.launch_logged(name, [*self.lock_words(name), *JOB], ".job")
            time.sleep(0.5)
        until(self.jobs, limit, "a job")
        time.sleep(random.uniform(0, 2))  # any moment between two renewals
        victim, = self.jobs()
        self.names.remove(victim)
        lost = time.monotonic()
        self.lose(victim)
        until(self.jobs, limit, f"a job after the loss of {victim}")
        return min(self.jobs().values()) - lost


class Etcd(Electing):
    system = "etcd"
    LEADER = re.compile(rb"raft\.node: \w+ (?:elected leader|changed leader from \w+ to) (\w+)")

    def __init__(self, network: Namespaces, count: int, folder: str) -> None:
        super().__init__(network, count)
        self.data = os.path.join(folder, self.namespace)

    def form(self) -> None:
        peers = {name: f"http://{self.host(name)}:2380" for name in self.names}
        for name, peer in peers.items():
            client = f"http://{self.host(name)}:2379"
            self.launch_logged(name, ["etcd", "--name", name, "--data-dir", os.path.join(self.data, name),
                                      "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                                      "--listen-client-urls", client, "--advertise-client-urls", client,
                                      "--initial-cluster", ",".join(map("=".join, peers.items()))])

    def lock_words(self, name: str) -> list[str]:
        return ["etcdctl", "--endpoints", f"{self.host(name)}:2379", "lock", "--ttl", "5", "job", "--"]

    def member_with(self, leader_id: bytes) -> str:
        return next(name for name in self.names
                    if any(b"raft.node: " + leader_id + b" " in line for _, line in list(self.lines.said[name])))

    def close(self) -> None:
        super().close()
        shutil.rmtree(self.data, ignore_errors=True)


class Serf(Cluster):
    system = "serf"
    KINDS = {"alive": "EventMemberJoin: {} ", "failed": "EventMemberFailed: {} ", "left": "EventMemberLeave: {} ",
             "event": "user-event: {}"}
    NUMBERED = re.compile(rb"user-event: compare-(\d+)")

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
        self.launch_logged(name, words)
        if name == self.names[0]:
            until(lambda: self.seen(name, "alive", name), 60, "the first agent to start")

    def connect(self, name: str) -> SerfRpc:
        def connected() -> bool:
            with contextlib.suppress(ConnectionError), self.network.inside(self.namespace):
                self.rpc[name] = SerfRpc((self.host(name), 7373))
            return name in self.rpc
        if name not in self.rpc:
            until(connected, 20, f"the RPC port of {name}")
        return self.rpc[name]

    def prepare(self):
        for name in self.names:
            self.connect(name)

    def disconnect(self) -> None:
        while self.rpc:
            self.rpc.popitem()[1].close()

    def send(self, name, topic):
        self.connect(name).call("event", {"Name": topic, "Payload": "x", "Coalesce": False})

    def send_numbered(self, name: str, topic: str, number: int) -> None:
        """Serf logs only an event's name, so the number is there. It treats all names alike."""
        event = {"Name": f"compare-{number}", "Payload": "x" * PAYLOAD_BYTES, "Coalesce": False}
        self.connect(name).call("event", event)

    def query(self, name):
        """Seconds until the last member has answered, and until the query has ended; and how many answered."""
        begun = last = time.monotonic()
        self.connect(name).call("query", {"FilterNodes": [], "FilterTags": {}, "RequestAck": True, "RelayFactor": 0,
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
            answer = self.connect(self.names[0]).call(command, {"Key": key}, answers=True)
            if answer["NumErr"] or answer["NumResp"] != len(self.names):
                raise TimeoutError(f"Serf's {command}: {answer}")
            took.append(time.monotonic() - begun)
        self.key = new
        return took[0], took[2]

    def leave(self, name):
        self.connect(name).send("leave")  # the answer takes seconds


class Quorumor(Cluster):
    system = "quorumor"
    ROLES: list[str] = []  # of every member
    EVENTS = "/v1/events?since=0"
    NUMBERED = re.compile(rb'"payload":"compare-(\d+)')
    SENDERS = 8  # each send waits for a disk flush, and concurrent ones share it

    def __init__(self, network, count, program):
        super().__init__(network, count)
        self.place = Place(program, prefix="quorumor-compare-")
        self.place.bind_words = lambda name: ["--bind", self.place.address(name)]
        self.place.address = lambda name: f"{self.host(name)}:7947"
        self.agents = self.place.agents
        self.follower: threading.Thread | None = None
        self.followed: set[str] = set()
        self.senders: dict[tuple[int, str], AdminConnection] = {}  # by thread and member
        self.place.authority()
        with open(self.place.path("agent.toml"), "w", encoding="utf-8") as file:
            file.write("[bootstrap]\nepoch_interval_min = '1s'\n")  # it is rotated soon after its start
        for name in self.names:
            self.admit(name)

    def admit(self, name: str) -> None:
        self.place.node(name, roles=self.ROLES + (["keymaster"] if name == self.names[0] else []))
        shutil.copytree(self.place.path(name), self.place.path(name + ".new"))

    def seed_words(self) -> list[str]:
        return ["--config", self.place.path("agent.toml")]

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
                         more=self.seed_words() if first else [], preexec=self.enter(name))
        if first:
            until(lambda: self.place.ask(name, "status"), 60, "the first agent to start")

    def listen(self) -> None:
        """An event gets the time of its arrival here, so each agent is followed as soon as its socket exists."""
        self._end_follower()
        for name in self.names:
            self.lines.said.setdefault(name, [])
        self.follower = threading.Thread(target=self._follow_all, daemon=True)
        self.follower.start()

    def _end_follower(self) -> None:
        follower, self.follower = self.follower, None
        if follower:
            follower.join()

    def stop(self) -> None:
        self._end_follower()
        self.followed.clear()
        super().stop()

    def _follow_all(self):
        waiting = [name for name in self.names if name not in self.followed]
        while waiting and self.follower:
            for name in list(waiting):
                if self._follow(name):
                    waiting.remove(name)
                    self.followed.add(name)
            time.sleep(0.005)

    def _follow(self, name):
        stream = socket.socket(socket.AF_UNIX)
        try:
            stream.connect(os.path.join(self.place.path(name), "agent.sock"))
        except OSError:
            stream.close()
            return False
        stream.sendall(f"GET {self.EVENTS} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
        self.lines.follow(name, stream)
        return True

    def connect(self, name):
        return AdminConnection(os.path.join(self.place.path(name), "agent.sock"), 120)

    @staticmethod
    def post_event(connection: AdminConnection, topic: str, payload: str) -> None:
        connection.request("POST", "/v1/event", json.dumps({"name": topic, "payload": payload}).encode())
        answer = connection.getresponse()
        text = answer.read()
        if answer.status >= 300:
            raise (EventRefused if b"try again" in text else OSError)(f"quorumor's event: {text.decode()}")

    def send(self, name, topic):
        with contextlib.closing(self.connect(name)) as connection:
            self.post_event(connection, topic, "x")

    def send_numbered(self, name: str, topic: str, number: int) -> None:
        key = threading.get_ident(), name
        if key not in self.senders:
            self.senders[key] = self.connect(name)
        self.post_event(self.senders[key], topic, f"compare-{number}".ljust(PAYLOAD_BYTES, "x"))

    def disconnect(self) -> None:
        while self.senders:
            self.senders.popitem()[1].close()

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
            answers = (self.place.ask(name, "keys") for _ in range(20))  # an overloaded agent can time out
            keys = next(filter(None, answers), None)
            if keys is None:
                raise OSError(f"{name} does not answer")
            if int(keys["retired_floor"]) < int(done["retired_through"]):
                raise OSError(f"{name} reported a retirement, but still uses epoch {done['retired_through']}")
        return done["seconds"], max(self.seen(name, "epoch_retired", first, begun) for name in self.names) - begun

    def leave(self, name):
        self.connect(name).request("POST", "/v1/leave", "")

    def close(self):
        super().close()
        self.place.close()


class QuorumorViews(Quorumor, Electing):
    LEADER = re.compile(rb'"event":"view".*"leader":"(\w+)"')

    def seed_words(self) -> list[str]:
        return ["--views"]

    def until_elected(self, limit: float) -> None:
        def is_complete(name: str) -> bool:
            return (self.place.ask(name, "view") or {}).get("in_touch") and any(
                f'"size":{len(self.names)},'.encode() in line for _, line in list(self.lines.said[name]))
        until(lambda: all(map(is_complete, self.names)), limit, "a view of all members")
        super().until_elected(limit)


class QuorumorVoters(QuorumorViews):
    ROLES = ["voter"]

    def seed_words(self) -> list[str]:
        return ["--views", "--voters"]

    def lock_words(self, name: str) -> list[str]:
        return [self.place.program, "lead", "--dir", self.place.path(name), "--"]
