#!/usr/bin/env python3
"""Hybrid TLS and the feature post-quantum, with real agents and two versions of OpenSSL.

    post_quantum.py PATH_TO_QUORUMOR [unittest's arguments]

The program must load OpenSSL as a shared library. If the system's lacks ML-KEM, the test uses the one under
$QUORUMOR_OPENSSL, by default build/openssl (scripts/prepare --with-ml-kem). Without either it exits 77.
"""
import json
import os
import pathlib
import shlex
import subprocess
import sys
import unittest

from agents import Place, end_well_on_signals, wait

PROGRAM = os.path.abspath(sys.argv.pop(1))
ROOT = pathlib.Path(__file__).resolve().parents[3]
PREFIX = pathlib.Path(os.environ.get("QUORUMOR_OPENSSL") or ROOT / "build/openssl")
GROUP = "X25519MLKEM768"
REASON = r"has the feature post-quantum, but this node's OpenSSL 3\.\S+ lacks X25519MLKEM768; run this node with"


def has_ml_kem(openssl):
    try:
        listed = subprocess.run([openssl, "list", "-kem-algorithms"], capture_output=True, text=True, timeout=60)
    except OSError:
        return False
    return GROUP in listed.stdout


IS_SYSTEM_NEW = has_ml_kem("openssl")
OPENSSL = "openssl" if IS_SYSTEM_NEW else str(PREFIX / "bin/openssl")


class PostQuantum(unittest.TestCase):
    def setUp(self):
        self.place = p = Place(PROGRAM)
        self.addCleanup(p.close)
        self.new = PROGRAM if IS_SYSTEM_NEW else p.path("with-ml-kem")
        pathlib.Path(p.path("with-ml-kem")).write_text(
            f'#!/bin/sh\nLD_LIBRARY_PATH={shlex.quote(str(PREFIX / "lib"))} exec {shlex.quote(PROGRAM)} "$@"\n')
        os.chmod(p.path("with-ml-kem"), 0o700)
        pathlib.Path(p.path("agent.toml")).write_text("[bootstrap]\nepoch_interval_min = '1s'\n")
        p.authority()
        p.node("n1", roles=["keymaster"])
        p.node("n2")
        self.start("n1", self.new, bootstrap=True, more=["--config", p.path("agent.toml")])
        wait(lambda: p.ask("n1", "status"), 10)
        self.start("n2", self.new, join=["n1"])
        wait(lambda: p.all_alive(["n1", "n2"]), 20)
        self.order = p.path("post-quantum.order")
        p.run("authority", "enable", "post-quantum", "--authority", p.path("authority"), "--out", self.order)

    def start(self, name, program, **options):
        self.place.program = program
        agent = self.place.start(name, **options)
        self.place.program = PROGRAM
        return agent

    def stop(self, name):
        self.place.agents[name].terminate()
        self.place.agents[name].wait(60)

    def at(self, name, *words):
        return self.place.call(*words, "--dir", self.place.path(name))

    def tls(self, name):
        return (self.place.ask(name, "status") or {}).get("tls", {})

    def handshake(self, name, groups):
        done = subprocess.run([OPENSSL, "s_client", "-connect", self.place.address(name), "-alpn", "quorumor/1",
                               "-groups", groups], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, errors="replace", timeout=60)
        return done.stdout

    def doctor(self, name, program):
        p = self.place
        done = subprocess.run([program, "doctor", "--dir", p.path(name), *p.bind_words(name), "--join", p.address("n1"),
                               "--json"], capture_output=True, text=True, timeout=60)
        return done.returncode, {found["subject"]: found["text"] for found in json.loads(done.stdout)["findings"]}

    def wait_for_reason(self, name):
        wait(lambda: "but this node's OpenSSL" in self.place.log(name), 30, f"the reason in the log of {name}")
        self.assertRegex(self.place.log(name), REASON)

    def test_the_order_requires_hybrid_tls_and_replaces_the_key(self):
        p = self.place
        self.assertEqual(self.tls("n2")["key_exchange"], "hybrid")
        self.assertIn("ALPN protocol: quorumor/1", self.handshake("n2", "X25519:P-256"))
        self.assertIn(f"group: {GROUP}", self.handshake("n2", f"X25519:{GROUP}"))

        self.assertIn("quorumor keys rotate", p.run("apply", self.order, "--dir", p.path("n1")))
        wait(lambda: self.tls("n2").get("key_exchange") == "post-quantum", 20)
        self.assertIn("not post-quantum yet", self.at("n2", "status").stdout)
        self.assertIn("alert insufficient security", self.handshake("n2", "X25519:P-256"))
        self.assertIn(f"group: {GROUP}", self.handshake("n2", f"X25519:{GROUP}"))

        wait(lambda: (p.ask("n2", "status") or {}).get("epoch") == "2", 40, "the keymaster's own rotation")
        p.run("keys", "retire", "1", "--dir", p.path("n1"))
        wait(lambda: all(self.tls(name).get("classical_keys") == 0 for name in ("n1", "n2")), 30)
        self.assertNotIn("not post-quantum yet", self.at("n2", "status").stdout)
        self.assertEqual(p.ask("n1", "status")["counters"]["keys_given"], "0")

        self.stop("n2")
        self.start("n2", self.new)
        wait(lambda: self.tls("n2"), 10)
        self.assertIn("alert insufficient security", self.handshake("n2", "X25519:P-256"))
        p.node("n3")
        code, findings = self.doctor("n3", self.new)
        self.assertEqual(code, 0, findings)
        self.assertRegex(findings["tls"], f"^hybrid: .* has {GROUP}$")

    @unittest.skipIf(IS_SYSTEM_NEW, "this machine has no OpenSSL without ML-KEM")
    def test_a_node_with_an_old_openssl_is_told_why_it_is_refused(self):
        p = self.place
        for name in ("running", "stopped"):
            p.node(name)
            self.start(name, PROGRAM, join=["n1"])
        wait(lambda: p.all_alive(["n1", "n2", "running", "stopped"]), 20)
        wait(lambda: all(member["release"] for member in p.states("n1").values()), 20)
        header, *rows = [line.split() for line in self.at("n1", "members", "--detailed").stdout.splitlines()]
        self.assertEqual({row[0]: row[header.index("TLS")] for row in rows},
                         {"n1*": "hybrid", "n2": "hybrid", "running": "classical", "stopped": "classical"})
        self.stop("stopped")
        wait(lambda: p.states("n1")["stopped"]["state"] == "left", 20)

        self.assertRegex(self.at("running", "apply", self.order).stderr, "needs the feature post-quantum, but")
        self.assertRegex(self.at("n1", "apply", self.order).stderr, r"post-quantum: running \(its OpenSSL\);")
        forced = json.loads(p.run("apply", self.order, "--force", "--json", "--dir", p.path("n1")))
        self.assertEqual(sorted(forced["too_old"]), ["running", "stopped"])
        wait(lambda: self.tls("n2").get("key_exchange") == "post-quantum", 20)
        self.wait_for_reason("running")
        self.start("stopped", PROGRAM, join=["n1"])
        self.wait_for_reason("stopped")

        p.node("newcomer")
        code, findings = self.doctor("newcomer", PROGRAM)
        self.assertEqual(code, 1)
        self.assertRegex(findings["seed"], REASON)
        p.run("authority", "invite", "--authority", p.path("authority"), "--introduce", p.address("n1"),
              "--out", p.path("invitation"))
        invited = ["--invitation", p.path("invitation"), "--name", "invited"]
        self.start("invited", PROGRAM, more=invited)
        self.wait_for_reason("invited")

        for name, options in (("stopped", {"join": ["n1"]}), ("invited", {"more": invited})):
            self.stop(name)
            self.start(name, self.new, **options)
        wait(lambda: p.all_alive_of(["n1", "n2", "stopped", "invited"]), 30)
        self.stop("n2")
        self.assertEqual(self.start("n2", PROGRAM).wait(60), 1)
        self.assertIn("this cluster needs the feature post-quantum, but this node's OpenSSL", p.log("n2"))


if __name__ == "__main__":
    if not has_ml_kem(OPENSSL):
        print("skipped: no OpenSSL with ML-KEM; install micromamba and run `scripts/prepare --with-ml-kem`")
        sys.exit(77)
    end_well_on_signals()
    unittest.main()
