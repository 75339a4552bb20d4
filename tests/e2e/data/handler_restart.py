#!/usr/bin/env python3
"""Events that wait for a handler survive a stop and a crash of a real agent.

    handler_restart.py PATH_TO_QUORUMOR
"""
import pathlib
import sys

from agents import Place, wait

# The handler records its event, and then waits for as long as the file `hold` exists. The run of "last" never waits,
# because the next check may create that file before the run has ended.
CONFIGURATION = """
[[handler]]
on = "user:job"
shell = "cd {root}; job=$(cat); echo $job >> seen; while [ $job != last ] && [ -e hold ]; do sleep 0.05; done"
"""
LIMIT = 30  # seconds


class Trial:
    """n1 sends events and n2 handles them."""

    def __init__(self, place):
        self.place = place
        self.seen_file, self.hold = pathlib.Path(place.path("seen")), pathlib.Path(place.path("hold"))
        self.configuration = pathlib.Path(place.path("agent.toml"))
        self.configuration.write_text(CONFIGURATION.format(root=place.root))
        place.authority()
        place.node("n1", roles=["keymaster"])
        place.node("n2")
        place.start("n1", bootstrap=True, more=["--preset", "local"])
        wait(lambda: place.ask("n1", "status"), LIMIT)
        self.start()

    def start(self):
        self.place.start("n2", join=["n1"], more=["--preset", "local", "--config", str(self.configuration)])
        wait(lambda: self.place.all_alive(["n1", "n2"]), LIMIT)

    def seen(self):
        return self.seen_file.read_text().split()

    def send(self, payload, name="job"):
        self.place.run("event", name, payload, "--ttl", "10m", "--dir", self.place.path("n1"))

    def delivered(self):
        return int(self.place.ask("n2", "status")["counters"]["events_delivered"])

    def queue_up(self, payloads):
        """Afterwards the first event's handler runs, and the other events wait for it."""
        self.seen_file.write_text("")
        self.hold.touch()
        before = self.delivered()
        for payload in payloads:
            self.send(payload)
        wait(lambda: self.delivered() >= before + len(payloads) and self.seen() == payloads[:1], LIMIT)

    def restart(self):
        """Returns all that the handler has seen once a new event has passed through its queue."""
        self.hold.unlink(missing_ok=True)
        self.place.agents["n2"].wait(LIMIT)
        self.start()
        self.send("last")
        wait(lambda: "last" in self.seen(), LIMIT)
        return self.seen()


def check_stop(trial):
    payloads = [f"stop{i}" for i in range(8)]
    trial.queue_up(payloads)
    trial.place.agents["n2"].terminate()
    wait(lambda: "7 runs are stored for the next start" in trial.place.log("n2"), LIMIT)
    seen = trial.restart()
    assert seen == payloads + ["last"], seen
    print("ok    after a stop, the handler has seen each event once")


def check_crash(trial, is_recorded):
    """If the `members` file has not recorded the deliveries, the cluster delivers the events again."""
    members = pathlib.Path(trial.place.path("n2"), "members")
    pending = members.with_name("pending")
    before = members.read_bytes()
    payloads = [f"crash{is_recorded:d}{i}" for i in range(8)]
    trial.queue_up(payloads)
    # A change that begins after a write has ended includes all earlier deliveries.
    for _ in range(2):
        written = members.read_bytes()
        trial.send("unhandled", "other")
        wait(lambda: members.read_bytes() != written, LIMIT)
    trial.place.agents["n2"].kill()
    trial.place.agents["n2"].wait(LIMIT)
    assert pending.exists()
    if not is_recorded:
        members.write_bytes(before)
    seen = trial.restart()
    assert seen == payloads[:1] + payloads + ["last"], seen
    print(f"ok    a crash {'after' if is_recorded else 'before'} the snapshot repeats only the running event")


def check_refused(trial):
    trial.queue_up(["first", "second"])
    trial.place.agents["n2"].terminate()
    wait(lambda: "1 runs are stored for the next start" in trial.place.log("n2"), LIMIT)
    trial.hold.unlink()
    trial.place.agents["n2"].wait(LIMIT)
    trial.configuration.write_text("events.quorum = ['job']\n" + trial.configuration.read_text())
    trial.start()
    trial.place.agents["n2"].terminate()
    trial.place.agents["n2"].wait(LIMIT)
    assert "[events] or [[allow]] refuses them" in trial.place.log("n2")
    assert trial.seen() == ["first"], trial.seen()
    print("ok    a stored event does not bypass a new rule")


def check_wrong_configuration(trial):
    """Continues check_refused, whose start dropped the run of "second"."""
    pending = pathlib.Path(trial.place.path("n2"), "pending")
    pending.with_name("pending.dropped").rename(pending)
    trial.configuration.write_text(trial.configuration.read_text().split("\n", 1)[1])
    seen = trial.restart()
    assert seen == ["first", "second", "last"], seen
    print("ok    runs that a start has dropped can be restored")


def main():
    trial = Trial(Place(sys.argv[1]))
    check_stop(trial)
    check_crash(trial, is_recorded=False)
    check_crash(trial, is_recorded=True)
    check_refused(trial)
    check_wrong_configuration(trial)


if __name__ == "__main__":
    main()
