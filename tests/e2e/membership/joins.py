#!/usr/bin/env python3
"""How nodes get into a cluster without a typed address, without an authority, or by two IP versions, with real agents.

    joins.py PATH_TO_QUORUMOR
"""
import json
import os
import sys

from agents import Place, end_well_on_signals, free_port, wait

PATIENCE = 60


def alive(place, name):
    done = place.call("members", "--state", "alive", "--json", "--dir", place.path(name))
    return len(json.loads(done.stdout)) if done.returncode == 0 else 0


def check_introducers(program):
    """A node joins by the members that the authority has put into its bundle."""
    with_authority = Place(program)
    with_authority.authority()
    with_authority.node("a1", roles=["keymaster"])
    with_authority.start("a1", bootstrap=True)
    with_authority.run("node", "init", "--dir", with_authority.path("a2"))
    admit = ["authority", "admit", "--authority", with_authority.path("authority"), "--name", "a2", "--dir", with_authority.path("a2")]
    for mistyped in ("127.0.0.1:1,127.0.0.1:2", "127.0.0.1.5:1", "0.0.0.0:1"):
        refused = with_authority.call(*admit, "--introduce", mistyped)
        assert refused.returncode == 2 and f"--introduce '{mistyped}'" in refused.stderr, refused
    nobody = f"127.0.0.1:{free_port()}"
    with_authority.run(*admit, "--introduce", nobody, "--introduce", with_authority.address("a1"))
    with_authority.start("a2")
    wait(lambda: alive(with_authority, "a2") == 2, PATIENCE)
    seeds = {seed["address"]: seed["member"] for seed in with_authority.ask("a2", "status")["seeds"]}
    assert seeds == {nobody: None, with_authority.address("a1"): "a1"}, seeds
    own = with_authority.call("join", with_authority.address("a2"), "--dir", with_authority.path("a2"))
    assert own.returncode == 1 and "this node itself" in own.stdout, own
    assert with_authority.call("join", "0.0.0.0:1", "--dir", with_authority.path("a2")).returncode == 2
    with_authority.node("a3")
    with_authority.start("a3", more=["--join", nobody])
    wait(lambda: nobody in with_authority.call("status", "--dir", with_authority.path("a3")).stdout, PATIENCE)
    with_authority.run(*admit[:4], "--renew", "a3", "--introduce", with_authority.address("a1"), "--out", with_authority.path("a3.bundle"))
    with_authority.run("apply", "--dir", with_authority.path("a3"), with_authority.path("a3.bundle"))
    wait(lambda: alive(with_authority, "a3") == 3, PATIENCE)
    with_authority.close()
    print("ok    a node joins by the members that its bundle names")


def check_shared_secret(program):
    """Nodes with one passphrase form a cluster; those with another stay out."""
    place = Place(program)
    for name, secret in (("secret", "8Q2nJx5vTq0wZr7LkFh3Bd6Yp9Sm1Gc4"), ("other", "Xw7RtN2cVb9LqZ4kMh6Js1Df8Gp3Ty5A")):
        with open(os.open(place.path(name), os.O_CREAT | os.O_WRONLY, 0o600), "w") as out:
            out.write(secret + "\n")
    for name, secret in (("s1", "secret"), ("s2", "secret"), ("s3", "secret"), ("x", "other")):
        place.run("node", "init", "--dir", place.path(name), "--shared-secret-file", place.path(secret), "--name", name)
    refused = place.call("node", "init", "--dir", place.path("bad"), "--shared-secret-file", place.path("secret"),
                         "--name", "Bad Name")
    assert refused.returncode == 2 and not os.path.exists(place.path("bad")), refused
    place.start("s1", bootstrap=True)
    for name in ("s2", "s3", "x"):
        place.start(name, join=["s1"])
    wait(lambda: all(alive(place, name) == 3 for name in ("s1", "s2", "s3")), PATIENCE)
    status = json.loads(place.run("status", "--json", "--dir", place.path("s2")))
    assert status["shared_secret"] is True, status
    assert alive(place, "x") <= 1, "a node with another passphrase is in the cluster"
    wait(lambda: "another passphrase or label" in place.call("status", "--dir", place.path("x")).stdout, PATIENCE)
    place.run("authority", "init", "--shared-secret-file", place.path("secret"), "--label", "cluster", "--out", place.path("authority"))
    place.run("node", "init", "--dir", place.path("namesake"))
    place.run("authority", "admit", "--authority", place.path("authority"), "--name", "s3", "--dir", place.path("namesake"))
    place.start("namesake", join=["s1"])
    wait(lambda: alive(place, "namesake") == 4, PATIENCE)
    assert place.ask("namesake", "status")["shared_secret"] is True
    assert "member s3" in place.run("join", place.address("s3"), "--dir", place.path("namesake"))
    wait(lambda: alive(place, "s1") == 4, PATIENCE)
    for command in ("why", "sync", "rtt", "peers"):
        unclear = place.call(command, "s3", "--dir", place.path("s1"))
        assert unclear.returncode == 1 and "live members are called s3" in unclear.stderr, unclear
    namesake = place.ask("namesake", "status")["id"]
    assert "s3 has been alive" in place.run("why", namesake, "--dir", place.path("s1"))
    former = place.ask("s3", "status")["id"]
    place.run("leave", "--dir", place.path("s3"))
    wait(lambda: "has gone (left)" in place.call("rtt", former, "--dir", place.path("s1")).stderr, PATIENCE)
    wait(lambda: namesake in place.call("peers", "s3", "--json", "--dir", place.path("s1")).stdout, PATIENCE)
    place.close()
    print("ok    nodes admit themselves by a passphrase, and those with another stay out")


def check_two_ip_versions(program):
    """`four` and `six` have one IP version each. They reach `both` by that version, whichever address it names first, and
    each other by relays."""
    place = Place(program)
    place.authority()
    names = ["first", "both", "four", "six"]
    for name in names:
        place.node(name, roles=["keymaster"] if name == "first" else [])
    place.start("first", bootstrap=True, more=["--bind", first_by_six := f"[::1]:{free_port('::1')}"])
    place.start("four", join=["first"])
    place.host = "::1"
    place.start("six", more=["--join", first_by_six])
    place.start("both", more=["--bind", f"127.0.0.1:{free_port()}", "--join", first_by_six])

    def answers(reader, name):
        return place.states(reader).get(name, {}).get("answers")

    wait(lambda: place.all_alive(names), PATIENCE)
    wait(lambda: answers("four", "both") == answers("six", "both") == "direct", PATIENCE)
    wait(lambda: answers("four", "six") == answers("six", "four") == "relay", PATIENCE)
    place.agents["six"].kill()
    wait(lambda: all(place.states(reader)["six"]["state"] == "dead" for reader in names[:3]), PATIENCE)
    assert place.all_alive_of(names[:3])
    place.close()
    print("ok    members with IPv4, with IPv6 and with both form one cluster")


def check_claimed_seed(program):
    """A member that claims an address does not make `join` of that address succeed."""
    place = Place(program)
    place.cluster(2)
    nobody = f"127.0.0.1:{free_port()}"
    place.node("liar")
    place.start("liar", join=["n1"], more=["--advertise", nobody])
    wait(lambda: place.states("n2").get("liar", {}).get("endpoints") == [nobody], PATIENCE)
    wait(lambda: place.states("n2")["liar"]["path"] in ("punched", "relayed"), PATIENCE)  # a tunnel could reach it
    done = place.call("join", nobody, "--dir", place.path("n2"))
    assert done.returncode == 1 and "liar" not in done.stdout, done
    assert "n1" in place.run("join", place.address("n1"), "--dir", place.path("n2"))
    for name in ("w1", "w2"):  # neither is in a cluster
        place.node(name)
        place.start(name, more=["--join", nobody])
    wait(lambda: all("not joined" in place.call("status", "--dir", place.path(name)).stdout
                     for name in ("w1", "w2")), PATIENCE)
    done = place.call("join", place.address("w1"), "--dir", place.path("w2"))
    assert done.returncode == 1 and "not joined a cluster" in done.stdout, done
    place.close()
    print("ok    join names the member that answered, not one that claims the address")


def check_census_of_the_authority(program):
    """A running node takes the number of members from a renewed bundle, and keeps it if the next bundle has none."""
    place = Place(program)
    place.cluster(2)
    for told, members, knows_enough in ((["--members", "1000"], 1000, False), ([], 1000, False), (["--members", "2"], 2, True)):
        bundle = place.path(f"{len(told)}-{members}.bundle")
        place.run("authority", "admit", "--authority", place.path("authority"), "--renew", "n2", *told, "--out", bundle)
        place.run("apply", "--dir", place.path("n2"), bundle)
        census = place.ask("n2", "status")["census"]
        assert census == {"members": members, "knows_enough": knows_enough, "may_judge": knows_enough}, census
    place.close()
    print("ok    the authority tells a running node how many members live")


if __name__ == "__main__":
    end_well_on_signals()
    check_introducers(sys.argv[1])
    check_shared_secret(sys.argv[1])
    check_two_ip_versions(sys.argv[1])
    check_claimed_seed(sys.argv[1])
    check_census_of_the_authority(sys.argv[1])
