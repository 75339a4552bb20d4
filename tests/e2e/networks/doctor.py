#!/usr/bin/env python3
"""`quorumor doctor` against real seeds, through routers and firewalls. Exits 77 where namespaces are not allowed.

    doctor.py PATH_TO_QUORUMOR
"""
import json
import os
import subprocess
from pathlib import Path

import internet


class Doctor(internet.ClusterTest):
    def doctor(self, name, seeds, *flags):
        """Returns the exit code, and for each subject the verdict and text of its last finding."""
        self.network.add(name)
        if not os.path.exists(self.cluster.path(name)):
            self.cluster.node(name)
        joins = [word for seed in seeds for word in ("--join", self.network.address(seed))]
        done = subprocess.run([self.program, "doctor", "--json", "--dir", self.cluster.path(name), *joins, *flags],
                              capture_output=True, text=True, timeout=60, preexec_fn=self.network.enter(name))
        verdicts = {(True, False): "ok", (True, True): "warning", (False, False): "FAILED"}
        return done.returncode, {found["subject"]: f"{verdicts[found['ok'], 'warning' in found]}: {found['text']}"
                                 for found in json.loads(done.stdout)["findings"]}

    def check(self, result, code, **patterns):
        self.assertEqual(result[0], code, result[1])
        for subject, pattern in patterns.items():
            self.assertRegex(result[1][subject], pattern)

    def test_each_kind_of_network_is_named_and_no_visitor_joins(self):
        for seed in ("a1", "a2"):
            self.cluster.launch(seed)
        self.cluster.settle()
        self.check(self.doctor("open", ["a1", "open"]), 0, seed="^ok: .* itself", udp="^ok", mtu="^ok", nat="^ok: none")

        for router, kind, ending in (("home", internet.BY_PORT, "relays$"), ("strict", internet.SYMMETRIC, "fail$")):
            self.network.add_router(router, kind)
            self.network.add_behind(router, f"in-{router}")
            self.check(self.doctor(f"in-{router}", ["a1", "a2"]), 0, udp="^ok",
                       nat=f"^ok: behind NAT.* {self.network.host(router)}:.*{ending}")

        self.network.limit_mtu("open", 1000)
        self.check(self.doctor("open", ["a1"]), 0, udp="^ok", mtu="^warning: .* those of 900 pass")
        self.network.block_udp("open")
        self.check(self.doctor("open", ["a1"]), 0, seed="^ok", udp="^warning", nat="^ok: none")
        self.network.close_tcp("a2")
        self.check(self.doctor("open", ["a2"], "--preset", "local"), 1, seed="^FAILED: .* no TCP connection")
        for seed in ("a1", "a2"):
            self.assertEqual(sorted(self.cluster.states(seed)), ["a1", "a2"])

    def test_nat_does_not_fail_the_check(self):
        self.cluster.launch("b1")
        self.network.add_router("b-router", internet.BY_PORT)
        self.network.add_behind("b-router", "b2")
        self.check(self.doctor("b2", ["b1"]), 0, nat="^ok: behind NAT")

    def test_refusals_and_missing_secrets_are_named(self):
        self.cluster.launch("c1")
        self.check(self.doctor("c1", []), 1, port="^warning: .* belongs to the running agent")
        self.cluster.authority("foreign")
        self.cluster.node("stranger", authority="foreign")
        self.check(self.doctor("stranger", ["c1"]), 1, seed="^FAILED: refused by .* another cluster")
        self.cluster.run("node", "init", "--dir", self.cluster.path("new"))
        self.check(self.doctor("new", ["c1"]), 1, credential="^FAILED", seed="^warning: .* speaks TLS")

        secret = self.cluster.path("passphrase")
        with open(os.open(secret, os.O_WRONLY | os.O_CREAT, 0o600), "w", encoding="ascii") as out:
            out.write("tundra-ANVIL-7731-mosaic-plinth-quorum\n")
        self.cluster.node("sealed")
        self.cluster.run("node", "seal", "--dir", self.cluster.path("sealed"), "--passphrase-file", secret)
        self.check(self.doctor("sealed", ["c1"]), 1, identity="^FAILED: .*passphrase", seed="^warning")
        self.check(self.doctor("sealed", ["c1"], "--passphrase-file", secret), 0, udp="^ok")

    def test_a_damaged_file_gets_the_agents_own_error_and_is_not_touched(self):
        self.cluster.launch("d1")
        self.cluster.run("state", "set", "key", "value", "--dir", self.cluster.path("d1"))
        self.cluster.run("leave", "--dir", self.cluster.path("d1"))
        folder = Path(self.cluster.path("d1"))

        def files():
            return {file: file.read_bytes() for file in folder.iterdir() if file.is_file()}
        for name in ("generation", "ring", "state", "members"):
            with self.subTest(name):
                sound = (folder / name).read_bytes()
                (folder / name).write_bytes(b"")
                before = files()
                result = self.doctor("d1", [])
                self.assertEqual(files(), before)
                if name == "members":
                    self.check(result, 0, start="^warning: .* will be set aside")
                else:
                    self.check(result, 1, start="^FAILED")
                    error = self.cluster.command("d1", "agent").stderr
                    self.assertIn(result[1]["start"].removeprefix("FAILED: "), error)
                (folder / name).write_bytes(sound)


if __name__ == "__main__":
    internet.ClusterTest.main()
