#!/usr/bin/env python3
"""Machines with unusual or several addresses. Exits 77 where network namespaces are not allowed.

    host_addresses.py PATH_TO_QUORUMOR
"""
from pathlib import Path

import internet
from agents import LIBC, wait

JOIN_HANDLER = """[[handler]]
on = "member-join"
shell = 'cut -f 1,2 >> "$QUORUMOR_DIR.joins"'
"""


class HostAddresses(internet.ClusterTest):
    def add_bridge(self, name, address):
        self.network.ip(name, "link add docker0 type bridge", f"addr add {address}/16 dev docker0",
                        "link set docker0 up")

    def keep_only_ipv6(self, name, bridge_address):
        """The machine has no default route, so only its interfaces show which address is the right one."""
        self.network.add_ipv6(name)
        self.network.remove_ipv4(name)
        self.add_bridge(name, bridge_address)

    def host6(self, name):
        return self.network.address6(name)[1:].partition("]")[0]

    def told(self, name):
        """The last address that the handler has got for each member."""
        file = Path(self.cluster.path(name + ".joins"))
        return dict(line.split() for line in file.read_text(encoding="ascii").splitlines()) if file.exists() else {}

    def test_addresses_of_240_work_with_every_kind_of_bind(self):
        for number, flags in enumerate(([], ["--bind", "eth0"], ["--bind", "240.0.0.3"]), 1):
            name = f"pod{number}"
            self.network.add(name)
            self.network.unplug(name)
            self.network.hosts[name] = f"240.0.0.{number}"
            self.network.ip(name, f"addr add 240.0.0.{number}/24 dev eth0")
            self.cluster.launch(name, *flags)
        self.cluster.settle()
        self.assertEqual({name: member["endpoints"] for name, member in self.cluster.states("pod1").items()},
                         {f"pod{number}": [f"240.0.0.{number}:7947"] for number in (1, 2, 3)})
        self.assertEqual(self.cluster.query("pod3"), "")

    def test_an_address_that_members_refuse_is_never_advertised(self):
        self.network.add("odd")
        self.network.unplug("odd")
        self.network.ip("odd", "addr add 0.1.2.3/16 dev eth0", "addr add 239.1.2.3/32 dev eth0 autojoin")
        self.network.add_ipv6("odd")
        self.cluster.launch("odd")
        self.assertEqual(self.cluster.ask("odd", "status")["advertised"], [self.network.address6("odd")])

    def test_a_join_an_application_and_doctor_leave_from_the_bound_address(self):
        cluster, network = self.cluster, self.network
        cluster.launch("seed")
        binds = {}
        for name in ("member", "invited"):
            network.add(name)
            binds[name] = network.host(name) + "0"
            network.ip(name, f"addr add {binds[name]}/8 dev eth0")
            network.drop("seed", f"ip saddr {network.host(name)}")
        cluster.launch("member", "--bind", binds["member"])
        cluster.settle(30)
        # The agent has the port, so doctor takes other ports of that address.
        said = network.run("member", "sh", "-c", '"$@" || true', "sh", self.program, "doctor", "--dir",
                           cluster.path("member"), "--bind", binds["member"], "--join", network.address("seed"))
        self.assertIn(f"sees this node at {binds['member']}:", said)

        cluster.run("authority", "invite", "--authority", cluster.path("authority"), "--name", "invited", "--uses", "1",
                    "--introduce", network.address("seed"), "--out", cluster.path("invitation"))
        flags = ["--invitation", cluster.path("invitation"), "--name", "invited", "--bind", binds["invited"]]
        cluster.start("invited", more=flags, preexec=network.enter("invited"))
        wait(lambda: cluster.all_alive(["seed", "member", "invited"]), 30)

    def test_no_handler_gets_the_address_of_a_container_bridge(self):
        names = ("six1", "six2")
        for number, name in enumerate(names):
            self.keep_only_ipv6(name, f"172.{17 + number}.0.1")
            self.cluster.launch(name, settings=JOIN_HANDLER, seed_address=number and self.network.address6("six1"))
        for name in names:
            wait(lambda: self.told(name) == {other: self.host6(other) for other in names}, 30)
        self.assertEqual(self.cluster.states("six2")["six1"]["endpoints"][0], self.network.address6("six1"))

    def test_a_handler_gets_the_second_address_if_the_first_is_out_of_reach(self):
        self.network.add_ipv6("dual")
        self.cluster.launch("dual")
        self.keep_only_ipv6("six3", "172.17.0.1")
        self.cluster.launch("six3", settings=JOIN_HANDLER, seed_address=self.network.address6("dual"))
        wait(lambda: self.told("six3").get("dual") == self.host6("dual"), 30)
        self.assertEqual(self.cluster.states("six3")["dual"]["endpoints"][0], self.network.address("dual"))

    def test_the_address_that_leads_to_a_named_seed_comes_first(self):
        self.network.add_ipv6("named")
        self.cluster.launch("named")
        self.network.add_ipv6("caller")
        hosts = Path(self.cluster.path("hosts"))
        hosts.write_text(f"{self.host6('named')} seed.test\n", encoding="ascii")
        self.cluster.launch("caller", seed_address="seed.test", before=lambda: use_hosts_file(hosts))
        wait(lambda: self.cluster.ask("caller", "status")["advertised"][0] == self.network.address6("caller"), 30)


def use_hosts_file(path):
    """For preexec_fn: gives the process its own /etc/hosts."""
    new_mount_namespace, bind, recursive_private = 0x20000, 0x1000, 0x44000
    assert LIBC.unshare(new_mount_namespace) == 0
    assert LIBC.mount(b"none", b"/", None, recursive_private, None) == 0
    assert LIBC.mount(bytes(path), b"/etc/hosts", None, bind, None) == 0


if __name__ == "__main__":
    internet.ClusterTest.main()
