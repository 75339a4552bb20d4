"""One call of scripts/fuzz: a plan says which run starts next, and `drive` watches the runs until all have ended."""
import signal
import sys
import time

# A sanitizer ends the process with an exit code, at which gdb does not stop.
DEBUGGER = "gdb -ex 'break __sanitizer::Die' -ex run --args"


class Once:
    """The plan of an ordinary call: each target runs once, for the same time."""

    def __init__(self, names, seconds, engine):
        self.waiting, self.seconds, self.engine = list(names), seconds, engine

    def start(self, _running):
        """Returns the next run, or None if no run can start now."""
        return self.engine(self.waiting.pop(0), self.seconds) if self.waiting else None

    def note(self, _run):
        """Learns that a run has ended."""


def line_of(run):
    found, seconds = run.finding_count(), max(run.seconds(), 0.1)
    delivered = f"  ({run.delivered / seconds:,.0f} datagrams/s delivered)" if run.delivered else ""
    return (f"{run.target:13} {run.runs:>12,} runs {run.runs / seconds:>9,.0f}/s {run.edges:>7,} edges "
            f"{run.corpus:>6,} inputs  {found or 'no'} finding{'s' if found != 1 else ''}{delivered}")


def explain(run):
    """What was found, and the commands that show it again."""
    if not run.findings():
        print(f"\n{run.target} ended with {run.process.returncode} and left no input; its log: {run.log}")
    for name in run.findings():
        path = f"{run.found}/{name}"
        print(f"\n{run.target}: {path}")
        for line in run.said()[:4]:
            print(f"  {line}")
        print(f"  again:          {run.program} {path}\n"
              f"  in a debugger:  {DEBUGGER} {run.program} {path}\n"
              f"  once fixed:     cp {path} fuzz/corpus/{run.target}/")


def drive(plan, jobs):
    """Runs the plan, and returns the exit code. After SIGINT or SIGTERM the plan still learns what each run has done."""
    running, signals, code = [], [], 0
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda got, _: signals.append(got))
    while True:
        while not signals and len(running) < jobs and (run := plan.start(running)):
            running.append(run)
        if not running:
            return code or (130 if signals else 0)
        time.sleep(running[0].watched_every)
        for run in list(running):
            if run.watch():
                running.remove(run)
                plan.note(run)
                print(line_of(run))
                if run.finding_count():
                    explain(run)
                    code = 1
            elif signals:
                run.process.send_signal(signal.SIGINT)
            elif sys.stdout.isatty():
                print(line_of(run), end="\r")
            sys.stdout.flush()
