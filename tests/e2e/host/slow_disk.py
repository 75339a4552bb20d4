#!/usr/bin/env python3
"""On a slow disk, `tags --set`, `state set` and `apply` wait for their writes while the agent keeps running.

    slow_disk.py PATH_TO_QUORUMOR

strace delays each fsync of the agent. Exit code 77: strace is missing, or may not trace here.
"""
import os
import shutil
import subprocess
import sys
import time

from agents import Place, die_with_parent, end_well_on_signals, wait

SKIPPED = 77
# A write has two fsyncs, so it takes longer than the 5 s that other commands wait for the agent.
SLOW_DISK = ["strace", "-D", "-f", "-qq", "-o", os.devnull, "-e", "trace=fsync,fdatasync",
             "-e", "inject=fsync,fdatasync:delay_enter=3000000"]


def status_during(place, *words):
    """Runs a command, and returns a status that the agent gave while the command waited for the disk."""
    with subprocess.Popen([place.program, *words, "--dir", place.path("n1")], stdout=subprocess.DEVNULL,
                          preexec_fn=die_with_parent) as command:
        time.sleep(1)
        status = place.ask("n1", "status")
        time.sleep(0.5)
        assert status and command.poll() is None, f"the agent did not answer during {words[0]}"
        assert command.wait(120) == 0
    return status


def stored_load(place):
    return place.run("state", "get", "n1", "load", "--dir", place.path("n1"))


def main():
    if not shutil.which("strace") or subprocess.run([*SLOW_DISK, "true"], capture_output=True, check=False).stderr:
        print("skip  strace is not installed (scripts/prepare --with-strace), or may not trace here")
        return SKIPPED
    place = Place(os.path.abspath(sys.argv[1]))
    place.cluster(2)
    place.run("authority", "revoke", "n2", "--authority", place.path("authority"), "--reason", "sold",
              "--out", place.path("n2.revoked"))
    place.run("leave", "--dir", place.path("n1"))
    place.agents["n1"].wait(20)
    plain = place.agent_words
    place.agent_words = lambda *words: SLOW_DISK + plain(*words)
    place.start("n1")
    wait(lambda: place.ask("n1", "status"), 60)

    assert status_during(place, "tags", "--set", "load=high")["tags"] == {}
    assert place.ask("n1", "status")["tags"] == {"load": "high"}
    status_during(place, "state", "set", "load", "7")
    assert stored_load(place) == "7"
    status_during(place, "apply", place.path("n2.revoked"))

    place.agents["n1"].kill()
    place.agents["n1"].wait()
    place.agents["n2"].kill()  # so that n1 cannot learn the revocation again
    place.agent_words = plain
    place.start("n1")
    wait(lambda: place.ask("n1", "status"), 60)
    status = place.ask("n1", "status")
    assert (status["tags"], int(status["revocations"])) == ({"load": "high"}, 1), status
    assert stored_load(place) == "7"
    print("ok    the agent answers while commands wait for the disk, and their changes survive a crash")
    return 0


if __name__ == "__main__":
    end_well_on_signals()
    sys.exit(main())
