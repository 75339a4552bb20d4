#!/usr/bin/env python3
"""A root gives a cluster of real agents a new authority.

    succession.py PATH_TO_QUORUMOR [Theft | Planned | PlannedAmongThirty | Terms Commands Token]

Theft runs alone, in network namespaces, and exits with 77 where those are not allowed.
"""
import ctypes
import ctypes.util
import hashlib
import json
import os
import pathlib
import pty
import shutil
import struct
import subprocess
import sys
import threading
import time
import unittest

import cli_offline
import hardware_keys
import internet
from agents import AdminConnection, Followed, Place, end_well_on_signals, wait
from view_cluster import ViewCluster

PROGRAM = ""
HOLDERS = ("alice", "bob", "carol")


class Operator:
    """The commands of a succession. Files and directories are given by their names in the place."""

    def __init__(self, place):
        self.p = place

    def at(self, name, *words):
        return self.p.run(*words, "--dir", self.p.path(name))

    def json(self, *words):
        return json.loads(self.p.run(*words, "--json"))

    def refused(self, says, *words):
        done = self.p.call(*words)
        assert done.returncode == 1 and says in done.stderr, done

    def make_keys(self, holders=HOLDERS):
        """Returns the files of the public keys."""
        return [self.json("root", "keygen", "--key", self.p.path(holder))["file"] for holder in holders]

    def name_root(self, at, names):
        named = self.json("authority", "root", "--threshold", "2", *self.make_keys(), "--authority",
                          self.p.path("authority"), "--dir", self.p.path(at))
        wait(lambda: all(self.term(name).get("root") == named["root"] for name in names), 60)

    def propose(self, order, node, authority, *more):
        former = ["--authority", self.p.path(authority)] if authority else []
        return self.json("root", "propose", "--from", self.p.path(node), *former, "--out", self.p.path(order),
                         "--new-authority", self.p.path(order + "-authority"), *more)

    def sign(self, order, *holders):
        for holder in holders:
            self.p.run("root", "sign", self.p.path(order), "--key", self.p.path(holder))
            assert os.stat(self.p.path(order)).st_mode & 0o777 == 0o600, "a signed order is secret"

    def succeed_words(self, order, node):
        return ["apply", self.p.path(order), "--dir", self.p.path(node)]

    def term(self, name):
        return self.p.ask(name, "term") or {}

    def stop(self, *names):
        for name in names:
            self.p.agents[name].terminate()
        for name in names:
            self.p.agents[name].wait(60)

    def together(self, names, term, seconds=60):
        """Waits until these members are in this term, have its key, and list exactly each other as alive."""
        def has_all(name):
            table = self.p.states(name)
            return (set(table) == set(names) and self.term(name).get("number") == term
                    and all(member["state"] == "alive" and not member["failed"] for member in table.values())
                    and (self.p.ask(name, "status") or {}).get("joined"))
        try:
            return wait(lambda: all(map(has_all, names)), seconds)
        except AssertionError as late:
            told = [f"--- {name}: {self.term(name)}\n{self.p.log(name)[-1500:]}" for name in names if not has_all(name)]
            raise AssertionError("\n".join([str(late), *told])) from None


def names_of(members):
    return [member["name"] for member in members]


def delivered(events):
    return {event["user_event"]["name"] for _, event in list(events) if event.get("user_event")}


def store_unknown_feature(place, authority, node):
    """Adds an order for an unknown feature to a stopped node's verdicts, as gossip would. No agent publishes one."""
    file = pathlib.Path(place.path(node), "verdicts")
    stored = file.read_bytes()[:-32]
    cluster, (count,) = stored[6:38], struct.unpack_from("<I", stored, 38)
    content = struct.pack("<BIq", 1, 1 << 30, int(time.time()) * 1000)
    message = b"quorumor feature" + cluster + content
    sodium = ctypes.CDLL(ctypes.util.find_library("sodium"))
    assert sodium.sodium_init() >= 0
    public, secret, signature = (ctypes.create_string_buffer(size) for size in (32, 64, 64))
    sodium.crypto_sign_seed_keypair(public, secret, pathlib.Path(place.path(authority), "key").read_bytes()[6:38])
    sodium.crypto_sign_detached(signature, None, message, ctypes.c_ulonglong(len(message)), secret)
    record = content + signature.raw
    stored = stored[:38] + struct.pack("<I", count + 1) + stored[42:] + struct.pack("<BH", 11, len(record)) + record
    domain = b"quorumor verdicts"
    file.write_bytes(stored + hashlib.blake2b(bytes([len(domain)]) + domain + stored, digest_size=32).digest())


class Theft(internet.ClusterTest):
    PUBLIC = [f"p{i}" for i in range(1, 11)]
    MEMBERS = PUBLIC + ["h1", "h2"]
    THIEVES = ["tk", "t1", "t2", "t3", "t4", "t5"]
    REVOKED, STOPPED, OFF = ["p7", "p8", "h2"], ["p5", "p6"], "p10"

    def form(self):
        p, operator = self.cluster, self.operator
        for name in self.PUBLIC:
            p.launch(name)
        p.launch_behind("router", internet.BY_PORT, "h1", "h2")
        p.settle()
        wait(lambda: all(p.ask(name, "status")["network"]["hidden"] for name in ("h1", "h2")), 30)
        shutil.copytree(p.path("authority"), p.path("stolen"))
        operator.name_root("p1", self.MEMBERS)
        for name in self.MEMBERS:
            operator.at(name, "state", "set", "owner", name)
        wait(self.has_all_state, 60)
        operator.stop(self.OFF)

    def has_all_state(self):
        return all(self.cluster.command("p2", "state", "get", name, "owner").stdout.strip() == name
                   for name in self.MEMBERS)

    def steal(self):
        p, operator = self.cluster, self.operator
        stolen = ["--authority", p.path("stolen"), "--out", p.path("forged")]
        for name in self.THIEVES:
            p.node(name, authority="stolen", roles=["keymaster"] if name == "tk" else [])
            p.launch(name)
        p.settle()
        operator.refused("has the root", "authority", "root", "--threshold", "1", *operator.make_keys(["mallory"]),
                         "--authority", p.path("stolen"), "--dir", p.path("p1"))
        wait(lambda: p.ask("tk", "keys")["rotation_allowed_in_ms"] == 0, 10)
        operator.at("tk", "keys", "rotate", "--keep", "--timeout", "55s")
        p.run("authority", "start-views", *self.THIEVES, "--era", "1024", *stolen)
        operator.at("tk", "apply", p.path("forged"), "--force")
        wait(lambda: all((p.ask(name, "view") or {}).get("era") == 1024 for name in ("p1", "p5")), 60)
        for name in self.REVOKED:
            p.run("authority", "revoke", p.states("tk")[name]["id"], "--reason", "theft", *stolen)
            operator.at("tk", "apply", p.path("forged"), "--force")
        for name in self.REVOKED:
            self.assertEqual(p.agents[name].wait(120), 3, name)
        wait(lambda: all(p.states("p5")[name]["state"] == "evicted" for name in self.REVOKED), 30)
        operator.stop(*self.STOPPED)
        for name in self.STOPPED:
            store_unknown_feature(p, "stolen", name)

    def check_thief_is_out(self):
        p, operator = self.cluster, self.operator
        p.command("t1", "event", "from-thief")
        p.node("t6", authority="stolen")
        p.launch("t6")
        wait(lambda: any(seed["failure"] for seed in p.ask("t6", "status")["seeds"]), 30)
        operator.refused("has been succeeded", "apply", p.path("forged"), "--dir", p.path("p1"))
        operator.at("p1", "event", "secret")
        wait(lambda: all("secret" in delivered(p.events[name]) for name in self.MEMBERS), 30)
        keys = {epoch["commitment"] for epoch in p.ask("p1", "keys")["epochs"]}
        for name in self.THIEVES:
            self.assertEqual(operator.term(name)["number"], 1, name)
            self.assertNotIn("secret", delivered(p.events[name]), name)
            self.assertFalse(keys & {epoch["commitment"] for epoch in p.ask(name, "keys")["epochs"]}, name)
        for name in self.MEMBERS:
            self.assertNotIn("from-thief", delivered(p.events[name]), name)
        operator.together(self.MEMBERS, 2)

    def test_one_succession_undoes_a_theft(self):
        p = self.cluster
        operator = self.operator = Operator(p)
        self.form()
        ids = {name: member["id"] for name, member in p.states("p1").items()}
        self.steal()

        proposed = operator.propose("order", "p5", "authority", "--leaked", "--first-view", "p1", "p2", "p3")
        self.assertEqual(set(names_of(proposed["members"])), set(self.MEMBERS))
        self.assertEqual(set(names_of(proposed["left_out"])), set(self.THIEVES))
        self.assertEqual(set(proposed["features"]), {"protocol-2", "protocol-3", "views"})
        for part in ["bit-30", *self.REVOKED]:
            self.assertIn(part, " ".join(proposed["warnings"]))
        operator.propose("older", "p1", "authority", "--leaked")
        operator.sign("older", "bob", "carol")
        operator.refused("is not in the root", "root", "sign", p.path("order"), "--key", p.path("mallory"))
        operator.sign("order", "alice", "alice")
        operator.refused("1 of the 2", *operator.succeed_words("order", "p1"))
        operator.sign("order", "carol")

        for name in self.REVOKED + self.STOPPED:
            p.launch(name)
        self.assertIn(self.OFF, operator.json(*operator.succeed_words("order", "p1"), "--timeout", "1s")["awaited"])
        p.launch(self.OFF)
        print(f"all twelve were together after {operator.together(self.MEMBERS, 2, 120):.1f} s")
        for name in self.MEMBERS:
            self.assertEqual({other: member["id"] for other, member in p.states(name).items()}, ids, name)
        wait(self.has_all_state, 60)
        wait(lambda: all((p.ask(name, "view") or {}).get("era") == 1025 for name in self.MEMBERS), 60)
        operator.refused("already in term 2", *operator.succeed_words("older", "p1"))
        self.check_thief_is_out()
        for name in self.MEMBERS:
            self.assertNotIn("ask your authority", p.log(name), name)


class Load(threading.Thread):
    """Sends four events a second from one member, and notes those that its agent accepts."""

    def __init__(self, place, name):
        super().__init__(daemon=True)
        self.socket, self.member = os.path.join(place.path(name), "agent.sock"), name
        self.accepted, self.ending, self.error = [], threading.Event(), None
        self.start()

    def run(self):
        try:
            while not self.ending.wait(0.25):
                event = f"{self.member}-{len(self.accepted)}"
                connection = AdminConnection(self.socket, timeout=60)
                connection.request("POST", "/v1/event", json.dumps({"name": event, "ttl_ms": 600_000}))
                if connection.getresponse().status in (200, 202):
                    self.accepted.append(event)
                connection.close()
        except OSError as error:
            self.error = error

    def wait_for_more(self):
        enough = len(self.accepted) + 5
        wait(lambda: self.error or len(self.accepted) >= enough, 60)
        assert not self.error, self.error


class Planned(unittest.TestCase):
    SIZE = 7

    def test_nobody_fails_no_event_is_lost_and_the_leader_stays(self):
        p = ViewCluster(PROGRAM, preset="lan")
        self.addCleanup(p.close)
        operator, names = Operator(p), [f"n{i}" for i in range(self.SIZE, 0, -1)]
        for name in names:
            p.add(name, more=["--views"] if name == names[0] else [])
        before = p.agree(names, seconds=120)
        operator.name_root("n1", names)
        readers = {name: Followed(os.path.join(p.path(name), "agent.sock")).events for name in names}
        loads = [Load(p, name) for name in (names[0], "n1", "n2")]
        for load in loads:
            self.addCleanup(load.ending.set)

        # The node writes its view a moment after it has adopted it.
        dry_run = ["order", "n2", "authority", "--planned", "--dry-run"]
        wait(lambda: len(operator.propose(*dry_run)["first_view"]["members"]) == self.SIZE, 30)
        operator.propose("order", "n2", "authority", "--planned")
        operator.at("n2", "view", "--export", p.path("former.chain"))
        operator.refused("0 of the 2", "verify", p.path("former.chain"), "--authority", p.path("order"))
        operator.sign("order", "alice", "bob")
        loads[0].wait_for_more()
        began = time.monotonic()
        self.assertEqual(operator.json(*operator.succeed_words("order", "n3"), "--timeout", "55s")["awaited"], [])
        print(f"all {self.SIZE} members were in the new term after {time.monotonic() - began:.1f} s")
        for load in loads:
            load.wait_for_more()
        for load in loads:
            load.ending.set()
            load.join()

        after = p.agree(names, era=1025, seconds=120)
        self.assertEqual(names_of(after["members"]), names_of(before["members"]))
        self.assertEqual(after["leader"], names[0])
        accepted = {event for load in loads for event in load.accepted}
        for name, events in readers.items():
            wait(lambda: accepted <= delivered(events), 60, f"all accepted events at {name}")
        self.assertEqual([(name, event["event"], event["member"]) for name, events in readers.items()
                          for _, event in list(events) if event["event"] in ("failed", "dead", "left", "evicted")], [])
        self.check_verify(p, operator)

    def check_verify(self, p, operator):
        def verify(code, says, file, *authority):
            done = p.call("verify", p.path(file), "--members", str(self.SIZE), "--authority", *authority)
            self.assertEqual(done.returncode, code, done)
            self.assertIn(says, done.stdout + done.stderr)

        self.assertIn("--term 2", operator.at("n2", "view", "--export", p.path("chain")))
        whole = pathlib.Path(p.path("chain")).read_bytes()
        record = 43 + 32 * len(HOLDERS) + 64
        self.assertEqual(whole[-record - 3:-record], struct.pack("<BH", 1, record))
        pathlib.Path(p.path("stripped")).write_bytes(whole[:-record - 3] + b"\0")
        operator.at("n1", "leave")
        wait(lambda: p.call("audit", "n1", "--out", p.path("left"), "--dir", p.path("n2")).returncode == 0, 60)

        key = operator.term("n2")["authority"]
        for authority in ([p.path("order")], [p.path("order-authority")], [key, "--term", "2"]):
            verify(0, "Proved", "chain", *authority)
            verify(0, "The verdict follows", "left", *authority)
            for file in ("stripped", "former.chain"):
                verify(1, "is of term 1", file, *authority)
        for file in ("chain", "left"):
            verify(1, "with its --term", file, key)
        verify(2, "is of term 2, not 3", "chain", p.path("order"), "--term", "3")
        # If all members joined in one change of the view, only two have signed this chain.
        verify(0, "whether the root has replaced it", "former.chain", p.path("authority"), "--liars", "1")


class PlannedAmongThirty(Planned):
    SIZE = 30


class Terms(unittest.TestCase):
    def setUp(self):
        self.p = Place(PROGRAM)
        self.addCleanup(self.p.close)
        self.operator = Operator(self.p)

    def invite(self, authority, name):
        p = self.p
        p.run("authority", "invite", "--authority", p.path(authority), "--introduce", p.address("n1"), "--out",
              p.path(name + ".invitation"))
        p.start(name, more=["--invitation", p.path(name + ".invitation"), "--name", name])

    def first_succession(self):
        """Planned. The root comes from an offline authority."""
        p, operator = self.p, self.operator
        names = p.cluster(2)[0] + ["invited"]
        self.invite("authority", "invited")
        operator.together(names, 1)
        root = operator.json("authority", "root", "--threshold", "2", *operator.make_keys(), "--authority",
                             p.path("authority"), "--out", p.path("root"), "--text")["root"]
        for _ in range(2):
            published = operator.json("apply", p.path("root"), "--dir", p.path("n2"), "--timeout", "55s")
            self.assertEqual((published["root"], published["lacking"]), (root, []))
        self.assertEqual(names_of(operator.propose("second", "n1", "authority", "--planned")["members"]), sorted(names))
        operator.sign("second", "alice", "bob")

        p.node("late")
        p.start("late", join=["n1"])
        operator.together(names + ["late"], 1)
        operator.propose("stale", "n1", "authority", "--planned")
        operator.sign("stale", "alice", "bob")
        p.run("authority", "revoke", "late", "--reason", "test", "--authority", p.path("authority"), "--out",
              p.path("revoked"))
        operator.at("n2", "apply", p.path("revoked"))
        operator.refused("would readmit them: late", *operator.succeed_words("stale", "n2"))
        operator.stop("n2")
        operator.refused("would readmit them: late", *operator.succeed_words("stale", "n2"))
        p.start("n2", join=["n1"])
        p.node("later")
        p.start("later", join=["n1"])
        wait(lambda: p.all_alive_of(names + ["later"]), 60)
        operator.refused("would be cut off: later;", *operator.succeed_words("second", "n2"))
        p.run(*operator.succeed_words("second", "n2"), "--force")
        operator.together(names, 2)
        p.agents["later"].kill()
        for words in (["authority", "learn", "--from", p.path("n1")],
                      ["evict", "n2", "--reason", "test", "--dir", p.path("n1")]):
            operator.refused("has been succeeded", *words, "--authority", p.path("authority"))
        return names

    def test_two_successions_newcomers_and_restarts(self):
        p, operator = self.p, self.operator
        names = self.first_succession() + ["by-bundle", "by-invitation"]
        second = ["--authority", p.path("second-authority")]
        request = operator.json("node", "init", "--dir", p.path("by-bundle"))["request"]
        p.run("authority", "admit", *second, "--name", "by-bundle", "--request", request, "--out", p.path("bundle"))
        installed = operator.json("node", "install", "--dir", p.path("by-bundle"), p.path("bundle"))
        self.assertEqual((installed["term"], installed["term_authority"]), (2, operator.term("n1")["authority"]))
        p.start("by-bundle", join=["n1"])
        self.invite("second-authority", "by-invitation")
        operator.together(names, 2)
        renewed = operator.json("authority", "admit", *second, "--renew", "invited", "--out", p.path("bundle"))
        operator.at("invited", "apply", p.path("bundle"))
        wait(lambda: p.serial_at("n2", "invited") == renewed["serial"], 30)

        # After a leak, with a new root, and by way of a stopped node.
        operator.stop("n2")
        p.run("authority", "learn", *second, "--from", p.path("n1"))
        for more, left_out in (([], ["by-invitation"]), (["--trust-learnt"], [])):
            shown = operator.propose("third", "n1", "second-authority", "--leaked", "--dry-run", *more)
            self.assertEqual(names_of(shown["left_out"]), left_out)
        own = operator.json("node", "show", "--dir", p.path("by-invitation"))
        kept = f"by-invitation={own['id']}:{own['request']}"
        third = operator.propose("third", "n1", "second-authority", "--leaked", "--keep", kept, "--keymaster",
                                 "by-invitation", "--new-threshold", "1", "--new-root", *operator.make_keys(["dave"]))
        operator.sign("third", "carol", "dave", "bob")
        self.assertFalse(operator.json(*operator.succeed_words("third", "n2"))["running"])
        p.start("n2", join=["n1"])
        operator.together(names, 4)
        self.assertEqual(operator.term("invited")["root"], third["next_root"]["fingerprint"])
        operator.refused("already in term 4", *operator.succeed_words("second", "n1"))
        operator.propose("fourth", "n1", "third-authority", "--planned")
        operator.refused("is not in the root", "root", "sign", p.path("fourth"), "--key", p.path("alice"))

        p.agents["n2"].kill()
        p.agents["n2"].wait()
        p.start("n2", join=["n1"])
        operator.together(names, 4)
        operator.stop(*names)
        for name in names:
            p.start(name, join=["n2" if name == "n1" else "n1"])
        operator.together(names, 4)

    def test_the_move_from_a_shared_secret(self):
        p, operator, names = self.p, self.operator, ["s1", "s2", "s3"]
        keys = operator.make_keys()
        fingerprint = operator.json("root", "fingerprint", "--threshold", "2", *keys)["root"]
        pathlib.Path(p.path("agent.toml")).write_text(f'root = "{fingerprint}"\n', encoding="ascii")
        secret = pathlib.Path(p.path("secret"))
        secret.touch(0o600)
        secret.write_text(os.urandom(32).hex(), encoding="ascii")

        def admit_itself(name):
            return operator.json("node", "init", "--dir", p.path(name), "--name", name, "--shared-secret-file", secret)

        def start(name):
            p.start(name, bootstrap=name == "s1", join=[] if name == "s1" else ["s1"],
                    more=["--config", p.path("agent.toml")])
            wait(lambda: p.ask(name, "status"), 20)

        for name in names:
            admit_itself(name)
            start(name)
        operator.together(names, 1)
        operator.stop("s3")
        operator.propose("order", "s3", None, "--planned", "--threshold", "2", "--root", *keys, "--keymaster", "s1")
        operator.sign("order", "alice", "carol")
        operator.refused("as --root", *operator.succeed_words("order", "s3"))
        p.run(*operator.succeed_words("order", "s3"), "--root", fingerprint)
        start("s3")
        operator.together(names, 2)
        self.assertEqual({name: member["roles"] for name, member in p.states("s2").items()},
                         {"s1": ["keymaster"], "s2": [], "s3": []})

        admit_itself("s4")
        start("s4")
        wait(lambda: any(seed["failure"] for seed in p.ask("s4", "status")["seeds"]), 30)
        operator.stop("s2")
        secret.unlink()
        credential = pathlib.Path(p.path("s2"), "credential").read_bytes()
        self.assertEqual(admit_itself("s2")["term"], 2)
        self.assertEqual(pathlib.Path(p.path("s2"), "credential").read_bytes(), credential)
        start("s2")
        operator.together(names, 2)


PROPOSE = ["root", "propose", "--from", "n1", "--authority", "auth", "--new-authority", "next", "--out", "order"]


def run_first_node(test):
    """Leaves a stopped node `n1` that has been in its cluster, and its authority `auth`."""
    made = test.ok("init", "--dir", "n1", "--name", "n1", "--authority", "auth")
    test.assertEqual(made.out.count("has no root"), 1)
    place = Place(PROGRAM)
    test.addCleanup(place.close)
    node = str(test.at / "n1")
    place.start(node, bootstrap=True)
    wait(lambda: (place.ask(node, "status") or {}).get("joined"), 30)
    Operator(place).stop(node)


class Commands(cli_offline.Offline):
    def test_public_keys(self):
        key = self.json("root", "keygen", "--key", "alice")["key"]
        self.assertEqual((self.mode("alice"), (self.at / "alice.pub").read_text()), (0o600, key + "\n"))
        self.fails(1, "overwrites no file", "root", "keygen", "--key", "other", "--out", "alice.pub")
        fingerprint = ["root", "fingerprint", "--threshold", "1"]
        expected = self.ok(*fingerprint, key).out
        for encoding in ("utf-8-sig", "utf-16"):
            (self.at / "saved").write_bytes(f"  {key.upper()}\r\n\r\n".encode(encoding))
            self.assertEqual(self.ok(*fingerprint, "saved").out, expected)
        self.fails(1, "alice is not a public key", *fingerprint, "alice")
        self.fails(1, "neither a public key", *fingerprint, key[:-1])
        self.fails(1, "not a valid public key", *fingerprint, "0" * 64)
        self.fails(2, "given twice", *fingerprint, key, "alice.pub")
        self.fails(2, "--threshold takes 1 to", "root", "fingerprint", "--threshold", "2", key)

    def test_orders(self):
        run_first_node(self)
        self.fails(1, "has learnt no root", *PROPOSE, "--planned")
        for holder in ("alice", "bob"):
            self.ok("root", "keygen", "--key", holder)
        name = ["authority", "root", "--threshold", "1", "--authority", "auth", "--out", "root"]
        self.ok(*name, "alice.pub")
        self.assertIn("order that names the root", self.ok("decode", "root").out)
        self.fails(1, "has the root", *name, "bob.pub")
        self.assertNotIn("has no root", self.ok("init", "--dir", "n1", "--authority", "auth").out)

        self.fails(2, "either --planned", *PROPOSE)
        self.fails(2, "NAME=KEY", *PROPOSE, "--leaked", "--keep", "n2")
        self.fails(1, "knows no member with this key", *PROPOSE, "--leaked", "--keep", "n2=bob.pub")
        self.fails(1, "no member would stay", *PROPOSE, "--leaked", "--drop", "n1")
        self.fails(1, "is not an order for a new term", *PROPOSE[:-1], "alice", "--planned")
        self.fails(2, "inside --new-authority", *PROPOSE[:-1], "next/key", "--planned")
        self.ok(*PROPOSE, "--planned", "--dry-run")
        self.assertFalse((self.at / "next").exists() or (self.at / "order").exists())
        digest = self.json(*PROPOSE, "--planned")["digest"]
        self.fails(1, "0 of the 1", "apply", "--json", "order", "--dir", "n1")
        self.fails(1, "not a root key", "root", "sign", "order", "--key", "auth/key")

        sign = ["root", "sign", "order", "--key", "alice", "--out", "signed"]
        self.fails(1, "another digest", *sign, "--digest", "0" * 64)
        self.fails(2, "64 hexadecimal", *sign, "--digest", digest[:8])
        for answer, code in ((b"\n", 1), (b"y\n", 0)):
            self.assertFalse((self.at / "signed").exists())
            outer, terminal = pty.openpty()
            with open(outer, "r+b", buffering=0) as keyboard, open(terminal, "r+b", buffering=0) as screen:
                keyboard.write(answer)
                done = subprocess.run([PROGRAM, *sign], cwd=self.at, stdin=screen, stderr=screen,
                                      stdout=subprocess.DEVNULL, timeout=60, check=False)
                self.assertEqual(done.returncode, code)
        self.assertEqual(self.ok(*sign, "--digest", digest.upper()).err, "")
        self.fails(1, "signatures that would be lost", *PROPOSE[:-3], "other", "--out", "signed", "--planned")

        lines = (self.at / "order").read_text().splitlines()
        self.fails(1, "is damaged", "root", "show", "-", input="\n".join(lines[:2] + lines[3:]))
        mail = "Please sign:\r\n" + "".join(f"> {line}\r\n" for line in lines) + "Thanks\r\n"
        signed = self.ok("root", "sign", "-", "--key", "alice", input=mail)
        self.assertIn(digest, signed.err)
        self.assertIn("signed without asking", signed.err)
        self.assertIn("Start its agent", self.ok("apply", "-", "--dir", "n1", input=signed.out).out)
        self.assertEqual(self.mode("n1/succession"), 0o600)


@unittest.skipUnless(shutil.which("softhsm2-util") and os.path.exists(hardware_keys.MODULE), "SoftHSM is not installed")
class Token(hardware_keys.Tokens):
    def test_a_root_key_and_the_new_authority_in_a_token(self):
        run_first_node(self)
        root, successor = self.uri("token=first;object=root"), self.uri("token=first;object=next")
        card = self.uri("token=first;object=card", module=self.faulty_module())
        self.ok("root", "keygen", "--key", card, "--out", "card.pub", env={**os.environ, "NO_DATA": "1"})
        self.fails(2, "needs --out", "root", "keygen", "--key", root)
        self.ok("root", "keygen", "--key", root, "--out", "token.pub")
        self.ok("root", "keygen", "--key", "alice")
        self.ok("authority", "root", "--threshold", "2", "token.pub", "alice.pub", "card.pub", "--authority", "auth",
                "--out", "root")
        self.assertIn("or a root key", self.run_program(*PROPOSE, "--leaked", "--key", card, "--unused-key",
                                                        env={**os.environ, "NO_DATA": "1"}).err)
        self.assertIn("has the role root", self.run_program(*PROPOSE, "--leaked", "--key", root, "--unused-key").err)
        # The first command that fails generates the key. Only its repetitions may take that key.
        late = self.uri("token=first;object=late", module=self.faulty_module())
        words = ["root", "propose", "--planned", "--from", "n1", "--authority", "auth", "--key", late,
                 "--new-authority"]
        for number in "01":
            self.assertIn("cannot sign with", self.run_program(*words, "late", "--out", "late.order",
                                                               env={**os.environ, "REMOVED_AT": number}).err)
        self.assertEqual(self.run_program(*words, "late", "--out", "missing/order").code, 1)
        self.assertIn("holds this key already", self.run_program(*words, "other", "--out", "late.order").err)
        self.ok(*words, "late", "--out", "late.order")
        (self.at / "late").rename(self.at / "moved")
        self.assertIn("holds this key already", self.run_program(*words, "late", "--out", "late.order").err)
        self.assertEqual(self.json(*PROPOSE, "--leaked", "--key", successor)["key_uri"], successor)
        for key in (root, "alice"):
            self.ok("root", "sign", "order", "--key", key)
        self.ok("apply", "order", "--dir", "n1")

        place = Place(PROGRAM)
        self.addCleanup(place.close)
        node = str(self.at / "n1")
        place.start(node, bootstrap=True)
        wait(lambda: (place.ask(node, "term") or {}).get("number") == 2 and place.ask(node, "status")["joined"], 60)
        self.ok("authority", "renew", "--all", "--authority", "next", "--out", "renewals")
        self.ok("apply", "renewals", "--dir", "n1")


if __name__ == "__main__":
    PROGRAM = cli_offline.PROGRAM = os.path.abspath(sys.argv[1])
    if sys.argv[2:] == ["Theft"]:
        Theft.main()
    end_well_on_signals()
    unittest.main(argv=sys.argv[:1] + sys.argv[2:], defaultTest=["Planned", "Terms", "Commands", "Token"])
