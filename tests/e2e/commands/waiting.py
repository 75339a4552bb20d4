#!/usr/bin/env python3
"""An agent that waits for admission: what it checks first, what it answers, and what it reads again.

    waiting.py PATH_TO_QUORUMOR [unittest's arguments]
"""
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import unittest
from unittest import mock

from agents import Place, die_with_parent, end_well_on_signals, free_port, wait

PROGRAM = os.path.abspath(sys.argv.pop(1))


class Waiting(unittest.TestCase):
    def setUp(self):
        p = self.p = Place(PROGRAM)
        self.addCleanup(p.close)
        p.authority()
        p.node("hub", roles=["keymaster"])
        p.bind_words("hub")
        self.file = p.path("invitation")
        self.nobody = f"127.0.0.1:{free_port()}"

    def start_hub(self):
        self.p.start("hub", bootstrap=True)
        wait(lambda: self.p.ask("hub", "status"), 10)

    def invite(self, introducer, *more, out=None):
        return json.loads(self.p.run("authority", "invite", "--authority", self.p.path("authority"), "--json",
                                     "--introduce", introducer, "--out", out or self.file, *more))["id"]

    def write(self, name, text):
        path = pathlib.Path(self.p.path(name))
        path.write_text(text, encoding="ascii")
        path.chmod(0o600)
        return str(path)

    def start(self, name, *more):
        return self.p.start(name, more=["--invitation", self.file, "--name", name, *more])

    def admission(self, name):
        return (self.p.ask(name, "status") or {}).get("admission", {})

    def start_waiting(self, *more):
        self.invite(self.nobody)
        agent = self.start("web", *more)
        wait(lambda: "refused" in self.admission("web").get("reason", ""), 10)
        return agent

    def wait_until_joined(self, name):
        wait(lambda: self.p.all_alive_of(["hub", name]), 20)

    def test_a_start_that_fails_spends_no_use(self):
        p = self.p
        self.start_hub()
        self.invite(p.address("hub"), "--uses", "1")
        taken, free = p.address("hub"), f"127.0.0.1:{free_port()}"
        for name, file in [("socket", "agent.sock"), ("tags", "tags"), ("verdicts", "verdicts"),
                           ("generation", "generation")]:
            p.run("node", "init", "--dir", p.path(name))
            self.write(f"{name}/{file}", "damaged")
        p.run("node", "init", "--dir", p.path("sealed"), "--passphrase-file", self.write("secret", "a b c d e f g h"))
        failures = [("port", taken, [], "in use"),
                    ("http", free, ["--http", taken], "--http"),
                    ("serf", free, ["--serf-rpc", taken], "--serf-rpc"),
                    ("advertise", free, ["--advertise", "[::1]:7947"], "--advertise"),
                    ("database", free, ["--config", self.write("asn.toml", 'asn_database = "/none"')], "/none"),
                    ("d" * 100, free, [], "shorter --dir"),
                    ("socket", free, [], "in the way"),
                    ("tags", free, [], "damaged"),
                    ("verdicts", free, [], "damaged"),
                    ("generation", free, [], "damaged"),
                    ("sealed", free, [], "passphrase")]
        for name, bind, more, says in failures:
            with self.subTest(name):
                done = p.call("agent", "--dir", p.path(name), "--bind", bind, "--invitation", self.file, "--name",
                              name[:10], *more)
                self.assertIn(says, done.stderr)
                self.assertFalse(os.path.exists(p.path(name + "/credential")))
        self.start("sound")
        self.wait_until_joined("sound")

    def test_a_passphrase_from_a_pipe_is_read_once(self):
        p = self.p
        self.start_hub()
        self.invite(p.address("hub"))
        words = p.agent_words("web", more=["--invitation", self.file, "--name", "web", "--passphrase-file", "-"])
        with open(p.path("web.log"), "wb") as log:
            p.agents["web"] = subprocess.Popen(words, stdin=subprocess.PIPE, stderr=log, preexec_fn=die_with_parent)
        with p.agents["web"].stdin as pipe:
            pipe.write(b"a b c d e f g h\n")
        self.wait_until_joined("web")

    def public_key(self, name):
        return self.p.run("node", "public-key", "--dir", self.p.path(name))

    def test_a_copy_of_a_waiting_node_gets_its_own_key(self):
        p = self.p
        sealed = ["--passphrase-file", self.write("secret", "a b c d e f g h")]
        image = self.start_waiting(*sealed)
        image.terminate()
        image.wait(10)
        key = self.public_key("web")
        shutil.copytree(p.path("web"), p.path("copy"))
        self.start_hub()
        self.invite(p.address("hub"), "--uses", "2")
        for name in ("copy", "web"):
            self.start(name, *sealed)
            self.wait_until_joined(name)
        self.assertEqual(self.public_key("web"), key)
        self.assertNotEqual(self.public_key("copy"), key)
        self.assertTrue(json.loads(p.run("node", "show", "--json", "--dir", p.path("copy")))["sealed"])

    def test_a_copy_of_an_admitted_or_given_key_is_kept_and_refused(self):
        p = self.p
        self.start_hub()
        self.invite(p.address("hub"), "--uses", "3")
        self.start("web")
        self.wait_until_joined("web")
        for original, copy in (("web", "admitted"), ("hub", "given")):
            os.mkdir(p.path(copy), 0o700)
            for file in {"identity", "applicant"} & set(os.listdir(p.path(original))):
                shutil.copy(p.path(f"{original}/{file}"), p.path(copy))
            self.start(copy)
            wait(lambda: "key belongs to a member of another name" in self.admission(copy).get("reason", ""), 10)
            self.assertEqual(self.public_key(copy), self.public_key(original))

    def test_commands(self):
        p = self.p
        agent = self.start_waiting()
        status = p.call("status", "--dir", p.path("web"))
        self.assertEqual(status.returncode, 1)
        self.assertRegex(status.stdout, f"reason +{self.nobody}: .*refused")
        status = json.loads(p.call("status", "--json", "--dir", p.path("web")).stdout)
        self.assertEqual((status["joined"], [seed["address"] for seed in status["seeds"]]), (False, [self.nobody]))
        for words in (["check"], ["members"], ["events"], ["leader"], ["keys", "list"], ["event", "deploy"],
                      ["wait", "--timeout", "200ms"]):
            done = p.call(*words, "--dir", p.path("web"))
            self.assertEqual((done.returncode, done.stdout), (1, ""), words)
            self.assertRegex(done.stderr,
                             f"^quorumor: (after 200ms: )?this node is not admitted yet: {self.nobody}.*\\n$")

        for name, bind, says in [("web", f"127.0.0.1:{free_port()}", "already running"),
                                 ("other", p.address("web"), "in use")]:
            second = p.call("agent", "--dir", p.path(name), "--bind", bind, "--invitation", self.file, "--name", name)
            self.assertIn(says, second.stderr)
        self.assertIn("had not joined", p.run("leave", "--dir", p.path("web")))
        self.assertEqual(agent.wait(10), 0)

    def test_wait_ends_when_the_node_has_joined(self):
        p = self.p
        self.invite(p.address("hub"))
        self.start("web")
        wait(lambda: self.admission("web"), 10)
        with subprocess.Popen([PROGRAM, "wait", "--members", "2", "--dir", p.path("web")],
                              stdout=subprocess.DEVNULL) as waiter:
            self.start_hub()
            self.assertEqual(waiter.wait(), 0)
        self.assertEqual(self.admission("web"), {})

    def test_the_service_manager_hears_of_it(self):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            manager.bind(self.p.path("notify"))
            manager.settimeout(30)

            def until(start):
                while not manager.recv(4096).decode().startswith(start):
                    pass

            with mock.patch.dict(os.environ, NOTIFY_SOCKET=self.p.path("notify"), WATCHDOG_USEC="200000"):
                self.invite(self.nobody)
                agent = self.start("web")
            for told in ("READY=1", f"STATUS=not admitted yet: {self.nobody}", "WATCHDOG=1", "WATCHDOG=1"):
                until(told)
            manager.setblocking(False)
            agent.terminate()
            self.assertEqual(agent.wait(10), 0)

    def test_a_reload_adds_a_join_address_and_tags(self):
        self.start_hub()
        agent = self.start_waiting("--config", self.write("web.toml", ""))
        self.write("web.toml", f'join = ["{self.p.address("hub")}"]\n[tags]\nrole = "web"\n')
        agent.send_signal(signal.SIGHUP)
        self.wait_until_joined("web")
        self.assertEqual(self.p.ask("web", "status")["tags"], {"role": "web"})

    def test_it_reads_a_new_invitation_and_keeps_the_old_one_until_then(self):
        self.start_hub()
        self.start_waiting()
        first = self.admission("web")["invitation"]
        self.invite(self.p.address("hub"), "--name", "db-*")
        wait(lambda: "cannot be used: name not allowed" in self.p.log("web"), 10)
        self.assertEqual(self.admission("web")["invitation"], first)
        self.invite(self.p.address("hub"))
        self.wait_until_joined("web")

    def test_it_takes_a_credential_that_is_installed_meanwhile(self):
        p = self.p
        self.start_hub()
        self.start_waiting()
        p.run("authority", "admit", "--authority", p.path("authority"), "--name", "web", "--dir", p.path("web"),
              "--introduce", p.address("hub"))
        self.wait_until_joined("web")

    def test_other_pools_run_meanwhile_and_their_failure_spends_no_use(self):
        p = self.p
        p.authority("lan-authority", label="lan")
        p.node("lan", authority="lan-authority", roles=["keymaster"])
        self.invite(p.address("hub"))

        def words(lan_address):
            pools = [f'name = "wan"\ndir = "{p.path("web")}"\nbind = ["{p.bind_words("web")[1]}"]\n'
                     f'invitation = "{self.file}"\n',
                     f'name = "lan"\ndir = "{p.path("lan")}"\nbind = ["{lan_address}"]\n']
            rule = '[[forward]]\nfrom = "lan"\nto = "wan"\nevents = ["deploy"]\n'
            config = self.write("pools.toml", 'name = "web"\n' + "".join("[[pool]]\n" + one for one in pools) + rule)
            return ["agent", "--config", config, "--bootstrap", "--pool", "lan"]

        self.start_hub()
        self.assertIn("in use", p.call(*words(p.address("hub"))).stderr)
        self.assertFalse(os.path.exists(p.path("web/credential")))
        p.run("leave", "--dir", p.path("hub"))
        p.agents["hub"].wait(10)
        with open(p.path("web.log"), "wb") as log:
            p.agents["web"] = subprocess.Popen([PROGRAM, *words(p.bind_words("lan")[1])], stderr=log,
                                               preexec_fn=die_with_parent)
        p.run("wait", "--dir", p.path("lan"))
        self.assertTrue(self.admission("web"))
        self.start_hub()
        self.wait_until_joined("web")
        self.assertIn("Left the pool wan.", p.run("leave", "--dir", p.path("lan")))
        self.assertEqual(p.agents["web"].wait(10), 0)

    def test_a_pool_that_is_refused_ends_alone(self):
        p = self.p
        p.authority("lan-authority", label="lan")
        p.node("lan", authority="lan-authority", roles=["keymaster"])
        self.start_hub()
        self.invite(p.address("hub"), "--uses", "1")
        self.start("first")
        self.wait_until_joined("first")
        config = self.write("pools.toml", f'name = "web"\n[[pool]]\nname = "wan"\ndir = "{p.path("web")}"\n'
                            f'bind = ["{p.bind_words("web")[1]}"]\ninvitation = "{self.file}"\n[[pool]]\nname = "lan"\n'
                            f'dir = "{p.path("lan")}"\nbind = ["{p.bind_words("lan")[1]}"]\n')
        with open(p.path("lan.log"), "wb") as log:
            p.agents["lan"] = subprocess.Popen([p.program, "agent", "--config", config, "--bootstrap", "--pool", "lan"],
                                               stderr=log, preexec_fn=die_with_parent)
        wait(lambda: "[wan] the invitation is used up" in p.log("lan"), 30)
        self.assertEqual(p.run("leave", "--dir", p.path("lan")), "Left the pool lan.\n")
        self.assertEqual(p.agents["lan"].wait(10), 1)


if __name__ == "__main__":
    end_well_on_signals()
    unittest.main()
