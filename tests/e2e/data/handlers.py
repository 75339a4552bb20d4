#!/usr/bin/env python3
"""Handlers and tags of real agents: scripts in Serf's form run as they are, and the worst handlers cost the node nothing.

    handlers.py PATH_TO_QUORUMOR
"""
import json
import os
import signal
import sys

from agents import TOLERATE_STALLS, AdminConnection, Place, Watchdog, wait

# As people write them for Serf: members by their role into a load balancer's list, releases by a user event.
SERF_SCRIPT = r"""#!/bin/bash
if [ "x${SERF_SELF_ROLE}" != "xlb" ]; then
    echo "Not an lb. Ignoring member events."
    exit 0
fi
case "$SERF_EVENT" in
    member-join)
        while read line; do
            ROLE=`echo $line | awk '{print $3}'`
            if [ "x${ROLE}" != "xweb" ]; then continue; fi
            echo $line | awk '{ printf "server %s %s check\n", $1, $2 }' >> OUT/servers
        done
        ;;
    member-leave|member-failed)
        while read line; do
            NAME=`echo $line | awk '{print $1}'`
            sed -i'' "/server $NAME /d" OUT/servers
        done
        ;;
    user)
        echo "$SERF_USER_EVENT `cat` by ${SERF_SELF_NAME} in ${SERF_TAG_DC}" >> OUT/releases
        ;;
esac
"""

CONFIGURATION = TOLERATE_STALLS + """
[tags]
role = "lb"
dc = "east"

[[handler]]
on = ["member-join", "member-leave", "member-failed", "user:deploy"]
command = "{out}/serf.sh"

[[handler]]
on = ["user:flood", "query:flood"]
shell = "sleep 1000"

[[handler]]
on = "user:flood"
shell = "head -c 10000000 /dev/zero | tr '\\\\0' x"
"""


def content(path):
    try:
        with open(path, encoding="utf-8") as file:
            return file.read()
    except FileNotFoundError:
        return ""


def broadcast(place, name, topic, times):
    connection = AdminConnection(os.path.join(place.path(name), "agent.sock"))
    for _ in range(times):
        connection.request("POST", "/v1/event", json.dumps({"name": topic}))
        connection.getresponse().read()
    connection.close()


def start(place, out):
    place.authority()
    for name in ("n1", "n2", "n3"):
        place.node(name, roles=["keymaster"] if name == "n1" else ["ops"])
    script, file = os.path.join(out, "serf.sh"), os.path.join(out, "agent.toml")
    with open(script, "w", encoding="utf-8") as to:
        to.write(SERF_SCRIPT.replace("OUT", out))
    os.chmod(script, 0o755)
    with open(file, "w", encoding="utf-8") as to:
        to.write(CONFIGURATION.format(out=out))
    place.start("n1", bootstrap=True, more=["--preset", "local", "--config", file])
    wait(lambda: place.ask("n1", "status"), 10)
    for name in ("n2", "n3"):
        web = os.path.join(out, name + ".toml")
        with open(web, "w", encoding="utf-8") as to:
            to.write(TOLERATE_STALLS + "tags.role = 'web'\n")
        place.start(name, join=["n1"], more=["--preset", "local", "--config", web])
    wait(lambda: place.all_alive(["n1", "n2", "n3"]), 20)


def check_serf_script(place, out):
    servers = os.path.join(out, "servers")
    both = ["server n2 127.0.0.1 check", "server n3 127.0.0.1 check"]
    wait(lambda: sorted(content(servers).splitlines()) == both, 20)
    place.run("event", "deploy", "v7", "--dir", place.path("n2"))
    wait(lambda: content(os.path.join(out, "releases")) == "deploy v7 by n1 in east\n", 10)
    place.agents["n3"].kill()
    place.agents["n3"].wait()
    wait(lambda: content(servers) == both[0] + "\n", 20)
    place.start("n3", join=["n1"], more=["--preset", "local", "--config", os.path.join(out, "n3.toml")])
    wait(lambda: sorted(content(servers).splitlines()) == both, 20)
    print("ok    a script for Serf runs unchanged")


def check_tags(place):
    n2 = place.path("n2")
    find = lambda *words: sorted(
        m["name"] for m in json.loads(place.run("members", "--dir", place.path("n1"), "--json", *words)))
    assert find("--tag", "role=web|db") == ["n2", "n3"], find("--tag", "role=web|db")
    assert find("--role", "keymaster") == ["n1"]
    place.run("tags", "--set", "role=db", "--set", "note=two words", "--dir", n2)
    wait(lambda: find("--tag", "role=db") == ["n2"], 10)
    place.agents["n2"].send_signal(signal.SIGTERM)
    place.agents["n2"].wait(20)
    place.start("n2", join=["n1"], more=["--preset", "local"])
    wait(lambda: place.all_alive(["n1", "n2", "n3"]), 20)
    wait(lambda: find("--tag", "note=two.*") == ["n2"], 10)
    told = place.run("tags", "--delete", "note", "--dir", n2)
    assert told.split() == ["KEY", "VALUE", "role", "db"], told
    wait(lambda: find("--tag", "note=.*") == [], 10)
    print("ok    tags change live, and outlast a restart")


def check_reload(place, out):
    """A node without handlers gets some. They get the present members, and a handler with both words runs once."""
    seen, file = os.path.join(out, "seen"), os.path.join(out, "n3.toml")
    wait(lambda: place.states("n3")["n2"]["tags"] == {"role": "db"}, 10)  # n3 has n2's last change before the reload
    with open(file, "a", encoding="utf-8") as to:
        to.write(f"[[handler]]\non = ['*', 'updated']\nshell = 'echo $SERF_EVENT $(cut -f1) >> {seen}'\n")
    place.agents["n3"].send_signal(signal.SIGHUP)
    wait(lambda: content(seen), 10)
    place.run("tags", "--set", "rack=1", "--dir", place.path("n2"))
    wait(lambda: "update n2" in content(seen), 10)
    place.run("tags", "--set", "rack=2", "--dir", place.path("n3"))
    wait(lambda: "update n3" in content(seen), 10)
    assert content(seen) == "member-join n3 n1 n2\nmember-update n2\nmember-update n3\n", content(seen)
    print("ok    handlers that a reload adds get the present members, and later changes")


def check_worst_handlers(place):
    """One handler hangs, one prints ten megabytes, and events come faster than both can take them."""
    # A stall of n2 or n3 also fails n1's probes. A stall of n1 alone is the fault that this looks for.
    watchdog = Watchdog("local", lambda: [place.ask(name, "keys") for name in ("n2", "n3")])
    before = place.ask("n1", "status")["counters"]
    for name in ("n1", "n2", "n3"):
        broadcast(place, name, "flood", 40)
    queries = []

    def is_refused():
        queries.append(place.call("query", "flood", "--timeout", "1s", "--dir", place.path("n1")).stdout)
        return "n1: its handler has failed" in queries[-1]

    wait(is_refused, 20)
    dropped = int(place.ask("n1", "status")["handlers"]["events_dropped"])
    assert 1 <= dropped <= len(queries), (dropped, queries)  # only queries; the events wait
    after = place.ask("n1", "status")
    wait(lambda: int(place.ask("n1", "status")["counters"]["probes"]) > int(after["counters"]["probes"]) + 10, 20)
    now = place.ask("n1", "status")["counters"]
    missed = {key: int(now[key]) - int(before[key]) for key in ("probes_failed", "refutations", "gaps")}
    assert watchdog.stalls or not any(missed.values()), missed
    wait(lambda: place.all_alive(["n1", "n2", "n3"]), 20)
    place.run("leave", "--dir", place.path("n1"))  # though a handler still hangs
    assert place.agents["n1"].wait(20) == 0
    print("ok    handlers that hang and flood cost the detector nothing;", watchdog.verdict())


def main():
    place = Place(os.path.abspath(sys.argv[1]))
    try:
        out = place.path("out")
        os.mkdir(out)
        start(place, out)
        check_serf_script(place, out)
        check_tags(place)
        check_reload(place, out)
        check_worst_handlers(place)
    finally:
        place.close()


if __name__ == "__main__":
    main()
