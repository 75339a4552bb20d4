#!/usr/bin/env python3
"""Real agents that contact 32 of the others each (view_max): they find one another, and a crash.

    views.py PATH_TO_QUORUMOR [AGENTS]
"""
import os
import sys
import time

from agents import Place, wait

VIEW_MAX = 32


def main():
    place = Place(os.path.abspath(sys.argv[1]))
    count = int(sys.argv[2]) if len(sys.argv) > 2 else 36
    try:
        file = place.path("views.toml")
        with open(file, "w", encoding="utf-8") as out:
            out.write(f"view_max = {VIEW_MAX}\n")
        names, took = place.cluster(count, ["--config", file])
        print(f"{count} agents see one another after {took:.1f} s")
        has_view = lambda name: 0 < place.ask(name, "status")["view"] <= VIEW_MAX
        wait(lambda: all(has_view(name) for name in names), 30)
        print(place.run("status", "--dir", place.path("n2")))
        assert "of the members (view_max)" in place.run("status", "--dir", place.path("n2"))

        place.agents["n3"].kill()
        place.agents["n3"].wait()
        begun = time.monotonic()
        others = [name for name in names if name != "n3"]
        wait(lambda: all(place.states(name)["n3"]["state"] == "dead" for name in others), 60)
        print(f"all others hold the killed agent for dead after {time.monotonic() - begun:.1f} s")
        wait(lambda: place.all_alive_of(others), 30)
    finally:
        place.close()


if __name__ == "__main__":
    main()
