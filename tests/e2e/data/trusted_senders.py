#!/usr/bin/env python3
"""Handlers that no rule covers run only for trusted members.

    trusted_senders.py PATH_TO_QUORUMOR
"""
import json
import os
import pathlib
import signal
import sys
import time
import unittest

from agents import TOLERATE_STALLS, Followed, Place, end_well_on_signals, free_port, wait

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "scripts/lib"))
from serf_rpc import SerfRpc, unpack  # noqa: E402

PROGRAM = os.path.abspath(sys.argv.pop(1))
PATIENCE = 60
# One handler takes all triggers, so its runs keep their order. It waits for as long as the file `hold` exists.
HANDLER = """
[[handler]]
on = {on}
timeout = "5m"
shell = '''
name=$SERF_USER_EVENT$SERF_QUERY_NAME$QUORUMOR_MESSAGE$QUORUMOR_STATE_KEY$QUORUMOR_STATE_CHANGE
[ -z "$name" ] || echo "$name/$QUORUMOR_FROM" >> {root}/ran
while [ -e {root}/hold ]; do sleep 0.05; done
'''
"""
ALL = ["*", "message", "call", "state"]


def rule(on, *senders):
    return f"[[allow]]\non = {json.dumps(on)}\nfrom = {json.dumps(senders)}\n"


class Case(unittest.TestCase):
    def setUp(self):
        self.p = Place(PROGRAM)
        self.addCleanup(self.p.close)
        self.hold = pathlib.Path(self.p.path("hold"))
        self.marks = 0

    def form(self, on, others, rules="", more=()):
        """The keymaster k1, the member `server` with the handler and no role, and the others with their roles."""
        p = self.p
        p.authority()
        self.on = on
        p.node("k1", roles=["keymaster"])
        self.start("k1", "", bootstrap=True)
        p.node("server")
        self.start_server(rules, more)
        for name, roles in others.items():
            p.node(name, roles=roles)
            self.start(name, "", join=["k1"])
        wait(lambda: p.all_alive(list(p.agents)), PATIENCE)

    def configure(self, name, text):
        pathlib.Path(self.p.path(f"{name}.toml")).write_text(TOLERATE_STALLS + text)

    def start(self, name, text, more=(), **how):
        self.configure(name, text)
        self.p.start(name, more=["--preset", "local", "--config", self.p.path(f"{name}.toml"), *more], **how)
        wait(lambda: self.p.ask(name, "status"), PATIENCE)

    def handler(self):
        return HANDLER.format(on=json.dumps(self.on), root=self.p.root)

    def start_server(self, rules="", more=()):
        self.start("server", rules + self.handler(), more, join=["k1"])

    def stop(self, name):
        self.p.agents[name].terminate()
        self.p.agents[name].wait(PATIENCE)

    def reload(self, rules):
        before = self.p.log("server").count("configuration read again")
        self.configure("server", rules + self.handler())
        self.p.agents["server"].send_signal(signal.SIGHUP)
        wait(lambda: self.p.log("server").count("configuration read again") > before, PATIENCE)

    def at(self, name, words, code=0):
        done = self.p.call(*words.split(), "--dir", self.p.path(name))
        self.assertIn(done.returncode, [code] if code is not None else [0, 1, 2], done)
        return done.stdout + done.stderr

    def order(self, *words, at="k1"):
        file = self.p.path(f"order{len(os.listdir(self.p.root))}")
        self.p.run("authority", *words, "--authority", self.p.path("authority"), "--out", file)
        self.at(at, f"apply {file}")

    def logged(self, words):
        wait(lambda: words in self.p.log("server"), PATIENCE, words)

    def send(self, sender, name):
        self.at(sender, f"event {name}")
        self.logged(f"{name} of member {sender}")

    def ran(self):
        file = pathlib.Path(self.p.path("ran"))
        return file.read_text().split() if file.exists() else []

    def expect_runs(self, *runs):
        """Compares the runs since the last call. The server's own event `mark` shows that no more are waiting."""
        wait(lambda: len(self.ran()) >= len(runs), PATIENCE, repr(runs))
        wait(lambda: self.p.ask("server", "status")["joined"], PATIENCE)
        self.at("server", "event mark")
        wait(lambda: "mark/server" in self.ran(), PATIENCE)
        self.assertCountEqual(self.ran(), [*runs, "mark/server"])
        os.unlink(self.p.path("ran"))


class Defaults(Case):
    SENDS = ("event e", "query q --node server", "send server m now", "call server c", "state set k 1")

    def test_only_trusted_members_and_the_node_itself_run_handlers(self):
        self.form(ALL, {"op": ["ops"], "till": ["web"]})
        events = Followed(self.p.path("server/agent.sock")).events
        self.assertIn("neither the role ops nor keymaster", self.at("till", "event e"))
        self.assertIn("1 refused", self.at("till", "query q --node server", code=1))
        self.assertIn("server refuses", self.at("till", "send server m now", code=1))
        self.assertIn('"refused"', self.at("till", "call server c --json", code=1))
        self.at("till", "state set k 1")
        wait(lambda: int(self.p.ask("server", "status")["counters"]["access_refused"]) == 5, PATIENCE)
        self.logged('on = "user:e" and from = ["role:ops", "role:keymaster", "name:till"]')
        self.assertIn("no handler runs for state:k of till", self.at("server", "check", code=None))
        wait(lambda: any(event.get("event") == "user_event" for _, event in list(events)), PATIENCE)
        self.assertEqual(self.at("server", "state get till k").strip(), "1")
        self.at("till", "state delete k")
        wait(lambda: self.p.call("state", "get", "till", "k", "--dir", self.p.path("server")).returncode == 1, PATIENCE)
        self.expect_runs()

        for name in ("k1", "op", "server"):
            said = "".join(self.at(name, words) for words in self.SENDS)
            self.assertEqual("warning" in said, name == "server", said)
            self.expect_runs(*(f"{what}/{name}" for what in ("e", "q", "m", "c", "kset")))

        self.order("revoke", "till", "--reason", "stolen")
        wait(lambda: "name:till" not in self.at("server", "check", code=None), PATIENCE)

    def test_reports_show_who_can_run_a_handler(self):
        self.form(["user:e", "checks"], {"op": ["ops"], "till": []})
        for name, signers in (("", 0), ("till", 0), ("op", 1), ("k1", 1), ("server", 1)):
            abilities = json.loads(self.at("server", f"access {name} --json"))["abilities"]
            self.assertEqual([one["signers"] for one in abilities if one["handler"]], [signers, 1], name)
        shown = self.p.run("config", "check", self.p.path("server.toml"))
        self.assertRegex(shown, "user:e +none +role:ops, role:keymaster, this node\n.*checks +none +any member")
        self.assertIn("1 without a handler", self.at("till", "query q --node server"))
        self.assertEqual(int(self.p.ask("server", "status")["counters"]["access_refused"]), 0)

    def test_rules_and_roles_give_and_take_the_right(self):
        self.form(ALL, {"till": []})
        self.at("till", "state set k 1")
        self.logged("no handler runs for state:k of till")
        self.reload(rule(["state", "user:e"], "name:till"))
        self.assertNotIn("no handler runs", self.at("server", "check", code=None))
        self.send("till", "e")
        self.send("till", "other")
        self.expect_runs("kset/till", "e/till")
        self.reload("")
        self.expect_runs("kdelete/till")
        self.reload(rule("state"))  # the handler has no key that this could delete
        self.expect_runs()
        self.reload("")
        self.order("admit", "--renew", "till", "--role", "ops", at="till")
        self.expect_runs("kset/till")

        self.hold.touch()
        self.send("till", "first")
        wait(lambda: self.ran() == ["first/till"], PATIENCE)
        self.send("till", "second")
        self.order("renew", "till", "--remove-role", "ops")
        self.logged("1 waiting runs are dropped")
        self.hold.unlink()
        self.expect_runs("first/till", "kdelete/till")

    def test_a_quorum_event_waits_for_a_trusted_signer(self):
        self.form(["quorum:deploy", "user:mark"], {"a": [], "b": []})
        events = Followed(self.p.path("server/agent.sock")).events
        for name in ("a", "b"):
            self.at(name, "event deploy --quorum --ttl 10m")
        self.logged("no signer has the role ops or keymaster")
        self.expect_runs()
        self.at("k1", "event deploy --quorum --ttl 10m")
        wait(self.ran, PATIENCE)
        self.expect_runs(self.ran()[0])

        def shown():
            return [event["user_event"]["name"] for _, event in list(events) if event.get("event") == "user_event"]
        wait(lambda: shown().count("mark") == 2, PATIENCE)
        self.assertEqual(shown(), ["deploy", "mark", "mark"])

    def test_a_stream_of_serfs_rpc_gets_only_trusted_senders(self):
        port = free_port()
        self.form(["member-reap"], {"till": []}, more=["--serf-rpc", f"127.0.0.1:{port}"])
        client = SerfRpc(("127.0.0.1", port))
        self.addCleanup(client.close)
        client.call("stream", {"Type": "user,query"})
        self.send("till", "untrusted")
        self.assertIn("1 refused", self.at("till", "query q --node server", code=1))
        self.send("k1", "trusted")
        unpack(client.stream)  # the header
        self.assertEqual(unpack(client.stream)["Name"], "trusted")

    def test_under_a_shared_secret_all_members_are_trusted(self):
        p = self.p
        self.on = ALL
        secret = pathlib.Path(p.path("secret"))
        secret.touch(0o600)
        secret.write_text(os.urandom(24).hex())
        for name in ("k1", "server"):
            self.at(name, f"node init --name {name} --label e2e --shared-secret-file {secret}")
        self.start("k1", "", bootstrap=True)
        self.start_server()
        wait(lambda: p.all_alive(["k1", "server"]), PATIENCE)
        self.assertNotIn("warning", self.at("k1", "event e"))
        self.expect_runs("e/k1")

    def test_a_forwarded_event_needs_a_rule_that_names_its_pool(self):
        p = self.p
        self.on = ["user"]
        for pool, gateway in (("near", "server"), ("far", "gateway")):
            p.authority(pool, pool)
            p.node(gateway, pool, ["keymaster", "ops"])
        p.node("gateway-near", "near", ["ops"])
        key = json.loads(p.run("authority", "show", "--authority", p.path("far"), "--json"))["key"]
        accept = f'[[accept]]\nname = "far"\nlabel = "far"\nauthority = "{key}"\nliars = 0\n'
        self.start("server", accept + self.handler(), bootstrap=True)
        self.start("gateway", f"""
[[pool]]
name = "far"
[[pool]]
name = "near"
dir = "{p.path('gateway-near')}"
bind = "{p.host}:{free_port()}"
join = ["{p.address('server')}"]
[[forward]]
from = "far"
to = "near"
events = ["*"]
{accept}""", ["--pool", "far"], bootstrap=True)
        wait(lambda: p.all_alive(["server", "gateway-near"]), PATIENCE)
        self.at("gateway", "event first")
        self.logged('"far/name:gateway"]')
        self.expect_runs()
        self.reload(accept + rule("user", "role:ops", "far/role:ops"))
        # The gateway is the only member of its pool, and so has a quorum there.
        self.at("gateway", "event alone --quorum")
        self.at("gateway", "event second")
        self.expect_runs("second/gateway")


class StoredRuns(Case):
    def store_runs(self, rules=""):
        self.form(["user"], {"laptop": ["ops"], "till": []}, rules)
        self.hold.touch()
        self.send("k1", "running")
        wait(self.ran, PATIENCE)
        for sender in ("laptop", "till", "k1"):
            self.send(sender, "waiting")
        self.p.agents["server"].terminate()
        self.logged("runs are stored for the next start")
        self.hold.unlink()
        self.p.agents["server"].wait(PATIENCE)
        self.stop("laptop")
        os.unlink(self.p.path("ran"))

    def test_they_wait_for_a_revocation(self):
        self.store_runs()
        self.order("revoke", "laptop", "--reason", "stolen")
        self.start_server()
        self.expect_runs("waiting/k1")

    def test_they_wait_for_a_renewal_that_removes_a_role(self):
        self.store_runs()
        self.order("renew", "laptop", "--remove-role", "ops")
        self.start_server()
        self.expect_runs("waiting/k1")

    def test_they_end_with_their_rule(self):
        self.store_runs(rule("user", "name:*"))
        self.start_server()
        self.expect_runs("waiting/laptop", "waiting/k1")

    def test_they_stay_stored_until_the_node_joins(self):
        self.store_runs()
        for name in ("till", "k1"):
            self.p.agents[name].kill()
        self.start_server()
        self.logged("cannot reach")
        time.sleep(3)  # longer than a node that has joined would wait
        self.stop("server")
        self.assertEqual(self.ran(), [])
        self.start_server()
        self.start("k1", "")
        self.expect_runs("waiting/laptop", "waiting/k1")

    def test_they_start_when_the_node_continues_alone(self):
        self.form(["user"], {})
        self.hold.touch()
        for name in ("running", "waiting"):
            self.send("k1", name)
        self.stop("k1")
        wait(lambda: self.p.states("server")["k1"]["state"] == "left", PATIENCE)
        self.p.agents["server"].terminate()
        self.logged("1 runs are stored for the next start")
        self.hold.unlink()
        self.p.agents["server"].wait(PATIENCE)
        self.start("server", self.handler())
        self.expect_runs("running/k1", "waiting/k1")


if __name__ == "__main__":
    end_well_on_signals()
    unittest.main()
