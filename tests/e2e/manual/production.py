#!/usr/bin/env python3
"""Runs docs/guide/deploy.md, with a network namespace and a shell for each machine.

    production.py PATH_TO_QUORUMOR

The test does what the page leaves to the reader: it copies files, presses Ctrl-C, and repeats steps for further
machines. Then the fleet loses a server, and an invited machine loses its disk.

systemd does not run here, and there is only one user. `systemctl` starts the unit's ExecStart without the sandbox, and
each machine has its /etc, /srv and /var in a directory of its own. tests/packages/systemd.py runs the same steps from
the package, under systemd.
"""
import os
import re
import shutil

from agents import end_well_on_signals, wait
from documents import PRELUDE, blocks, read, same
from three_hosts import Host, hosts_named

PAGE = "docs/guide/deploy.md"
SYSTEMCTL = """
systemctl() {
  [ "$*" = "enable --now quorumor" ]
  %s >> agent.log 2>&1 &
}
"""


def settings_of(block):
    """A configuration of the page, without its rules."""
    return block.text.partition("[[allow]]")[0]


class Machine(Host):
    LOG = "cat agent.log"

    def __init__(self, network, place, name):
        super().__init__(network, place, name)
        Host.run(self, f"exec unshare --uts sh -c 'hostname {name} && exec bash'")
        start = re.search(r"^ExecStart=/usr/local/bin/(.*)$", read("packaging/systemd/quorumor.service"), re.M).group(1)
        self.run(PRELUDE + SYSTEMCTL % start
                 + "install -d /etc/quorumor/agent.d\ninstall -d -m 700 /var/lib/quorumor")

    def here(self, text):
        text = re.sub(r"sudo (-u quorumor )?|-o quorumor -g quorumor ", "", text)
        return re.sub(r"""(?<=[ "\n])/(?=etc/|run/|srv/|var/)""", self.directory + "/", text)

    def run(self, commands):
        return super().run(self.here(commands))

    def write(self, file, text):
        self.run(f"cat > {file} <<'END OF FILE'\n{text}END OF FILE")

    def configure(self, text):
        self.write("/etc/quorumor/agent.toml", text)

    def succeeds(self, commands):
        return self.run(f"if (set -o pipefail; {commands}) > /dev/null 2>&1; then echo yes; fi") == "yes\n"

    def run_as_shown(self, block, **replacements):
        commands, shown = block.text, block.shown
        for word, real in replacements.items():
            commands, shown = commands.replace(word, real), shown.replace(word, real)
        printed = self.run(commands)
        assert same(shown, printed), f"the page shows\n{shown}but {self.name} prints:\n{printed}"
        return printed

    def run_until_shown(self, block):
        """A reader types slowly, so the block may be repeated while the machines still find each other."""
        commands = "{ " + " && ".join(block.text.splitlines()) + "; } > printed 2>&1"
        try:
            wait(lambda: self.succeeds(commands) and same(block.shown, self.run("cat printed")), 120)
        except AssertionError:
            print(self.run(f"cat printed; {self.LOG}"))
            raise

    def knows_the_servers(self):
        return self.succeeds("quorumor leader --dir /var/lib/quorumor && "
                             "curl -fs 127.0.0.1:9947/metrics | grep -x 'quorumor_keymasters_alive 4'")

    def crash(self):
        self.run("kill -9 $!; wait $! || true")

    def give(self, file, other):
        shutil.move(os.path.join(self.directory, file), other.directory)


class Page:
    """The page's blocks, and the steps that a reader takes with them."""

    def __init__(self, offline):
        self.offline = offline
        steps = [b for b in blocks(PAGE) if b.section != "Install" and b.language in ("sh", "toml")]
        (self.passphrase, self.create, self.durable, self.request, self.admit, self.install, self.bootstrap, self.start,
         self.invite, self.invited, self.join, self.delete_invitation, self.check, self.root_keys, self.name_root,
         self.publish_root, self.back_up) = steps

    def start_cluster(self, k1):
        k1.run(self.bootstrap.text.rstrip() + " > agent.log 2>&1 &")
        wait(lambda: k1.succeeds("grep 'joined the cluster' agent.log"), 60, "the first agent")
        k1.run("kill -INT %+; wait $! || { echo exit code $?; cat agent.log; false; }")

    def admit_durable(self, machine, name, sign=None):
        """`sign` replaces the page's command at the authority."""
        machine.configure(self.durable.text)
        token = re.search(r"qreq2-\S+", machine.run_as_shown(self.request)).group(0)
        if sign:
            self.offline.run(sign.replace("TOKEN", token))
        else:
            self.offline.run_as_shown(self.admit, k1=name, TOKEN=token)
        self.offline.give(f"{name}.bundle", machine)
        machine.run_as_shown(self.install, k1=name)

    def join_invited(self, machine):
        shutil.copy(os.path.join(self.offline.directory, "web.invitation"), machine.directory)
        machine.configure(self.invited.text)
        machine.run(self.join.text)

    def deploy(self, durable, invited):
        self.offline.run(self.passphrase.text)
        self.offline.run_as_shown(self.create)
        for machine in durable:
            self.admit_durable(machine, machine.name)
        self.start_cluster(durable[0])
        for machine in durable:
            machine.run(self.start.text)
        self.offline.run_as_shown(self.invite)
        for machine in invited:
            self.join_invited(machine)
        for machine in reversed(durable + invited):
            machine.run_until_shown(self.check)
            wait(machine.knows_the_servers, 120, f"a leader and four keymasters at {machine.name}")

    def protect_authority(self, member):
        self.offline.run(self.root_keys.text)
        self.offline.run_as_shown(self.name_root)
        self.offline.give("root.order", member)
        assert "Every member has it" in member.run_as_shown(self.publish_root)
        self.offline.run_as_shown(self.back_up)


def run_page(k1, k2, k3, k4, web1, web2, offline):
    page = Page(offline)
    page.deploy([k1, k2, k3, k4], [web1, web2])
    page.protect_authority(k1)
    print("ok    the page's commands give four servers, two invited machines, a root and a backup")

    assert not page.offline.succeeds(page.invite.text.replace("--passphrase-file PASSFILE", "").rstrip())
    assert not any(k2.succeeds(f"curl -fsm 5 192.0.2.{host}:9947/metrics") for host in (1, 5))
    web2.run(page.delete_invitation.text + "kill $!; wait $!\n" + page.start.text)
    web2.run_until_shown(page.check)
    print("ok    the authority is sealed, the metrics are private, and a restart needs no invitation")

    k1.crash()
    web1.crash()
    web1.run("rm -r var/lib/quorumor/*\n" + page.join.text)
    wait(lambda: web1.succeeds("quorumor leader --role voter --dir /var/lib/quorumor | grep -w 'k[234]'"), 120)
    print("ok    without k1, a machine with an empty disk is admitted and finds a new leader")


def main():
    with hosts_named(["k1", "k2", "k3", "k4", "web-1", "web-2", "offline"], Machine) as machines:
        run_page(*machines)


if __name__ == "__main__":
    end_well_on_signals()
    main()
