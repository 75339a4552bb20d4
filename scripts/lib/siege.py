"""Runs each attack for long against many members. See scripts/siege.

A run is one attack with a tenth or a fifth of liars, without loss, with 5 % and with 20 %. Meanwhile members join, restart
and crash, because many attacks need that: some liars only deceive newcomers. What was found is kept with the version that
ran, so that the next siege goes on with other seeds. Exit code 1 if a living honest member was declared dead, or sees no
other honest member, or if an attack's liars had nothing to do.
"""
import argparse
import concurrent.futures
import glob
import json
import os
import re
import subprocess
import sys
import tempfile
import threading
import time
import tomllib

from revision import ROOT, version

SHARES = (20, 10)  # per cent of liars; the worse first
LOSSES = ("0%", "5%", "20%")
SECONDS = 40
TOGETHER = "all-together"
# Attacks on what follows an accusation: somebody has to accuse.
HELPED_BY = {"hoarder": "victim-accuser"}
# What these liars say goes to everybody. A hundred that say twenty things a second each would only measure the processor:
# together they say so many a second, and at least one each.
CLAIMS = 100
HEARD_BY_ALL = {"false-accuser", "victim-accuser", "observer-accuser", "accusation-flooder", "equivocator", "proof-forger",
                "incarnation-inflator", "generation-inflator", "rumor-flooder", "event-flooder", "replayer-insider"}


def attacks(sim):
    """{behaviour: its entry as its own scenario has it}; liars have `who`."""
    listed = subprocess.run([sim, "list", "--behaviours"], capture_output=True, text=True, check=True).stdout
    out = {name: None for name in re.findall(r"(?m)^([a-z-]+)$", listed)}
    for path in sorted(glob.glob(os.path.join(ROOT, "sim", "scenarios", "attacks", "*.toml"))):
        with open(path, "rb") as file:
            for entry in tomllib.load(file).get("adversary", []):
                if out.get(entry["behaviour"], entry) is None:
                    out[entry["behaviour"]] = entry
    missing = [name for name, entry in out.items() if entry is None]
    if missing:
        sys.exit(f"quorumor: no scenario in sim/scenarios/attacks has {', '.join(missing)}")
    return out


def is_keymaster(entry):
    return entry["behaviour"].startswith("keymaster-")


def liars_of(entries, members, share):
    """How many members lie. A keymaster lies alone."""
    if all(is_keymaster(entry) for entry in entries):
        return 1
    return members * share // 100 if any("who" in entry for entry in entries) else 0


def life(members, seconds):
    """What happens in any cluster. Of the last ten members, who are honest, some restart, with their disks or wiped, and one
    crashes for good. Others join, by a liar and by n0. The last member, at which liars aim, crashes in the end."""
    def who(first, last):
        return f"n{members - first}..n{members - last}"
    return [{"do": "churn", "at": "2s", "every": "10s", "who": who(10, 7), "for": "1s"},
            {"do": "crash", "at": "6s", "every": "20s", "who": who(6, 4)},
            {"do": "restart", "at": "8s", "every": "20s", "who": who(6, 4), "wipe": True},
            {"do": "join", "at": "10s", "every": "40s", "count": 1, "peers": "n0, n1"},
            {"do": "crash", "at": "12s", "who": f"n{members - 2}"},
            {"do": "crash", "at": f"{seconds * 3 // 4}s", "who": f"n{members - 1}"}]


def table_of(kind, entry):
    return [f"[[{kind}]]"] + [f"{key} = {json.dumps(value)}" for key, value in entry.items()]


def scenario(name, entries, members, protocol, share, seconds):
    """Liars are n1 and those after it. Who is aimed at is honest: the last member."""
    liars = members * share // 100
    text = [f'name = "{name}"', "runs = 1", f'duration = "{seconds}s"', "[cluster]", f"nodes = {members}",
            f'protocol = "{protocol}"', f'beta = "{share}%"', 'min_interval = "60s"', "keymasters = 2"]
    for entry in entries:
        one = {"behaviour": entry["behaviour"]}
        if "who" in entry:
            one["who"] = "n1" if is_keymaster(entry) else f"n1..n{liars}"
        if entry["behaviour"] == "sybils":  # each comes once more
            one["who"] = f"n1..n{liars // 2}"
        if "target" in entry:
            one["target"] = f"n{members - 1}"
        one |= {key: entry[key] for key in ("rate", "count", "delay", "share") if key in entry}
        if "rate" in one and entry["behaviour"] in HEARD_BY_ALL:
            one["rate"] = min(one["rate"], max(1, CLAIMS // liars))
        text += table_of("adversary", one)
    for action in life(members, seconds):
        text += table_of("action", action)
    text += ["[check]", "liveness = false"]
    return "\n".join(text) + "\n"


class Siege:
    def __init__(self, given):
        self.given, self.version = given, version()
        self.until = time.monotonic() + 60 * given.minutes if given.minutes else None
        self.points = []
        self.folder = tempfile.TemporaryDirectory()
        self.lock = threading.Lock()
        if os.path.exists(given.results) and not given.anew:
            with open(given.results, encoding="utf-8") as file:
                self.points = json.load(file)["points"]

    def of(self, name):
        return [p for p in self.points
                if (p["attack"], p["nodes"], p["protocol"]) == (name, self.given.members, self.given.protocol)]

    def run(self, name, entries, share, seed):
        """Nothing if it was run, if the attack was run for long enough, or if time is over."""
        before = self.of(name)
        done_before = {p["loss"] for p in before if (p["liars"], p["seed"]) == (share, seed)}
        losses = [loss for loss in self.given.loss or LOSSES if loss not in done_before]
        if not losses or (self.until and time.monotonic() > self.until) or sum(p["periods"] for p in before) >= self.given.periods:
            return
        given, base = self.given, os.path.join(self.folder.name, f"{name}-{share}-{seed}")
        with open(base + ".toml", "w", encoding="utf-8") as file:
            file.write(scenario(name, entries, given.members, given.protocol, share, given.seconds))
        began = time.monotonic()
        done = subprocess.run([given.sim, "sweep", base + ".toml", "--over", "network.loss=" + ",".join(losses), "--seed", str(seed),
                               "--fast-crypto", "--jobs", "1", "--quiet", "--json", base + ".json"],
                              capture_output=True, text=True, check=False)
        if done.returncode not in (0, 1) or not os.path.exists(base + ".json"):
            sys.exit(f"quorumor: {base}.toml did not run:\n{done.stdout[-500:]}{done.stderr[-500:]}")
        with open(base + ".json", encoding="utf-8") as file:
            points = [self.point(name, entries, share, seed, p) for p in json.load(file)["points"]]
        os.remove(base + ".json")
        os.remove(base + ".toml")
        with self.lock:
            self.points += points
            self.keep()
            for p in points:
                print(f"{name:22} {share:2} % lie, {p['loss']:>3} lost, seed {seed}: {p['dead']} dead, {p['isolated']} isolated",
                      flush=True)
            print(f"{'':22} {time.monotonic() - began:.0f} s", flush=True)

    def point(self, name, entries, share, seed, found):
        run = found["runs"][0]
        figures, liars = run["figures"], liars_of(entries, self.given.members, share)
        return {"attack": name, "nodes": self.given.members, "protocol": self.given.protocol, "liars": share, "seed": seed,
                "loss": found["at"][0]["value"], "periods": (self.given.members - liars) * self.given.seconds,
                "dead": int(figures["false_deaths"]), "isolated": int(figures["isolated"]),
                "acts": int(figures["adversary_acts"]),
                "violations": int(run["violation_count"]), "cpu": round(run["cpu_seconds"]), "version": self.version}

    def keep(self):
        with open(self.given.results + ".new", "w", encoding="utf-8") as file:
            points = ",\n  ".join(json.dumps(p, sort_keys=True) for p in self.points)
            file.write('{"command": "scripts/siege", "points": [\n  %s\n]}\n' % points)
        os.replace(self.given.results + ".new", self.given.results)


class Parser(argparse.ArgumentParser):
    def error(self, message):
        self.exit(2, f"{self.prog}: {message}; see {self.prog} --help\n")


def main():
    parser = Parser(prog="scripts/siege", description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("sim", help=argparse.SUPPRESS)
    parser.add_argument("attacks", nargs="*", metavar="ATTACK", help=f"these alone; {TOGETHER}: all liars' at once")
    parser.add_argument("--members", type=int, default=1000)
    parser.add_argument("--periods", type=int, default=1_000_000, help="of honest members, for each attack, with what was run before")
    parser.add_argument("--loss", choices=LOSSES, action="append", metavar="LOSS", help="this loss alone: 0%%, 5%% or 20%%")
    parser.add_argument("--liars", choices=SHARES, action="append", type=int, help="this share of liars alone, in per cent")
    parser.add_argument("--minutes", type=float, help="begin no further run after so many")
    parser.add_argument("--seconds", type=int, default=SECONDS, help="that a cluster runs for")
    parser.add_argument("--jobs", type=int, default=os.cpu_count(), help="runs at once; each takes up to 5 GB")
    parser.add_argument("--anew", action="store_true", help="forget what was run before")
    parser.add_argument("--protocol", choices=["quorumor", "swim+lifeguard"], default="quorumor")
    parser.add_argument("--results", default=os.path.join(ROOT, "build", "siege.json"), help="where results are kept")
    if sys.argv[1:] == ["--help"]:
        sys.argv.insert(1, "")
    given = parser.parse_intermixed_args()  # attacks may follow the options
    if given.members < 20 or given.periods < 1 or given.seconds < 10:
        parser.error("at least 20 members, one period and ten seconds")
    known = attacks(given.sim)
    todo = {name: [entry] + [known[helper] for helper in [HELPED_BY.get(name)] if helper] for name, entry in known.items()}
    todo[TOGETHER] = [entry for entry in known.values() if "who" in entry]
    wrong = [name for name in given.attacks if name not in todo]
    if wrong:
        parser.error(f"no attack is called {wrong[0]}; `quorumor-sim list --behaviours` lists them")
    siege = Siege(given)
    names = given.attacks or list(todo)
    rounds = -(-given.periods // (given.members * given.seconds)) + 1
    with concurrent.futures.ThreadPoolExecutor(given.jobs) as pool:
        runs = [pool.submit(siege.run, name, todo[name], share, seed)
                for seed in range(1, rounds + 1) for share in given.liars or SHARES for name in names]
        for run in runs:
            run.result()
    found = [p for name in names for p in siege.of(name)]
    idle = [name for name in names if siege.of(name) and not sum(p["acts"] for p in siege.of(name))]
    print(f"\n{sum(p['periods'] for p in found):,} periods of honest members, {sum(p['dead'] for p in found)} declared dead")
    if idle:
        print(f"these liars found nothing to do, so their figures show nothing: {', '.join(idle)}")
    return 1 if idle or any(p["dead"] or p["isolated"] or p["violations"] for p in found) else 0


if __name__ == "__main__":
    sys.exit(main())
