#!/usr/bin/env python3
"""One cluster of two native and two emulated agents. scripts/arm64-test runs it in tests/packages/sandbox.

    two_architectures.py NATIVE_PROGRAM EMULATED_PROGRAM

Each side signs, rotates and sends, and the other side must accept the result.
"""
import json
import os
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "e2e/helpers"))
from agents import Place, end_well_on_signals, wait  # noqa: E402

NAMES = ["native-1", "emulated-1", "native-2", "emulated-2"]
PAYLOAD_SIZE = 4_000_000
SECONDS = 120
CONFIG = """[bootstrap]
epoch_interval_min = "1s"
[[handler]]
on = "user:large"
timeout = "5m"
shell = 'cat > "$QUORUMOR_DIR.payload"'
"""


class Mixed(Place):
    def __init__(self, native, emulated):
        super().__init__(native)
        self.programs = {"native": native, "emulated": emulated}
        pathlib.Path(self.path("agent.toml")).write_text(CONFIG)

    def on(self, name):
        """The next commands and agents use the program of this node's side."""
        self.program = self.programs[name.split("-")[0]]
        return self

    def command(self, name, *words):
        return self.on(name).run(*words, "--dir", self.path(name))

    def launch(self, name, *more):
        self.on(name).start(name, join=[] if "--bootstrap" in more else ["native-1"],
                            more=["--config", self.path("agent.toml"), *more])


def form(place):
    place.on("emulated").authority()
    for name in NAMES:
        place.on(name).node(name, roles=["keymaster"] if name.endswith("1") else ["ops"])
    place.launch("native-1", "--bootstrap", "--views")
    for name in NAMES[1:]:
        place.launch(name)
    wait(lambda: place.all_alive(NAMES), SECONDS)
    for name in NAMES:
        wait(lambda: len((place.ask(name, "view") or {}).get("members", [])) == len(NAMES), SECONDS)
    owners = {place.command(name, "owners", "shard/17", "--replicas", "3").replace("*", " ") for name in NAMES}
    assert len({tuple(text.split()) for text in owners}) == 1, owners
    print("ok    four agents agree on the members, the view and the owners of a key")


def rotate(place, keymaster, suite):
    def number(epoch):
        return int(epoch["epoch"])

    def newest(name):
        return max(json.loads(place.command(name, "keys", "list", "--json"))["epochs"], key=number)

    wait(lambda: place.ask(keymaster, "keys")["rotation_allowed_in_ms"] <= 0, SECONDS)
    before = number(newest(keymaster))
    place.command(keymaster, "keys", "rotate", "--suite", suite)
    assert {(number(each), each["suite"]) for each in map(newest, NAMES)} == {(before + 1, suite)}
    print(f"ok    {keymaster} rotates to {suite}")


def send(place, sender):
    payload = os.urandom(PAYLOAD_SIZE)
    pathlib.Path(place.path("sent")).write_bytes(payload)
    place.command(sender, "event", "large", "--file", place.path("sent"), "--ttl", "10m")
    for name in NAMES:
        got = pathlib.Path(place.path(name + ".payload"))
        wait(lambda: got.exists() and got.read_bytes() == payload, SECONDS, f"the payload at {name}")
    print(f"ok    all get an event of {PAYLOAD_SIZE} bytes from {sender}")


def swap(place):
    """A node's files do not depend on the architecture."""
    for name, other in (("native-2", "emulated"), ("emulated-2", "native")):
        place.command(name, "leave")
        assert place.agents[name].wait(SECONDS) == 0
        place.on(other).start(name, join=["native-1"])
        wait(lambda: place.all_alive(NAMES), SECONDS)
    print("ok    each side starts from the other's directory")


def main():
    place = Mixed(*sys.argv[1:])
    try:
        form(place)
        for name, suite in (("emulated-1", "aes-256-gcm"), ("native-1", "chacha20-poly1305")):
            rotate(place, name, suite)
            send(place, name)
        swap(place)
    except AssertionError:
        for name in place.agents:
            print(f"--- {name}\n{place.log(name)[-3000:]}")
        raise


if __name__ == "__main__":
    end_well_on_signals()
    main()
