#!/usr/bin/env python3
"""Five members whose configurations have only handlers. A device is stolen, and then one of the two keymasters.

    no_settings.py PATH_TO_QUORUMOR

The thieves use ordinary commands. The operator follows "A stolen node" in docs/guide/recovery.md. The test mostly
waits, because a default cluster allows one rotation a minute.
"""
import json
import os
import pathlib
import shutil
import sys

from agents import Place, end_well_on_signals, wait
from documents import procedure, words_without_shell, write_passphrase
from three_hosts import run_steps

PATIENCE = 120
TRIGGERS = ["user:deploy", "query:secrets", "message:drain", "call:shell", "state:file/", "quorum:wipe"]
HANDLERS = "".join(f"""[[handler]]\non = "{on}"\nshell = 'echo "{on} $(cat)" >> "$QUORUMOR_DIR.ran"'\n"""
                   for on in TRIGGERS)


class Theft:
    def __init__(self, place):
        self.place = place
        self.honest = ["k1", "k2", "web", "db", "till"]
        self.passphrase = write_passphrase(place.path("passphrase"))
        pathlib.Path(place.path("agent.toml")).write_text(HANDLERS, encoding="utf-8")

    def authority(self, *words):
        return self.place.run("authority", *words, "--passphrase-file", self.passphrase)

    def at(self, name, *words):
        return self.place.call(*words, "--dir", self.place.path(name))

    def start(self, name, *more, join=(), bootstrap=False):
        return self.place.start(name, join, bootstrap, ["--config", self.place.path("agent.toml"), *more])

    def ran(self, name):
        file = pathlib.Path(self.place.path(f"{name}.ran"))
        return file.read_text(encoding="utf-8").splitlines() if file.exists() else []

    def status(self, name):
        return json.loads(self.at(name, "status", "--json").stdout)

    def send_all_kinds(self, sender, payload):
        """Returns the exit codes of the commands that name the receiver, which is `web`."""
        for words in (("event", "deploy"), ("event", "--quorum", "wipe"), ("state", "set", "file/app")):
            assert self.at(sender, *words, payload).returncode == 0, words
        return [self.at(sender, *words).returncode for words in (
            ("query", "secrets", payload, "--node", "web"), ("send", "web", "drain", payload),
            ("call", "web", "shell", payload))]

    def revoke(self, name):
        p = self.place
        self.honest.remove(name)
        real = {"KEYMASTERDIR": p.path("k1"), "NODEDIR": p.path("web"), "PASSFILE": self.passphrase, "n5": name,
                "n5.revoked": f"{name}.revoked", "cluster.export": f"{name}.export"}
        *steps, rotate = ([real.get(word, word) for word in words_without_shell(line)[1:]]
                          for line in procedure("recovery", "A stolen node")[:4])
        for words in steps:
            p.run(*words)
        wait(lambda: p.ask("k1", "keys")["rotation_allowed_in_ms"] == 0, PATIENCE)
        p.run(*rotate)
        wait(lambda: all(p.states(reader)[name]["state"] == "evicted" for reader in self.honest), PATIENCE)
        p.agents[name].wait(PATIENCE)

    def stays_out(self, name, refusal, *more):
        thief = self.start(name, *more, join=["k1"])
        wait(lambda: refusal in self.place.log(name), PATIENCE, f"'{refusal}' at {name}")
        thief.kill()
        thief.wait()
        for reader in self.honest:
            alive = [m["name"] for m in self.place.ask(reader, "members") if m["state"] == "alive"]
            assert set(alive) <= set(self.honest), (reader, alive)

    def five_members_form_a_cluster(self):
        p = self.place
        self.authority("init", "--label", "prod", "--out", "authority")
        for name in ("k1", "k2"):
            p.run("node", "init", "--dir", p.path(name))
            self.authority("admit", "--authority", "authority", "--name", name, "--role", "keymaster", "--dir", name)
        self.start("k1", bootstrap=True)
        wait(lambda: p.ask("k1", "status"), PATIENCE)
        self.start("k2", join=["k1"])
        self.authority("invite", "--authority", "authority", "--name", "*", "--uses", "20",
                       "--introduce", p.address("k1"), "--out", "invitation")
        for name in ("web", "db", "till"):
            self.start(name, "--invitation", p.path("invitation"), "--name", name)
        wait(lambda: p.all_alive(self.honest), PATIENCE)
        wait(lambda: all(self.status(name)["observers"]["tolerated"] == 1 for name in self.honest), PATIENCE)

    def the_stolen_device_runs_no_handler(self):
        assert self.send_all_kinds("till", "forged") == [1, 1, 1]
        assert self.send_all_kinds("k1", "genuine") == [0, 0, 0]
        others = [name for name in self.honest if name != "till"]
        for name in others:
            wait(lambda n=name: self.at(n, "state", "get", "till", "file/app").returncode == 0, PATIENCE)
            wait(lambda n=name: {"user:deploy genuine", "state:file/ genuine"} <= set(self.ran(n)), PATIENCE)
            wait(lambda n=name: "deploy of till" in self.place.log(n), PATIENCE, f"the refusal at {name}")
        assert [line for name in others for line in self.ran(name) if "forged" in line] == []

    def the_device_does_not_return(self):
        shutil.copytree("till", "till-disk", ignore=shutil.ignore_patterns("*.sock"))
        self.revoke("till")
        self.stays_out("till-disk", "revoked")
        self.stays_out("new-till", "closed", "--invitation", self.place.path("invitation"), "--name", "new-till")

    def the_stolen_keymaster_lowers_no_protection(self):
        p = self.place
        p.agents["k2"].terminate()
        p.agents["k2"].wait(PATIENCE)
        pathlib.Path("thief.toml").write_text("minimum.defense = false\n", encoding="utf-8")
        p.start("k2", ["k1"], more=["--config", p.path("thief.toml")])
        wait(lambda: p.all_alive_of(self.honest), PATIENCE)
        wait(lambda: p.ask("k2", "keys")["rotation_allowed_in_ms"] == 0, PATIENCE)
        p.run("keys", "rotate", "--defense", "off", "--beta", "0", "--dir", "k2")
        for name in ("k1", "web", "db"):
            wait(lambda n=name: not self.status(n)["protection"]["stated"]["defense"], PATIENCE)
            status = self.status(name)
            assert status["protection"]["in_force"] == status["protection"]["minimum"], status
            assert status["observers"]["tolerated"] == 1, status
            assert self.at(name, "check").returncode == 1

    def the_keymaster_does_not_return(self):
        shutil.copytree("k2", "k2-disk", ignore=shutil.ignore_patterns("*.sock"))
        self.revoke("k2")
        self.stays_out("k2-disk", "revoked")
        for name in self.honest:
            wait(lambda n=name: self.status(n)["protection"]["raise"] is None, PATIENCE)
        assert [line for name in self.honest for line in self.ran(name) if "forged" in line or "quorum" in line] == []


def main():
    theft = Theft(Place(os.path.abspath(sys.argv[1])))
    os.chdir(theft.place.root)
    run_steps(theft.five_members_form_a_cluster, theft.the_stolen_device_runs_no_handler,
              theft.the_device_does_not_return, theft.the_stolen_keymaster_lowers_no_protection,
              theft.the_keymaster_does_not_return)


if __name__ == "__main__":
    end_well_on_signals()
    main()
