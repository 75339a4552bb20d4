#!/usr/bin/env python3
"""The guide's longer handlers, through a lying member, an absence, a late joiner and a replacement.

    data_recipes.py PATH_TO_QUORUMOR
"""
import os
import pathlib
import signal
import sys
import time
import unittest

from agents import TOLERATE_STALLS, end_well_on_signals, wait
from documents import saved
from view_cluster import ViewCluster

PROGRAM = os.path.abspath(sys.argv.pop(1))
FIRST = ["n1", "n2", "n3", "n4"]


class RecipeCluster(ViewCluster):
    """Four members with the handler of a recipe. The folder NAME.srv stands for /srv."""

    def __init__(self, handler):
        super().__init__(PROGRAM)
        self.handler = handler.replace("k1 k2 k3", "n4 n1 n3").replace("quorumor call", f"{PROGRAM} call")
        for name in FIRST:
            self.admit(name, *([] if name == "n2" else ["--role", "keymaster", "--role", "ops"]))
            self.begin(name, *(["--bootstrap"] if name == "n1" else ["--join", self.address("n1")]))
        wait(lambda: self.all_alive(FIRST), 30)

    def begin(self, name, *more):
        srv = pathlib.Path(self.path(f"{name}.srv"))
        for folder in ("app", "shared", "config"):
            (srv / folder).mkdir(parents=True, exist_ok=True)
        (srv / "app/deploy").write_text(f'#!/bin/sh\necho "$1" >> {srv}/versions\n')
        (srv / "app/deploy").chmod(0o755)
        (srv / "agent.toml").write_text(TOLERATE_STALLS + self.handler.replace("/srv", str(srv)))
        self.launch(name, more=["--config", str(srv / "agent.toml"), *more])

    def join(self, name):
        self.admit(name)
        self.begin(name, "--join", self.address("n3"))

    def stop(self, name):
        self.agents[name].terminate()
        self.agents[name].wait(60)

    def replace(self, old, new):
        """The directory `new` takes the name `old`."""
        self.kill(old)
        self.at(new, "node", "init")
        self.at(new, "authority", "admit", "--authority", self.path("authority"), "--name", old, "--replace",
                self.path("old.revoked"))
        self.at("n3", "apply", self.path("old.revoked"))
        self.begin(new, "--join", self.address("n3"))

    def file(self, name, path):
        file = pathlib.Path(self.path(f"{name}.srv"), path)
        return file.read_bytes() if file.exists() else None

    def runs(self, name):
        return int(self.ask(name, "status")["handlers"]["runs"])

    def after_a_run(self, name, action):
        """Returns when the action has made the member's handler run."""
        before = self.runs(name)
        action()
        wait(lambda: self.runs(name) > before, 30)


class Recipes(unittest.TestCase):
    def cluster(self, page, file):
        cluster = RecipeCluster(saved(page, file))
        self.addCleanup(cluster.close)
        return cluster

    def test_deploy(self):
        cluster = self.cluster("access", "deploy.toml")

        def sign(payload, signers):
            for name in signers:
                cluster.at(name, "event", "deploy", payload, "--ttl", "1h")

        def expect(versions, names):
            wait(lambda: all(cluster.file(name, "versions") == versions for name in names), 30, repr(versions))

        def expect_results(*lines):
            def answers():
                return cluster.call("query", "deployed", "--dir", cluster.path("n1")).stdout.splitlines()
            wait(lambda: set(lines) <= set(answers()), 30, repr(lines))

        expect_results("n2: nothing")
        sign("99 forged", ["n4", "n4", "n2"])
        sign("7 v1", ["n1", "n3"])
        expect(b"v1\n", FIRST)
        cluster.after_a_run("n2", lambda: sign("6 older", ["n1", "n3"]))
        cluster.stop("n2")
        sign("8 v2", ["n1", "n3", "n4"])
        expect(b"v1\nv2\n", ["n1", "n3", "n4"])
        cluster.begin("n2")
        expect(b"v1\nv2\n", ["n2"])
        cluster.join("late")
        cluster.replace("n2", "new")
        for name in ("late", "new"):
            wait(lambda: (cluster.file(name, "versions") or b"").endswith(b"v2\n"), 30, f"v2 at {name}")
            self.assertNotIn(b"forged", cluster.file(name, "versions"))
        pathlib.Path(cluster.path("n4.srv/app/deploy")).write_text("#!/bin/sh\nexit 1\n")
        sign("9 v3", ["n1", "n3"])
        expect_results("n3: 9 v3 ok", "n4: 9 v3 failed")

    def test_fleet_config(self):
        cluster = self.cluster("events", "config.toml")
        servers, ttl = ["n1", "n3", "n4"], 10

        def publish(serial, signers=("n1", "n3")):
            """Returns the file, and the time at which no member takes its events any more."""
            content = f"# serial {serial}\n{'x' * 2000}\n".encode()
            pathlib.Path(cluster.path("app.conf")).write_bytes(content)
            for name in signers:
                cluster.at(name, "event", "config", "--file", cluster.path("app.conf"), "--ttl", f"{ttl}s")
            return content, time.time() + ttl + 6

        def expect(content, names):
            wait(lambda: all(cluster.file(name, "config/app.conf") == content for name in names), 90, f"it at {names}")

        def outlive(serial):
            content, ends = publish(serial)
            expect(content, servers)
            wait(lambda: time.time() > ends, 2 * ttl + 10)
            pathlib.Path(cluster.path("n4.srv/config/app.conf")).write_text("# serial 99\nforged\n")
            return content

        publish(99, ["n4"])
        expect(publish(7)[0], FIRST)
        cluster.agents["n2"].send_signal(signal.SIGSTOP)  # no restart, so only `missed` can make it catch up
        try:
            content = outlive(8)
        finally:
            cluster.agents["n2"].send_signal(signal.SIGCONT)
        expect(content, ["n2"])
        self.assertRegex(cluster.log("n2"), "missed events of n[13]")
        cluster.join("late")
        expect(content, ["late"])

    def test_shared_file(self):
        cluster = self.cluster("events", "shared-file.toml")

        def publish(name, content, key="file/app.conf"):
            pathlib.Path(cluster.path("app.conf")).write_bytes(content)
            cluster.at(name, "state", "set", key, "--file", cluster.path("app.conf"))

        def expect(content, names):
            wait(lambda: all(cluster.file(name, "shared/app.conf") == content for name in names), 30, f"it at {names}")

        large = bytes(range(256)) * 250
        publish("n1", large)
        expect(large, FIRST)
        publish("n4", b"forged")
        wait(lambda: "refuses state:file/app.conf of n4" in cluster.log("n3"), 30)
        cluster.after_a_run("n3", lambda: publish("n1", b"another file", "file/app.conf.old"))
        self.assertEqual(cluster.file("n3", "shared/app.conf"), large)
        cluster.stop("n2")
        publish("n1", b"second")
        cluster.begin("n2")
        cluster.stop("n1")
        cluster.begin("n1")
        cluster.join("late")
        expect(b"second", [*FIRST, "late"])
        cluster.after_a_run("n3", lambda: cluster.replace("n1", "new"))  # deletes the old member's keys
        self.assertEqual(cluster.file("n3", "shared/app.conf"), b"second")
        cluster.at("new", "wait", "--members", "2")
        publish("new", b"third")
        expect(b"third", ["new", "n2", "n3", "n4", "late"])


if __name__ == "__main__":
    end_well_on_signals()
    unittest.main()
