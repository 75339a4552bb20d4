#!/usr/bin/env python3
"""The package under systemd, with the manual's own commands and units. scripts/package-test runs it.

    systemd.py BASE_SYSTEM DEB [STEP...]

It first deploys four durable machines and an invited one as docs/guide/deploy.md says. Each step in STEPS then starts
from a healthy cluster and leaves one.
"""
import os
import shutil
import sys
import time

from machines import SystemdMachine  # puts tests/e2e on the path
from agents import Place, end_well_on_signals, wait
from documents import blocks, procedure
from production import Page, settings_of
from three_hosts import Hosts

CONFIG = "/etc/quorumor/agent.toml"
AS_AGENT = "sudo -u quorumor quorumor"


def block(page, language, word):
    found, = (b.text for b in blocks(f"docs/{page}.md") if b.language == language and word in b.text)
    return found


def show(machine, key, unit="quorumor"):
    return machine.run(f"systemctl show --value --property {key} {unit}").strip()


def until(machine, commands, seconds=120):
    """Each look starts several processes, so it looks only twice a second."""
    deadline = time.monotonic() + seconds
    while not machine.succeeds(commands):
        assert time.monotonic() < deadline, f"{machine.name} waited in vain for: {commands}"
        time.sleep(0.5)


def prints(machine, command, pattern):
    until(machine, f"{{ {command}; }} > printed && grep -E -- '{pattern}' printed")


def drop_in(machine, settings):
    machine.run("mkdir -p /etc/systemd/system/quorumor.service.d")
    machine.write("/etc/systemd/system/quorumor.service.d/test.conf", f"[Service]\n{settings}\n")
    machine.run("systemctl daemon-reload")


class Fleet:
    def __init__(self, base, package):
        self.base, self.package = base, package
        self.network, self.place, self.all = Hosts(), Place(None), []
        self.durable, self.web, self.page = [], None, None

    def close(self):
        for machine in self.all:
            machine.close()
        self.place.close()
        self.network.close()

    def install(self, name):
        machine = SystemdMachine(self.network, self.place, name, self.base)
        self.all.append(machine)
        machine.boot()
        shutil.copy(self.package, machine.directory)
        machine.run(block("guide/deploy", "sh", "apt-get install"))
        assert (show(machine, "ActiveState"), show(machine, "UnitFileState")) == ("inactive", "disabled")
        return machine

    def members(self):
        return [*self.durable, self.web]

    def is_healthy(self):
        for machine in self.members():
            until(machine, "quorumor wait --members 5 && quorumor check")
            machine.run_until_shown(self.page.check)
            wait(machine.knows_the_servers, 120)

    def deploy(self):
        *self.durable, self.web, offline = map(self.install, ("k1", "k2", "k3", "k4", "web-1", "offline"))
        self.page = Page(offline)
        self.page.deploy(self.durable, [self.web])
        self.page.check.shown = self.page.check.shown.replace("SINCE", "SINCE...")  # later steps add columns
        prints(self.web, "systemctl status quorumor", "Status: .*5 alive")
        agent = self.web.run(f"cat /proc/{show(self.web, 'MainPID')}/status")
        assert "Seccomp:\t2" in agent and "CapBnd:\t0000000000000000" in agent, agent

    def commands_need_no_dir(self):
        for command in ("quorumor", AS_AGENT):
            prints(self.web, f"{command} members", r"^web-1\* +alive")
        self.web.run(f"{AS_AGENT} node show")
        assert self.web.run("find /var/lib/quorumor ! -user quorumor") == "", "root's commands left files"

    def reload(self):
        web, process = self.web, show(self.web, "MainPID")
        assert not web.succeeds("test -e /usr/bin/kill"), "the test needs a system without procps"
        web.configure(settings_of(self.page.invited) + "log_level = 'lowd'\n")
        assert not web.succeeds("systemctl reload quorumor")
        prints(web, "journalctl -u quorumor", "lowd")
        web.configure(settings_of(self.page.invited) + "tags.rack = 'seven'\n[[handler]]\non = 'user:try'\n"
                      "shell = 'touch /etc/quorumor/escaped; touch /var/lib/quorumor/handled'\n")
        web.run("chown quorumor /etc/quorumor; systemctl reload quorumor")
        prints(self.durable[0], "quorumor members --json", "seven")
        self.durable[0].run("quorumor event try")
        until(web, "rm /var/lib/quorumor/handled")
        assert not web.succeeds("test -e /etc/quorumor/escaped"), "a handler wrote outside the sandbox"
        web.run("chown root /etc/quorumor")
        assert show(web, "MainPID") == process

    def invalid_file_at_a_start(self):
        web = self.web
        web.run(f"cp {CONFIG} good; echo 'nonsense' >> {CONFIG}")
        assert not web.succeeds("systemctl restart quorumor")
        assert (show(web, "ActiveState"), show(web, "ExecMainStatus")) == ("failed", "2"), "systemd must not retry"
        web.run(f"cp good {CONFIG}; systemctl start quorumor")

    def watchdog(self):
        self.web.run(f"kill -STOP {show(self.web, 'MainPID')}")
        prints(self.web, "journalctl -u quorumor", "Failed with result .watchdog")
        until(self.web, "systemctl is-active quorumor")
        assert [show(machine, "NRestarts") for machine in self.members()] == ["0", "0", "0", "0", "1"]

    def busy_port_at_a_start(self):
        """The unit retries a runtime error without a limit, so the agent returns once its port is free."""
        web = self.web
        drop_in(web, "RestartSec=50ms")
        web.run("systemctl stop quorumor; systemd-run --unit busy --socket-property ListenDatagram=7947 sleep infinity")
        assert not web.succeeds("systemctl start quorumor")
        prints(web, "journalctl -u quorumor", "7947.*in use")
        until(web, "test $(systemctl show --value --property NRestarts quorumor) -ge 70")
        web.run("systemctl stop busy.socket; systemctl stop busy.service || true")
        until(web, "systemctl is-active quorumor")
        drop_in(web, "")

    def upgrade(self):
        k1, offline = self.durable[0], self.page.offline
        offline.run("dpkg-deb --raw-extract quorumor_*.deb newer; sed -i '/^Version:/s/$/.1/' newer/DEBIAN/control\n"
                    "dpkg-deb -Znone --build newer newer.deb; apt-get install ./newer.deb")
        assert show(offline, "ActiveState") == "inactive"
        offline.give("newer.deb", k1)
        kept = f"{AS_AGENT} node public-key; quorumor tags; cat {CONFIG}; systemctl is-enabled quorumor"
        k1.run("quorumor tags --set kept=yes")
        before, process = k1.run(kept), show(k1, "MainPID")
        k1.run("apt-get install ./newer.deb")
        assert show(k1, "ActiveState") == "active" and show(k1, "MainPID") != process
        assert k1.run(kept) == before

    def credentials(self):
        """A new machine gets its invitation, and then the passphrase of its keys, from LoadCredential=."""
        machine = self.install("web-2")
        shutil.copy(os.path.join(self.page.offline.directory, "web.invitation"), machine.directory)
        drop_in(machine, "LoadCredential=invitation:/root/web.invitation")
        loaded = "/run/credentials/quorumor.service/invitation"
        machine.configure(self.page.invited.text.replace("/etc/quorumor/invitation", loaded))
        machine.run(self.page.start.text + "quorumor wait --members 6; systemctl stop quorumor")
        machine.run("install -o quorumor -m 600 <(echo tundra-ANVIL-7731-mosaic-plinth-quorum) /srv/passphrase\n"
                    f"{AS_AGENT} node seal --dir /var/lib/quorumor --passphrase-file /srv/passphrase\n"
                    "systemd-creds encrypt --name quorumor /srv/passphrase /etc/quorumor/passphrase.cred")
        drop_in(machine, "LoadCredentialEncrypted=quorumor:/etc/quorumor/passphrase.cred")
        machine.configure(settings_of(self.page.durable) + "keys.passphrase_credential = 'quorumor'\n")
        machine.run("systemctl start quorumor; quorumor wait --members 6; systemctl reload quorumor")
        machine.run("apt-get remove quorumor")
        prints(self.web, "quorumor members", "^web-2 +left")
        machine.close()

    def render(self):
        """The three recipes with their servers, also after a restart of the agent and of the machine."""
        web, backend = self.web, self.durable[2]
        backend.write("/etc/nginx/conf.d/test.conf", "server { listen 8080; return 200 'served\\n'; }\n")
        check = block("guide/health", "toml", "health_check").split("\n\n")[0] + "\n"
        backend.configure(settings_of(self.page.durable) + check)
        backend.run("systemctl enable --now nginx; systemctl reload quorumor")
        web.configure(settings_of(self.page.invited) + block("guide/health", "toml", "read_only_dir"))
        web.run("systemctl restart quorumor; systemctl enable --now nginx")
        for unit in ("backends", "member-names", "member-targets"):
            web.run(block("guide/health", "sh", f"systemctl enable --now {unit}"))
        until(web, "test -e /var/lib/backends/web.conf")
        web.write("/etc/nginx/conf.d/test.conf", block("guide/health", "nginx", "include"))
        web.write("/etc/dnsmasq.conf", block("guide/health", "ini", "hostsdir"))
        job = block("guide/health", "yaml", "job_name")
        web.write("/etc/prometheus/prometheus.yml", "scrape_configs:\n" + job)
        web.run("systemctl reload nginx; systemctl enable --now dnsmasq prometheus")
        self.is_served()

        web.run("systemctl restart quorumor")
        backend.run("systemctl stop quorumor")
        prints(web, "journalctl -u backends", "--min is 1")
        prints(web, "curl -fs localhost:8000", "^served$")
        until(web, "! getent hosts k3.cluster.internal")
        web.shut_down()
        backend.run("systemctl start quorumor")
        web.boot()
        self.is_served()
        assert {show(web, "NRestarts", unit) for unit in ("backends", "member-names", "member-targets")} == {"0"}
        web.run("systemctl disable --now backends member-names member-targets nginx dnsmasq prometheus")

    def is_served(self):
        web, address = self.web, self.durable[2].address
        web.run("echo nameserver 127.0.0.1 > /etc/resolv.conf")
        prints(web, "curl -fs localhost:8000", "^served$")
        prints(web, "getent hosts k3.cluster.internal", f"^{address} ")
        prints(web, "curl -fs localhost:9090/api/v1/targets", f"{address}:9100")

    def lead(self):
        """The job runs on one machine, and moves when that machine's agent restarts, or when it crashes."""
        for machine in self.members():
            machine.write("/usr/local/bin/report", "#!/bin/sh\nexec flock /run/lock/report sleep infinity\n")
            machine.write("/etc/systemd/system/report.service", block("guide/leader", "ini", "quorumor lead"))
            machine.run("chmod 755 /usr/local/bin/report; sudo systemctl enable --now report")
        first = self.job_runs(None)
        first.run("systemctl restart quorumor")
        second = self.job_runs(first)
        second.crash()
        third = self.job_runs(second)
        second.boot()
        prints(second, "journalctl -b -u report", "[Ww]ait")
        assert show(second, "NRestarts", "report") == "0"
        third.run("systemctl stop report")
        assert show(third, "Result", "report") == "success"
        for machine in self.members():
            machine.run("systemctl disable --now report")

    def job_runs(self, earlier):
        """Waits for the job on another machine than `earlier`, and returns that machine."""
        def holds_lock(machine):
            return machine.succeeds("test -e /run/lock/report && ! flock --nonblock /run/lock/report true")

        found = []

        def has_moved():
            time.sleep(0.5)
            found[:] = [machine for machine in self.members() if machine.power and holds_lock(machine)]
            assert len(found) < 2 or not all(map(holds_lock, found)), "the job runs twice"
            return len(found) == 1 and found[0] is not earlier

        wait(has_moved, 30, "the job")
        return found[0]

    def restart(self):
        for machine in (self.durable[0], self.web):
            machine.shut_down()
            prints(self.durable[1], "quorumor members", f"^{machine.name} +left")
            machine.boot()
            self.is_healthy()

    def replacement(self):
        """k2 is lost, and a new machine takes its name by docs/guide/members.md, "Replace a machine"."""
        k1, old = self.durable[:2]
        offline = self.page.offline
        old.crash()
        new = self.durable[1] = self.install("k2-new")
        k1.run("sudo -u quorumor quorumor export --dir /var/lib/quorumor --out - > cluster.export")
        k1.give("cluster.export", offline)
        _, sign, revoke, rotate = (line.replace("n2", "k2") for line in procedure("members", "Replace a machine"))
        sign = sign.replace("HOST:PORT", f"{k1.address}:7947")
        self.page.admit_durable(new, "k2", sign)
        offline.give("old-k2.revoked", k1)
        k1.run(revoke.replace("NODEDIR", "/var/lib/quorumor"))
        new.run(self.page.start.text + "quorumor wait --members 5")
        k1.run(rotate.replace("KEYMASTERDIR", "/var/lib/quorumor"))
        old.boot()
        prints(old, "systemctl show quorumor -p ActiveState", "=failed")
        assert (show(old, "ExecMainStatus"), show(old, "NRestarts")) == ("3", "0")
        old.close()

    def full_stop(self):
        """After an orderly stop and after a crash of all, three durable machines elect a leader without the fourth."""
        for stop in (SystemdMachine.shut_down, SystemdMachine.crash):
            for machine in self.members():
                stop(machine)
            for machine in (self.web, *self.durable[:3]):
                machine.boot()
            wait(self.one_of_three_has_the_lease, 30)
            self.durable[3].boot()
            self.is_healthy()

    def one_of_three_has_the_lease(self):
        """The lease needs a view quorum. `leader` alone would also answer from a stored view."""
        time.sleep(0.5)
        return any(machine.succeeds("quorumor leader --role voter --self --lease") for machine in self.durable[:3])


STEPS = ["commands_need_no_dir", "reload", "invalid_file_at_a_start", "watchdog", "busy_port_at_a_start", "upgrade",
         "render", "lead", "restart", "replacement", "full_stop", "credentials"]


def main(base, package, *steps):
    fleet = Fleet(os.path.abspath(base), os.path.abspath(package))
    try:
        for step in ("deploy", *(steps or STEPS)):
            getattr(fleet, step)()
            fleet.is_healthy()
            print("ok   ", step.replace("_", " "), flush=True)
    except AssertionError:
        for machine in fleet.all:
            if machine.shell and machine.shell.poll() is None:
                print(f"--- {machine.name}\n" + machine.run(f"{machine.LOG}; cat printed || true; echo"))
        raise
    finally:
        fleet.close()


if __name__ == "__main__":
    end_well_on_signals()
    main(*sys.argv[1:])
