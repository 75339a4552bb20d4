"""What data.py and data_figures.py share: a cluster on any network, with a reader of each agent's events."""
import http.client
import json
import os
import subprocess
import threading
import time

from agents import TOLERATE_STALLS, AdminConnection, Followed, Place, wait
from networks import Loopback

PATIENCE = 60


class DataCluster(Place):
    def __init__(self, program, network=None, preset="local", config=""):
        super().__init__(program, prefix="quorumor-data-")
        self.network = network or Loopback()
        self.names, self.readers = [], {}
        self.more = ["--preset", preset, "--config", self.path("agent.toml")]
        with open(self.path("agent.toml"), "w", encoding="utf-8") as out:
            out.write(TOLERATE_STALLS + config if preset == "local" else config)
        self.authority()

    def address(self, name):
        return self.network.address(name)

    def bind_words(self, name):
        return self.network.bind_words(name)

    def socket_path(self, name):
        return os.path.join(self.path(name), "agent.sock")

    def launch(self, name, more=()):
        """Starts an agent, for the first time or again."""
        is_first = not self.names
        if name not in self.names:
            self.node(name, roles=["keymaster"] if is_first else ["ops"])
            self.names.append(name)
        self.address(name)
        seeds = [other for other in self.names if other != name][:1]
        self.start(name, join=seeds, bootstrap=is_first, more=[*self.more, *more], preexec=self.network.enter(name))
        wait(lambda: self.answers(name), PATIENCE)

    def answers(self, name):
        assert self.agents[name].poll() is None, f"{name} has ended:\n{self.log(name)}"
        return self.ask(name, "status")

    def form(self, count):
        for number in range(1, count + 1):
            self.launch(f"n{number}")
        for name in self.names:
            wait(lambda n=name: sum(m["state"] == "alive" for m in self.states(n).values()) == count, PATIENCE)
            self.follow(name)
        return self

    def follow(self, name):
        self.readers[name] = Followed(self.socket_path(name))

    def kill(self, name):
        self.agents[name].kill()
        self.agents[name].wait()

    def at(self, name, *words, given=b""):
        """Runs a command at an agent. Its output is bytes."""
        return subprocess.run([self.program, *words], input=given, capture_output=True, timeout=2 * PATIENCE,
                              env=dict(os.environ, QUORUMOR_DIR=self.path(name)), check=False)

    def ok(self, name, *words, given=b""):
        done = self.at(name, *words, given=given)
        assert done.returncode == 0, f"{words}: exit {done.returncode}: {done.stderr}"
        return done.stdout

    def request(self, name, method, target, body=None):
        connection = AdminConnection(self.socket_path(name), timeout=PATIENCE)
        try:
            connection.request(method, target, body)
            answer = connection.getresponse()
            return answer.status, answer.read()
        finally:
            connection.close()

    def counter(self, name, counter):
        return int(self.ask(name, "status")["counters"][counter])

    def told(self, name, topic, key="user_event"):
        """The events (or with key="message" the messages) of this name that an agent has reported: (moment, event)."""
        return [(moment, e[key]) for moment, e in self.readers[name].events if e.get(key) and e[key]["name"] == topic]

    def suspicions(self, since):
        """Reports of a suspicion or a failure at any agent."""
        return sum(moment >= since and e.get("event") in ("suspect", "refuted", "failed", "dead")
                   for reader in self.readers.values() for moment, e in reader.events)

    def enable(self, feature):
        order = self.path(feature + ".order")
        self.run("authority", "enable", feature, "--authority", self.path("authority"), "--out", order)
        self.ok("n1", "apply", order)
        for name in self.names:
            wait(lambda n=name: feature in self.ask(n, "status")["protocol"]["features"], PATIENCE)

    def send_steadily(self, per_second, seconds):
        """Each agent sends events called `tick`. Returns the payloads that were accepted, and the refusals."""
        sent, refused = [], []

        def send(name):
            connection, begun = AdminConnection(self.socket_path(name), timeout=PATIENCE), time.monotonic()
            try:
                for number in range(int(per_second * seconds)):
                    time.sleep(max(0, begun + number / per_second - time.monotonic()))
                    payload = f"{name}-{number}"
                    connection.request("POST", "/v1/event", json.dumps({"name": "tick", "payload": payload}).encode())
                    answer = connection.getresponse()
                    body = answer.read()
                    sent.append(payload) if answer.status == 202 else refused.append(body)
            except (OSError, http.client.HTTPException) as error:
                refused.append(repr(error))
            finally:
                connection.close()

        threads = [threading.Thread(target=send, args=(name,)) for name in self.names]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        return sent, refused
