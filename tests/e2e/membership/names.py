#!/usr/bin/env python3
"""A machine without a disk starts again under its name, and a load balancer keeps a file for each name.
`check` reports a former holder of the name that runs again.

    names.py PATH_TO_QUORUMOR
"""
import json
import os
import pathlib
import sys

from agents import Place, end_well_on_signals, wait

# One handler takes all triggers, so its runs keep their order, and the event `mark` shows that earlier runs are over.
HANDLER = """
[[allow]]
on = "state:backend"
from = ["name:*"]
[[handler]]
on = ["state:backend", "forgotten", "member-reap", "user:mark"]
shell = '''
cd {root}
case $SERF_EVENT-$QUORUMOR_STATE_CHANGE in
  state-set) cat > backend-$QUORUMOR_FROM ;;
  state-delete) rm -f backend-$QUORUMOR_FROM ;;
  user-) touch mark ;;
  *) name=$(cut -f 1); rm -f backend-$name; echo $name >> forgotten ;;
esac
'''
"""


def content(place, name):
    try:
        return pathlib.Path(place.path(name)).read_text(encoding="ascii")
    except FileNotFoundError:
        return None


def start_web(place, life):
    place.start(life, more=["--invitation", place.path("invitation"), "--name", "web"])
    wait(lambda: place.call("state", "set", "backend", life, "--dir", place.path(life)).returncode == 0, 20)
    wait(lambda: content(place, "backend-web") == life, 20)
    return place.ask(life, "status")["id"]


def check_reports_namesakes(place, ids):
    def check(name):
        return place.call("check", "--dir", place.path(name))

    def is_reported(name):
        done = check(name)
        return done.returncode == 1 and any(line.split()[:2] == ["FAILED", "names"] and all(i in line for i in ids)
                                            for line in done.stdout.splitlines())

    wait(lambda: check("proxy").returncode == 0, 20)
    place.start("first", join=["proxy"])
    wait(lambda: all(map(is_reported, ("proxy", "first", "second"))), 20, "`check` to fail at every member")
    place.agents["first"].terminate()
    wait(lambda: check("proxy").returncode == 0, 20)
    print("ok    `check` fails while two members of one name answer")


def main():
    end_well_on_signals()
    place = Place(os.path.abspath(sys.argv[1]))
    place.authority()
    place.node("proxy", roles=["keymaster"])
    pathlib.Path(place.path("proxy.toml")).write_text(HANDLER.format(root=place.root), encoding="ascii")
    place.start("proxy", bootstrap=True, more=["--config", place.path("proxy.toml")])
    wait(lambda: place.ask("proxy", "status"), 10)
    place.run("authority", "invite", "--authority", place.path("authority"), "--uses", "2", "--introduce",
              place.address("proxy"), "--out", place.path("invitation"))

    def proxy(*words):
        return place.run(*words, "--dir", place.path("proxy"))

    former = start_web(place, "first")
    place.agents["first"].terminate()
    place.agents["first"].wait(60)
    wait(lambda: place.states("proxy")["web"]["state"] == "left", 20)
    heir = start_web(place, "second")

    rows = [row.split() for row in proxy("state", "list").splitlines()[1:]]
    assert rows == [["web", "backend", "second"]], rows
    assert proxy("state", "get", "web", "backend") == "second"
    assert json.loads(proxy("why", "web", "--json"))["id"] == heir
    flags = {m["id"]: m["superseded"] for m in place.ask("proxy", "members") if m["name"] == "web"}
    assert flags == {former: True, heir: False}, flags
    assert proxy("members").count("superseded") == 1

    check_reports_namesakes(place, (former, heir))
    wait(lambda: all(m["state"] == "left" for m in place.ask("proxy", "members") if m["id"] == former), 20)

    proxy("forget", "web")
    wait(lambda: content(place, "forgotten"), 10)
    proxy("event", "mark")
    wait(lambda: content(place, "mark") is not None, 10)
    assert content(place, "forgotten") == former + "\n", content(place, "forgotten")
    assert content(place, "backend-web") == "second"
    print("ok    the load balancer keeps the new backend when the former holder of its name is forgotten")


if __name__ == "__main__":
    main()
