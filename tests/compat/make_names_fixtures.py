#!/usr/bin/env python3
"""Records the files that came with release 0.6: make_names_fixtures.py RELEASE PROGRAM.

It writes tests/compat/RELEASE/stored_names/, a cluster that was killed as a whole:

  n1      keymaster         four runs wait in `pending`, with the credentials that signed their events
  n2      keymaster         began epoch 2 while it was alone, so it has the file `isolation`
  n3      role ops          the ledger has a renewal without that role, and keeps the earlier credential
  n4, n5  invited           both have sent an event; no node has seen `n5.closed`, which voids the admission of n5
  n6, n7  both named web    n6 has left, and is a namesake in the ledger
  n8, n9  one private key   each keymaster admitted one of them while the other was off
  n10     not admitted yet  it has generated its key, so it has the file `applicant`

n12 and n13 are a second cluster. After n13 stopped, a standby named the root, and n12 entered term 2. So n13 can
follow only with the records in n12's `root-endorsements`.

`expected.json` has the members' ids, and the public key of n10.
"""
import json
import os
import pathlib
import shutil
import sys

from release import CENTURY, CONFIG, HERE, PATIENCE, Cluster, wait

ROLES = {"n1": "keymaster", "n2": "keymaster", "n3": "ops"}
# The handler does not finish until the file NODEDIR.go exists. It runs for one event at a time.
RULES = """[[handler]]
on = "user"
timeout = "10m"
shell = '''until [ -e "$QUORUMOR_DIR.go" ]; do [ -d "$QUORUMOR_DIR" ] || exit; sleep 0.1; done
echo "$(cat)" >> "$QUORUMOR_DIR.got"'''
[[allow]]
on = "user:pair"
from = ["role:keymaster", "role:ops"]
signers = 2
"""


def form(c: Cluster) -> None:
    c.authority(label="compat")
    c.write("agent.toml", CONFIG + RULES)
    for name, role in ROLES.items():
        c.at(name, "node", "init")
        c.by("authority", "admit", "--name", name, "--role", role, "--dir", c.path(name), *CENTURY)
        c.up(name, join=[] if name == "n1" else ["n1"], bootstrap=name == "n1")
    c.formed(list(ROLES))
    c.by("authority", "invite", "--uses", "20", "--expires", "87600h", "--introduce", c.address("n1"),
         "--introduce", c.address("n2"), "--out", c.path("invitation"), *CENTURY)


def invite(c: Cluster, node: str, name: str, keymaster: str) -> str:
    """Returns the new member's id, once the keymaster has stored it."""
    c.up(node, more=["--invitation", c.path("invitation"), "--name", name])
    wait(lambda: (c.ask(node, "status") or {}).get("joined"), PATIENCE)
    member = c.ask(node, "status")["id"]
    wait(lambda: pathlib.Path(c.path(f"{keymaster}/members")).exists()
         and bytes.fromhex(member) in c.read(f"{keymaster}/members"), 3 * PATIENCE)
    return member


def queue_runs(c: Cluster) -> None:
    pending = pathlib.Path(c.path("n1/pending"))
    for senders, name, payload in ((["n2"], "deploy", "direct"), (["n5"], "deploy", "voided"),
                                   (["n4"], "deploy", "invited"), (["n2", "n3"], "pair", "two-signers")):
        size = pending.stat().st_size if pending.exists() else 0
        for sender in senders:
            c.at(sender, "event", name, payload)
        wait(lambda: pending.exists() and pending.stat().st_size > size, 3 * PATIENCE)


def rotate_alone(c: Cluster, name: str) -> None:
    wait(lambda: sum(one["state"] in ("alive", "suspect") for one in c.ask(name, "members")) == 1, PATIENCE)
    c.may_rotate(name)
    done = c.call("keys", "rotate", "--keep", "--timeout", "3s", "--dir", c.path(name))  # nobody can confirm it
    wait(lambda: pathlib.Path(c.path(f"{name}/isolation")).exists(), PATIENCE, f"the isolation, after {done}")


def share_key(c: Cluster) -> dict[str, str]:
    for name in ("n1", "n3", "n4", "n5", "n7"):
        c.crash(name)
    ids = {"n8": invite(c, "n8", "n8", "n2")}
    c.crash("n8")
    rotate_alone(c, "n2")
    c.crash("n2")
    os.mkdir(c.path("n9"), 0o700)
    shutil.copy(c.path("n8/identity"), c.path("n9"))
    c.up("n1")
    c.up("n3")
    c.formed(["n1", "n3"])
    return ids | {"n9": invite(c, "n9", "n9", "n1")}


def name_root_by_standby(c: Cluster) -> None:
    c.authority("first")
    for name in ("n12", "n13"):
        c.at(name, "node", "init")
        c.by("first", "admit", "--name", name, "--role", "keymaster", "--dir", c.path(name), *CENTURY)
        c.up(name, join=[] if name == "n12" else ["n12"], bootstrap=name == "n12")
    wait(lambda: all(c.has_stored_members(name, 1) for name in ("n12", "n13")), 3 * PATIENCE)
    c.crash("n13")
    c.by("first", "endorse", "--out", c.path("standby"))
    c.run("root", "keygen", "--key", c.path("key1"))
    c.by("standby", "root", "--threshold", "1", c.path("key1.pub"), "--out", c.path("root.order"))
    c.call("apply", c.path("root.order"), "--timeout", "1s", "--dir", c.path("n12"))  # n13 cannot confirm it
    order = c.path("term2.order")
    c.run("root", "propose", "--planned", "--authority", c.path("standby"), "--from", c.path("n12"),
          "--new-authority", c.path("second"), "--out", order)
    c.run("root", "sign", order, "--key", c.path("key1"))
    c.call("apply", order, "--timeout", "1s", "--dir", c.path("n12"))
    wait(lambda: c.term("n12").get("number") == 2 and pathlib.Path(c.path("n12/root-endorsements")).exists(), PATIENCE)


def main(release: str, program: str) -> None:
    c = Cluster(program, release)
    form(c)
    ids = {node: invite(c, node, name, "n1") for node, name in (("n4", "n4"), ("n5", "n5"), ("n6", "web"))}
    c.down("n6")
    ids["n7"] = invite(c, "n7", "web", "n1")
    c.formed(["n1", "n2", "n3", "n4", "n5"])
    queue_runs(c)
    ids |= share_key(c)
    for name in ("n1", "n3", "n9"):
        c.crash(name)
    for keymaster in ("n1", "n2"):
        c.by("authority", "learn", "--from", c.path(keymaster))
    c.by("authority", "renew", "n3", "--remove-role", "ops", "--out", c.path("n3.renewed"), *CENTURY)
    # A copy signs the closure, so that the stored ledger does not know it.
    shutil.copytree(c.path("authority"), c.path("copy"))
    (invitation,) = json.loads(c.by("copy", "invitations", "--json"))["invitations"]
    c.by("copy", "close", invitation["id"], "--from", c.path("n1"), "--except", "n5", "--out", c.path("n5.closed"))
    shutil.rmtree(c.path("copy"))
    c.start("n10", more=["--config", c.path("agent.toml"), "--invitation", c.path("invitation"), "--name", "n10"])
    wait(lambda: "admission" in c.call("status", "--json", "--dir", c.path("n10")).stdout, PATIENCE)
    assert pathlib.Path(c.path("n10/applicant")).exists()
    name_root_by_standby(c)
    c.write("expected.json", json.dumps({"ids": ids, "applicant": c.public_key("n10")}, indent=1) + "\n")
    c.save(HERE / release / "stored_names")


if __name__ == "__main__":
    main(*sys.argv[1:])
