#!/usr/bin/env python3
"""Agents that find their own addresses, each in a network namespace. Exits 77 where namespaces are not allowed.

    own_address.py PATH_TO_QUORUMOR
"""
import os
import sys
import unittest
from unittest import mock

import agents
import networks

PROGRAM = sys.argv.pop(1)
NARROW_OPENSSL = """openssl_conf = main
[main]
ssl_conf = ssl
[ssl]
system_default = policy
[policy]
SignatureAlgorithms = ECDSA+SHA256:rsa_pss_rsae_sha256
Ciphersuites = TLS_AES_128_CCM_SHA256
CipherString = DEFAULT@SECLEVEL=4
Protocol = -TLSv1.3
"""


class Hosts(agents.Place):
    def bind_words(self, name):
        return []

    def address(self, name):
        return NETWORK.address(name)

    def launch(self, name, *flags):
        NETWORK.add(name)
        self.node(name, roles=["keymaster"])
        is_first = not self.agents
        self.start(name, join=[] if is_first else [next(iter(self.agents))], bootstrap=is_first,
                   more=("--preset", "local", *flags), preexec=NETWORK.enter(name))
        agents.wait(lambda: self.all_alive(list(self.agents)), 20)


class OwnAddress(unittest.TestCase):
    def setUp(self):
        self.hosts = Hosts(PROGRAM)
        self.addCleanup(self.hosts.close)
        self.hosts.authority()

    def test_no_bind_a_wildcard_and_an_interface_are_enough(self):
        self.hosts.launch("a1")
        self.hosts.launch("a2", "--bind", "0.0.0.0")
        self.hosts.launch("a3", "--bind", "eth0")
        for name, member in self.hosts.states("a1").items():
            self.assertEqual(member["endpoints"], [NETWORK.address(name)])

    def test_the_hosts_openssl_policy_does_not_prevent_a_join(self):
        self.hosts.launch("c1")
        with open(self.hosts.path("openssl.cnf"), "w", encoding="ascii") as file:
            file.write(NARROW_OPENSSL)
        with mock.patch.dict(os.environ, OPENSSL_CONF=file.name):
            self.hosts.launch("c2")


if __name__ == "__main__":
    agents.end_well_on_signals()
    try:
        NETWORK = networks.Namespaces()
    except networks.Refused as why:
        print(f"skipped: {why}")
        sys.exit(77)
    unittest.main()
