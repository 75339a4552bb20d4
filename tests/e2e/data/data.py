#!/usr/bin/env python3
"""Large payloads, messages, large answers and member state, with real agents.

    data.py PATH_TO_QUORUMOR [CLASS]
"""
import asyncio
import base64
import concurrent.futures
import json
import os
import pty
import random
import shutil
import signal
import socket
import subprocess
import sys
import unittest

from agents import die_with_parent, end_well_on_signals, wait
from data_cluster import PATIENCE, DataCluster
from networks import Proxy

PROGRAM = ""
MIB = 1 << 20
HANDLERS = """
[[handler]]
on = ["user:model", "message:note"]
shell = 'cat > "$QUORUMOR_DIR.part" && mv "$QUORUMOR_DIR.part" "$QUORUMOR_DIR.$SERF_EVENT"'

[[handler]]
on = "query:dump"
shell = 'cat "$(cat)"'

[events]
refused = ["spam"]
"""


def noise(size):
    return random.randbytes(size)


class Case(unittest.TestCase):
    """The tests of a class share one cluster."""
    AGENTS = 3

    @classmethod
    def setUpClass(cls):
        cls.c = DataCluster(PROGRAM, config=HANDLERS)
        cls.addClassCleanup(cls.c.close)
        cls.c.form(cls.AGENTS)

    def file(self, content):
        path = self.c.path(self.id())
        with open(path, "wb") as out:
            out.write(content)
        return path

    def handled(self, name, kind):
        """Waits for the standard input of a handler."""
        path = f"{self.c.path(name)}.{kind}"
        wait(lambda: os.path.exists(path), PATIENCE)
        with open(path, "rb") as given:
            os.remove(path)
            return given.read()

    def fails(self, code, needle, *words, at="n1", given=b""):
        done = self.c.at(at, *words, given=given)
        lines = done.stderr.decode().splitlines()
        self.assertEqual((done.returncode, len(lines), done.stdout), (code, 1, b""), f"{words}: {lines}")
        self.assertIn(needle, lines[0])

    def gauge(self, name, gauge):
        lines = self.c.ok(name, "metrics").decode().splitlines()
        return next(int(line.split()[1]) for line in lines if line.startswith(f"quorumor_{gauge} "))


class Payloads(Case):
    AGENTS = 4

    def test_a_file_reaches_each_handler_and_no_log(self):
        c, content = self.c, noise(MIB + 1)
        done = c.at("n1", "event", "model", "--file", self.file(content), "--progress", "--json")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(done.stderr.splitlines()[-1], b"Uploaded 1.0 MB of 1.0 MB (100%)")
        root = json.loads(done.stdout)["root"]
        for name in c.names:
            self.assertTrue(self.handled(name, "user") == content, name)
        wait(lambda: c.told("n3", "model"), PATIENCE)
        [(_, told)] = c.told("n3", "model")
        self.assertEqual((told["size"], told["root"], told["payload"]), (MIB + 1, root, ""))
        self.assertIn(f"({MIB + 1} bytes, root {root})", c.log("n3"))
        self.assertTrue(c.ok("n3", "payloads", "--get", root) == content)
        [held] = [p for p in json.loads(c.ok("n3", "payloads", "--json")) if p["root"] == root]
        self.assertEqual((held["member"], held["own"], held["held"]), ("n1", False, MIB + 1))
        self.assertRegex(c.ok("n1", "payloads").decode(), root + r" +n1\* +1.0 MB +100% +100%")
        self.assertGreater(self.gauge("n3", "payload_bytes"), MIB)

    def test_each_way_to_give_a_payload_over_512_bytes(self):
        c = self.c
        c.ok("n2", "event", "argument", "a" * 513)
        c.ok("n2", "event", "piped", "--file", "-", given=b"p" * 70_000)
        status, _ = c.request("n2", "POST", "/v1/event", json.dumps({"name": "json", "payload": "j" * 600}))
        self.assertEqual(status, 202)
        for topic, content in (("argument", b"a" * 513), ("piped", b"p" * 70_000), ("json", b"j" * 600)):
            wait(lambda t=topic: c.told("n4", t), PATIENCE)
            self.assertEqual(c.ok("n4", "payloads", "--get", c.told("n4", topic)[0][1]["root"]), content)

    def test_a_payload_that_members_hold_already_can_be_sent_again(self):
        path = self.file(noise(50_000))
        for name in ("n1", "n1", "n2"):
            self.c.ok(name, "event", "again", "--file", path, "--timeout", "10s")
            wait(lambda: all(self.c.told(n, "again") for n in self.c.names), PATIENCE)
        wait(lambda: len(self.c.told("n3", "again")) == 3, PATIENCE)

    def test_a_quorum_event_reaches_a_member_that_has_not_signed(self):
        c, content = self.c, noise(200_000)
        for name in ("n1", "n2", "n3"):
            c.ok(name, "event", "rollout", "--quorum", "--file", self.file(content))
        wait(lambda: c.told("n4", "rollout"), PATIENCE)
        [(_, told)] = c.told("n4", "rollout")
        self.assertEqual(told["mode"], "quorum")
        self.assertGreater(len(told["signers"]), 1)
        self.assertTrue(c.ok("n4", "payloads", "--get", told["root"]) == content)

    def test_a_message_reaches_only_its_member(self):
        c = self.c
        for content in (b"", b"a\0b", noise(300_000)):
            self.assertEqual(c.ok("n1", "send", "n2", "note", "--file", self.file(content)), b"Delivered to n2.\n")
            self.assertTrue(self.handled("n2", "message") == content)
        wait(lambda: len(c.told("n2", "note", "message")) == 3, PATIENCE)
        told = c.told("n2", "note", "message")[-1][1]
        self.assertEqual(told["mode"], "message")
        self.assertTrue(c.ok("n2", "payloads", "--get", told["root"]) == content)
        self.assertEqual(c.told("n1", "note", "message") + c.told("n3", "note", "message"), [])
        self.assertEqual(c.told("n2", "note"), [])
        self.fails(1, "does not hold", "payloads", "--get", told["root"], at="n3")
        self.fails(1, "n2 refuses", "send", "n2", "spam")

    def test_a_debug_bundle_has_no_payload_of_a_message(self):
        c = self.c
        c.ok("n1", "send", "n2", "password", "swordfish")
        wait(lambda: c.told("n2", "password", "message"), PATIENCE)
        c.ok("n2", "debug", "bundle", "--out", c.path("bundle"))
        with open(c.path("bundle/events.ndjson"), encoding="utf-8") as events:
            text = events.read()
        self.assertIn("password", text)
        self.assertNotIn("swordfish", text)

    def test_answers_arrive_whole_if_the_client_asks_for_that(self):
        c, content = self.c, noise(100_000)
        lines = [json.loads(line) for line in c.ok("n1", "query", "dump", self.file(content), "--json").splitlines()]
        answers = [base64.b64decode(a["payload"]) for a in lines if a.get("status") == "answered"]
        self.assertTrue(answers == [content] * 4, [len(a) for a in answers])
        path = self.file(b"x" * 5000 + b"\nend\n")
        self.assertEqual(c.ok("n1", "query", "dump", path, "--node", "n2"),
                         b"n2: " + b"x" * 5000 + b"\n  end\n1 of 1 answered\n")
        self.assertIn(b"n2: " + b"x" * 900 + b"\n  [truncated", c.ok("n1", "query", "dump", path, "--short-answers"))
        _, body = c.request("n1", "POST", "/v1/query", json.dumps({"name": "dump", "payload": path, "nodes": ["n2"]}))
        [cut] = [a for a in map(json.loads, body.splitlines()) if a.get("status") == "answered"]
        self.assertEqual((cut["payload"], cut["truncated"]), ("x" * 900, True))

    def test_bad_input_gets_one_line(self):
        c, huge = self.c, self.file(b"")
        os.truncate(huge, 1 << 40)  # sparse; reading it would take minutes
        for command in (["event", "e"], ["send", "n2", "m"], ["state", "set", "k"]):
            self.fails(2, f"has {1 << 40} bytes; the limit is 16 MiB", *command, "--file", huge)
            self.fails(1, "is a directory", *command, "--file", c.root)
            self.fails(1, "No such file", *command, "--file", c.path("missing"))
            self.fails(2, "not both", *command, "", "--file", huge)
        self.fails(2, "standard input has at least", "event", "e", "-", given=bytes(16 * MIB + 1))
        self.fails(1, "n9", "send", "n9", "m")
        self.fails(2, "not a member's name", "send", "n!", "m")
        self.fails(2, "not an event name", "send", "n2", "a b")
        self.fails(2, "--timeout", "send", "n2", "m", "--timeout", "0s")
        self.fails(2, "64 hexadecimal", "payloads", "--get", "ab")
        self.fails(2, "VALUE or --file", "state", "set", "k")
        self.fails(2, "without spaces", "state", "set", "a b", "v")
        self.fails(2, "empty", "state", "delete", "")
        self.fails(2, "state_max", "state", "set", "k", "-", given=bytes(70_000))
        self.fails(1, "n9", "state", "list", "--member", "n9")


class Failures(unittest.TestCase):
    fails = Case.fails

    def cluster(self, **options):
        self.c = DataCluster(PROGRAM, **options)
        self.addCleanup(self.c.close)
        return self.c

    def test_a_node_alone_accepts_the_largest_payload_at_once(self):
        c = self.cluster().form(1)
        self.assertFalse(json.loads(c.ok("n1", "event", "e", "-", "--json", given=bytes(16 * MIB)))["uploaded"])

    def test_a_member_that_has_just_crashed(self):
        c = self.cluster(preset="wan", config="early_failure = false\n").form(2)  # n1 is slow to notice
        c.kill("n2")
        self.fails(1, "has stood at 0% for 300ms", "event", "e", "x" * 600, "--timeout", "300ms")
        self.fails(1, "quorumor: n2 has not acknowledged", "send", "n2", "m", "--timeout", "300ms")

    def test_many_senders_wait_for_a_stopped_member(self):
        c = self.cluster(preset="wan").form(2)
        c.agents["n2"].send_signal(signal.SIGSTOP)
        try:
            with concurrent.futures.ThreadPoolExecutor(13) as pool:
                sends = [pool.submit(c.at, "n1", "send", "n2", "m", "--timeout", "30s") for _ in range(13)]
                refused = next(concurrent.futures.as_completed(sends)).result()
                c.ok("n1", "status")
                c.agents["n2"].send_signal(signal.SIGCONT)
        finally:
            c.agents["n2"].send_signal(signal.SIGCONT)
        self.assertIn(b"not sent, because 12 others wait", refused.stderr)
        self.assertEqual(sorted(send.result().returncode for send in sends), [0] * 12 + [1])

    def test_members_by_name(self):
        c = self.cluster().form(2)
        own = c.ask("n1", "status")["id"]
        for match, names in (("2", ["n2"]), ("x,n", ["n1", "n2"]), (own, ["n1"]), ("x", [])):
            self.assertEqual([m["name"] for m in c.ask("n1", "members?usable=true&match=" + match)], names)
        self.assertEqual([m["name"] for m in json.loads(c.ok("n1", "members", "--json", "--name", "x|.2"))], ["n2"])

    def test_followers_do_not_stop_a_leave(self):
        c = self.cluster().form(1)
        status = b""
        while b"503" not in status:
            follower = socket.socket(socket.AF_UNIX)
            self.addCleanup(follower.close)
            follower.connect(os.path.join(c.path("n1"), "agent.sock"))
            follower.sendall(b"GET /v1/events HTTP/1.1\r\n\r\n")
            status = follower.recv(12)
        self.fails(1, "32 commands already follow", "events")
        c.ok("n1", "status")
        c.ok("n1", "leave")

    def test_a_transfer_resumes_after_each_broken_connection(self):
        network = BreakingProxy()
        self.addCleanup(network.close)
        c, content = self.cluster(network=network).form(2), noise(3 * BreakingProxy.BYTES)
        root = json.loads(c.ok("n1", "event", "e", "-", "--json", given=content))["root"]
        wait(lambda: c.told("n2", "e"), PATIENCE)
        self.assertTrue(c.ok("n2", "payloads", "--get", root) == content)
        self.assertGreaterEqual(network.breaks, 2)
        self.assertLess(c.counter("n2", "chunks_received") * 16384, 1.2 * len(content))


class BreakingProxy(Proxy):
    """No TCP connection carries more than BYTES in one direction."""
    BYTES = 400_000
    breaks = 0

    async def _pass_stream(self, name, reader, writer):
        try:
            there_reader, there_writer = await asyncio.open_connection("127.0.0.1", self.inner[name])
        except OSError:
            return writer.close()

        async def copy(source, sink):
            left = self.BYTES
            try:
                while left and (data := await source.read(min(left, 65536))):
                    left -= len(data)
                    sink.write(data)
                    await sink.drain()
            except OSError:
                pass
            self.breaks += left == 0
            writer.close()
            there_writer.close()

        return await asyncio.gather(copy(reader, there_writer), copy(there_reader, writer))


class State(Case):
    def value(self, reader, member, key):
        done = self.c.at(reader, "state", "get", member, key)
        return done.stdout if done.returncode == 0 else None

    def keys(self, reader, *words):
        return [(e["member"], e["key"]) for e in json.loads(self.c.ok(reader, "state", "list", *words, "--json"))]

    def test_values_come_back_exactly(self):
        c = self.c
        values = {"exact/empty": b"", "exact/ä&=%+": b"{}", "exact/list": b"[a,b]", "exact/binary": noise(30_000)}
        for key, value in values.items():
            c.ok("n1", "state", "set", key, *(["--file", self.file(value)] if len(value) > 9 else [value]))
        for key, value in values.items():
            wait(lambda k=key, v=value: self.value("n2", "n1", k) == v, PATIENCE)
        self.assertEqual(self.keys("n2", "exact/"), [("n1", key) for key in sorted(values)])
        self.assertEqual(self.keys("n2", "exact/", "--member", "n2"), [])
        self.assertEqual(json.loads(c.ok("n2", "state", "get", "n1", "exact/list", "--json"))["value"], "[a,b]")
        wait(lambda: self.gauge("n2", "state_keys") >= len(values), PATIENCE)
        c.ok("n1", "state", "delete", "exact/list")
        wait(lambda: self.value("n2", "n1", "exact/list") is None, PATIENCE)
        self.fails(1, "n1 has no key 'exact/list'", "state", "get", "n1", "exact/list", at="n2")

    def test_a_terminal_gets_no_control_characters(self):
        self.c.ok("n1", "state", "set", "escape", "a\x1b[2Jb")
        self.assertNotIn(b"\x1b", self.c.ok("n1", "state", "list", "escape"))
        master, terminal = pty.openpty()
        with open(master, "rb", buffering=0) as screen, open(terminal, "wb") as out:
            subprocess.run([PROGRAM, "state", "get", "n1", "escape", "--dir", self.c.path("n1")],
                           stdout=out, check=True)
            self.assertEqual(screen.readline(), b"a?[2Jb\r\n")

    def test_a_watch_has_the_current_keys_and_then_each_change(self):
        c = self.c
        c.ok("n1", "state", "set", "w/old", "secret")
        wait(lambda: self.value("n2", "n1", "w/old"), PATIENCE)
        with subprocess.Popen([PROGRAM, "state", "watch", "w/", "--member", "n1", "--dir", c.path("n2")],
                              stdout=subprocess.PIPE, preexec_fn=die_with_parent) as watch:
            try:
                self.assertEqual(watch.stdout.readline(), b"n1  w/old = secret\n")
                c.ok("n2", "state", "set", "w/other-member", "1")
                c.ok("n1", "state", "set", "other-prefix", "1")
                change = json.dumps({"set": {"w/new": "2"}, "delete": ["w/old"]})
                self.assertEqual(c.request("n1", "POST", "/v1/state/change", change)[0], 200)
                self.assertEqual([watch.stdout.readline() for _ in range(2)],
                                 [b"n1  w/new = 2\n", b"n1  w/old deleted\n"])
            finally:
                watch.kill()
        history = c.request("n2", "GET", "/v1/history")[1]
        self.assertIn(b"w/old", history)
        self.assertNotIn(b"secret", history)

    def test_a_change_that_the_disk_refuses_has_not_happened(self):
        c, path = self.c, os.path.join(self.c.path("n3"), "state")
        c.ok("n3", "state", "set", "disk", "before")
        os.remove(path)
        os.makedirs(os.path.join(path, "in the way"))
        self.fails(1, "the state was not changed", "state", "set", "disk", "lost", at="n3")
        self.assertEqual(self.value("n3", "n3", "disk"), b"before")
        os.removedirs(os.path.join(path, "in the way"))
        c.ok("n3", "state", "set", "disk", "after")
        wait(lambda: self.value("n1", "n3", "disk") == b"after", PATIENCE)
        self.assertIn("after", c.run("decode", path))

    def test_state_survives_a_crash_reaches_a_late_joiner_and_goes_with_its_member(self):
        c = self.c
        c.launch("owner")
        c.ok("n1", "wait", "--members", "4")
        c.ok("owner", "wait")
        c.ok("owner", "state", "set", "life", "kept")
        c.kill("owner")
        c.launch("owner")
        self.assertEqual(self.value("owner", "owner", "life"), b"kept")
        c.launch("late")
        for reader in ("n1", "late"):
            wait(lambda r=reader: self.value(r, "owner", "life") == b"kept", PATIENCE)
        c.ok("owner", "leave")
        wait(lambda: c.states("n1")["owner"]["state"] == "left", PATIENCE)
        self.assertEqual(self.keys("n1", "life"), [("owner", "life")])
        c.ok("n1", "forget", "owner")
        self.assertEqual(self.keys("n1", "life"), [])


class LostDisk(Case):
    AGENTS = 2

    def start_web(self):
        """Starts the invited member `web` with an empty directory, always at the same address."""
        c = self.c
        shutil.rmtree(c.path("web"), ignore_errors=True)
        c.start("web", more=[*c.more, "--invitation", c.path("invitation"), "--name", "web"])
        wait(lambda: (c.ask("web", "status") or {}).get("joined"), PATIENCE)
        c.follow("web")

    def state(self, reader):
        listed = json.loads(self.c.ok(reader, "state", "list", "--json"))
        return {(e["member"], e["key"]): e["value"] for e in listed}

    def send_to_all(self, topic, content):
        c = self.c
        c.ok("web", "event", topic, "--file", self.file(content), "--ttl", "10m")
        for name in c.readers:
            wait(lambda: c.told(name, topic), PATIENCE)
            [(_, told)] = c.told(name, topic)
            is_large = len(content) > 512
            got = c.ok(name, "payloads", "--get", told["root"]) if is_large else told["payload"].encode()
            self.assertTrue(got == content, (name, topic))

    def test_a_member_returns_under_its_name_with_new_state_and_events(self):
        c, first = self.c, noise(100_000)
        c.run("authority", "invite", "--authority", c.path("authority"), "--uses", "2", "--introduce", c.address("n1"),
              "--out", c.path("invitation"))
        c.ok("n1", "state", "set", "bystander", "kept")
        self.start_web()
        for key in ("dropped", "changed"):
            c.ok("web", "state", "set", key, "old")
        self.send_to_all("before", first)
        expected = {("n1", "bystander"): "kept", ("web", "dropped"): "old", ("web", "changed"): "old"}
        wait(lambda: all(self.state(name) == expected for name in c.readers), PATIENCE)

        c.kill("web")
        self.start_web()
        c.ok("web", "state", "set", "changed", "new")  # a lower version than the former holder's
        for topic, content in (("large", noise(100_000)), ("same", first), ("small", b"text")):
            self.send_to_all(topic, content)
        expected = {("n1", "bystander"): "kept", ("web", "changed"): "new"}
        wait(lambda: all(self.state(name) == expected for name in c.readers), PATIENCE)
        wait(lambda: c.told("web", "before"), PATIENCE)  # as any member that joins during the TTL
        for name in c.readers:
            for topic in ("before", "large", "same", "small"):
                self.assertEqual(len(c.told(name, topic)), 1, (name, topic))


class SenderCrash(Case):
    AGENTS = 2

    def test_sent_and_waiting_events_survive_while_no_other_member_runs(self):
        c = self.c
        c.kill("n2")
        payloads = [b"first", noise(100_000), *(b"%d" % number for number in range(100))]
        for payload in payloads:
            self.assertEqual(c.request("n1", "POST", "/v1/event/raw?name=kept&ttl_ms=600000", payload)[0], 202)
        c.kill("n1")
        for name in c.names:
            c.launch(name)
        c.follow("n2")
        wait(lambda: len(c.told("n2", "kept")) >= len(payloads), PATIENCE)
        got = [c.ok("n2", "payloads", "--get", event["root"]) if event.get("root") else event["payload"].encode()
               for _, event in c.told("n2", "kept")]
        self.assertTrue(got == payloads)


class DefaultRate(Case):
    AGENTS = 5

    def test_senders_above_their_rate_are_slowed_and_not_refused(self):
        c = self.c
        sent, refused = c.send_steadily(200, 1)
        self.assertEqual((len(sent), refused[:1]), (1000, []))
        for name in c.names:
            wait(lambda n=name: len(c.told(n, "tick")) >= len(sent), PATIENCE)
            self.assertTrue(sorted(e["payload"] for _, e in c.told(name, "tick")) == sorted(sent), name)


class Rate(Case):
    AGENTS = 5

    def test_a_thousand_events_a_second_reach_each_reader_once(self):
        c = self.c
        c.enable("event-rate-1000")
        sent, refused = c.send_steadily(200, 3)
        self.assertEqual((len(sent), refused[:1]), (3000, []))
        for name in c.names:
            wait(lambda n=name: len(c.told(n, "tick")) >= len(sent), PATIENCE)
            self.assertTrue(sorted(e["payload"] for _, e in c.told(name, "tick")) == sorted(sent), name)


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    end_well_on_signals()
    unittest.main()
