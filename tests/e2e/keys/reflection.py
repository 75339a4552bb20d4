#!/usr/bin/env python3
"""Real agents and an attacker on the path without any key: what it passes on under a stranger's address is answered with
at most three bytes for one, each datagram and in sum. Beside it what an operator can give and ought not to, and what
the kernel does not lock.

    reflection.py PATH_TO_QUORUMOR [SECONDS]

n1 tells the others an address at which the attacker listens, and listens at another itself. Each datagram that comes for
it goes on to it from the stranger's socket: new to n1, authenticated, and from an address that nobody claims.
"""
import os
import resource
import select
import socket
import subprocess
import sys
import time

from agents import Place, end_well_on_signals, free_port, wait

HOST = "127.77.0.1"
STRANGER = ("127.88.0.9", 0)


def reflect(front, stranger, real, seconds):
    """Passes on one datagram at a time, and adds up what the stranger gets until nothing more comes."""
    front.setblocking(False)
    passed = []  # (bytes passed on, bytes that answered)
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        if not select.select([front], [], [], 0.2)[0]:
            continue
        datagram = front.recv(2048)
        stranger.sendto(datagram, real)
        answered = 0
        while select.select([stranger], [], [], 0.25)[0]:
            answered += len(stranger.recv(2048))
        passed.append((len(datagram), answered))
        try:  # what came meanwhile is old
            while True:
                front.recv(2048)
        except BlockingIOError:
            pass
    return passed


def check_reflection(program, seconds):
    place = Place(program, prefix="quorumor-reflection-")
    try:
        place.authority()
        for name in ("n1", "n2", "n3", "n4"):
            place.node(name, roles=("keymaster",) if name == "n2" else ())
        front = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        front.bind((HOST, 0))
        stranger = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        stranger.bind(STRANGER)
        real = (HOST, free_port(HOST))
        place.start("n2", bootstrap=True)
        wait(lambda: (place.ask("n2", "status") or {}).get("joined"), 20)
        for name in ("n3", "n4"):
            place.start(name, join=("n2",))
        agent = [program, "agent", "--dir", place.path("n1"), "--bind", "%s:%d" % real, "--advertise",
                 "%s:%d" % front.getsockname(), "--join", place.address("n2"), "--preset", "lan"]
        passed = []
        began = time.monotonic()
        # n1 soon turns to relays, because nothing that it answers arrives. Each new process tries its address again.
        while len(passed) <= 20 and time.monotonic() - began < seconds:
            with open(place.path("n1") + ".log", "a", encoding="utf-8") as log:
                n1 = subprocess.Popen(agent, stderr=log, stdout=log)
            try:
                place.run("event", "--dir", place.path("n2"), "x", "y" * 200)  # something to ask for, and to tell
                passed += reflect(front, stranger, real, 3)
            finally:
                n1.kill()
                n1.wait()
        sent, got = sum(p[0] for p in passed), sum(p[1] for p in passed)
        most = max((answer / size for size, answer in passed), default=0)
        print(f"passed on {len(passed)} datagrams, {sent} bytes; the stranger was sent {got} bytes: "
              f"{got / max(sent, 1):.2f} for 1, at most {most:.2f} for one datagram")
        assert len(passed) > 20, "nothing was passed on"
        assert got > 0, "nothing was answered, so nothing was tried"
        assert got <= 3 * sent and most <= 3
    finally:
        place.close()


def check_addresses(program):
    place = Place(program, prefix="quorumor-addresses-")
    try:
        place.authority()
        place.node("n1", roles=("keymaster",))
        agent = [program, "agent", "--dir", place.path("n1"), "--bootstrap"]
        good = ["--bind", "127.0.0.1:0"]
        for words in (["--bind", "224.0.0.1:26101"], ["--bind", "239.1.2.3:26101"], ["--bind", "255.255.255.255:26101"],
                      ["--bind", "127.255.255.255:26101"], ["--bind", "0.1.2.3:26101"], ["--bind", "[ff02::1]:26101"],
                      ["--bind", "[::ffff:224.0.0.1]:26101"],
                      ["--bind", "127.0.0.1:65536"],
                      good + ["--advertise", "224.0.0.1:1"], good + ["--advertise", "0.0.0.0:1"],
                      good + ["--advertise", "255.255.255.255:1"], good + ["--advertise", "[ff02::1]:1"],
                      good + ["--join", "224.0.0.1:1"], good + ["--join", "0.0.0.0:1"], good + ["--join", "127.0.0.1:0"],
                      good + ["--join", "x.invalid:0"]):
            done = subprocess.run(agent + words, text=True, timeout=60, capture_output=True)
            assert done.returncode == 2, (words, done)
            assert done.stderr.count("\n") == 1 and words[-1].split("]")[0].split(":")[0] in done.stderr, (words, done.stderr)
        print("addresses that nobody can have: one line and exit 2 each")
    finally:
        place.close()


def check_memory(program):
    place = Place(program, prefix="quorumor-memory-")
    try:
        place.authority()
        place.node("n1", roles=("keymaster",))

        def lock_nothing():
            resource.setrlimit(resource.RLIMIT_MEMLOCK, (0, 0))
            if os.geteuid() == 0:  # who is root may lock what it likes
                os.setgid(65534)
                os.setuid(65534)
        if os.geteuid() == 0:
            os.chmod(place.root, 0o755)
            subprocess.run(["chown", "-R", "65534:65534", place.path("n1")], check=True)
        place.start("n1", bootstrap=True, preexec=lock_nothing)
        wait(lambda: (place.ask("n1", "status") or {}).get("joined"), 20)
        memory = place.ask("n1", "status")["key_memory"]
        assert memory["unlocked_bytes"] == memory["bytes"] > 0, memory
        warnings = [line for line in place.log("n1").splitlines() if "LimitMEMLOCK" in line]
        assert len(warnings) == 1 and "warning" in warnings[0], warnings
        print("memory that is not locked: one warning, and", memory)
    finally:
        place.close()


if __name__ == "__main__":
    end_well_on_signals()
    check_addresses(sys.argv[1])
    check_memory(sys.argv[1])
    check_reflection(sys.argv[1], float(sys.argv[2]) if len(sys.argv) > 2 else 240)
