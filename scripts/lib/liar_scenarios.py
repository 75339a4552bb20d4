"""The scenarios of scripts/liars. The behaviours and their rates come from the attacks in sim/scenarios/attacks.

n0 to n2 are honest servers, and the liars follow. In the layout `open`, all members have an open port. In the layout
`fleet`, only the servers and the liars have one, and the servers are the designated relays. In a trial with a role, the
only liar is the server n2.
"""
import dataclasses
import json
import pathlib
import tomllib
from typing import Any

Table = dict[str, Any]

ROOT = pathlib.Path(__file__).resolve().parents[2]
LAYOUTS = ("open", "fleet")
SERVERS = 3
MIXTURE = "mixture"
WITHHOLDER = "chunk-withholder"
MIXED = ("accusation-flooder", "relay-cheater", "stream-flooder", "silent-parent", "hint-flooder", "frame-flooder",
         "incarnation-inflator", "sync-omitter")
AS_RELAY = ("relay-dropper", "relay-cheater", "relay-delayer", "address-liar")
AS_HIDDEN = ("carry-flooder", "address-namer")  # these liars are behind NAT themselves
# These send events, payloads, state or relayed frames within the limits that every member has for its data.
SENDS_DATA = ("event-flooder", WITHHOLDER, "state-equivocator", "carry-flooder")


def shipped_behaviours() -> dict[str, Table]:
    """The behaviours of members, each with its parameters in the attack of that name, or in another."""
    found: dict[str, Table] = {}
    for path in sorted((ROOT / "sim/scenarios/attacks").glob("*.toml")):
        for part in tomllib.loads(path.read_text()).get("adversary", []):
            name = part["behaviour"]
            if "who" in part and (name not in found or name == path.stem):
                found[name] = {key: value for key, value in part.items() if key not in ("who", "from", "until")}
    return found


SHIPPED = shipped_behaviours()
AS_KEYMASTER = ("testimony-forger", *(name for name in SHIPPED if name.startswith("keymaster-")))
AS_VOTER = ("silent-proposer", "equivocating-proposer", "join-censor", "removal-forger", "vote-withholder")
AS_SEED = ("eclipser", *(name for name in SHIPPED if name.startswith("sync-")))
BEHAVIOURS = [name for name in SHIPPED if name not in (*AS_KEYMASTER, *AS_VOTER, "twins", "lying-gateway")]
UNHELPFUL = ("silent", "selective", "delayer")  # these can hinder the work of any role
# For each role: its layout, the cluster's keys that give it to n2, and the behaviours that abuse it.
ROLES: dict[str, tuple[str, Table, tuple[str, ...]]] = {
    "relay": ("fleet", {}, AS_RELAY + UNHELPFUL),
    "seed": ("open", {"start": "together"}, AS_SEED + UNHELPFUL),
    "voter": ("open", {"views": True, "voters": SERVERS + 1}, AS_VOTER + UNHELPFUL),
    "keymaster": ("open", {"keymasters": SERVERS}, AS_KEYMASTER)}


def applies(behaviour: str, layout: str) -> bool:
    return layout == "fleet" or behaviour not in AS_RELAY + AS_HIDDEN


@dataclasses.dataclass(frozen=True)
class Trial:
    behaviour: str
    layout: str
    members: int
    liars: int
    seconds: int
    seed: int
    is_idle: bool = False  # no crash, no join and no data
    is_control: bool = False  # the same cluster, in which the liars stay honest
    role: str = ""

    def first_liar(self) -> int:
        return SERVERS - 1 if self.role else SERVERS

    def duration(self) -> int:
        """A withheld payload delays a newcomer's events by 30 s. A shorter run would count them as lost."""
        is_withheld = self.behaviour == WITHHOLDER and not self.is_idle
        return max(self.seconds, self.seconds // 2 + 40) if is_withheld else self.seconds

    def control(self) -> "Trial":
        return dataclasses.replace(self, is_control=True)

    def label(self) -> str:
        return f"{self.behaviour}, {self.role or self.layout}"


def member_range(first: int, count: int) -> str:
    return f"n{first}..n{first + count - 1}"


def adversaries(trial: Trial) -> list[Table]:
    """In the mixture, the liars take the behaviours in turn. An attack with a target aims at the honest servers."""
    if trial.behaviour == MIXTURE:
        mixed = [name for name in MIXED if applies(name, trial.layout)]
        parts = [{**SHIPPED[mixed[i % len(mixed)]], "who": f"n{SERVERS + i % trial.liars}"}
                 for i in range(max(trial.liars, len(mixed)))]
    else:
        parts = [{**SHIPPED[trial.behaviour], "who": member_range(trial.first_liar(), trial.liars)}]
    for part in parts:
        if part["behaviour"] in ("zombie", "observer-accuser"):
            part["target"] = f"n{trial.members - 1}"  # the machine that is lost
        elif part["behaviour"] in (*AS_RELAY, "selective"):
            part.pop("target", None)  # all members, or half of them
        elif "target" in part:
            part["target"] = member_range(0, trial.first_liar())
    return parts


def actions(trial: Trial) -> list[Table]:
    """A newcomer's seeds are an honest member and a liar. The last data has 10 s to arrive."""
    end = f"{trial.seconds - 10}s"
    first_honest = trial.first_liar() + trial.liars
    senders = f"n0, n{first_honest}, n{trial.members - 2}"
    steps: list[Table] = [
        {"do": "event", "at": "1s", "every": "3s", "until": end, "who": senders},
        {"do": "crash", "at": f"{trial.seconds // 5}s", "who": f"n{trial.members - 1}"},
        {"do": "join", "at": f"{trial.seconds // 2}s", "count": 1, "peers": member_range(SERVERS - 1, 2)},
        {"do": "message", "at": f"{trial.seconds // 2}s", "every": "100ms", "until": end, "who": "1 random",
         "for": "9s"}]
    if trial.behaviour.startswith("chunk-"):  # up to 64 KiB, a node would ask only the member that brought the event
        steps.append({"do": "event", "at": "2s", "who": "n1", "size": 256 * 1024})
    if trial.behaviour in ("hoarder", "sync-stale"):  # they need refuted accusations and outdated claims
        steps.append({"do": "pause", "at": "1s", "who": "n1", "for": "4s"})
    return steps


def scenario_text(trial: Trial) -> str:
    cluster: Table = {"nodes": trial.members, "joins_by": SERVERS, "crashes": "machine",
                      "zones": min(trial.members, 64), "beta": f"{max(10, 100 * trial.liars // trial.members)}%"}
    tables: list[tuple[str, Table]] = [("", {"seed": trial.seed, "runs": 1, "warm_up": "20s",
                                             "duration": f"{trial.duration()}s"}),
                                       ("[cluster]", cluster), ("[check]", {"liveness": False})]  # only lies count
    if trial.role:
        cluster.update(ROLES[trial.role][1])
    if trial.layout == "fleet":
        cluster["relays"] = SERVERS
        if trial.members > 100:  # as docs/guide/sites.md says for a large fleet with the preset `lan`
            tables.append(("[config]", {"relay_bandwidth": 100_000_000}))
        first_hidden = trial.first_liar() + (0 if trial.behaviour in AS_HIDDEN else trial.liars)
        tables.append(("[[nat]]", {"who": member_range(first_hidden, trial.members - first_hidden), "kind": "mixed"}))
    if not trial.is_control:
        tables += [("[[adversary]]", part) for part in adversaries(trial)]
    if not trial.is_idle:
        tables += [("[[action]]", step) for step in actions(trial)]
    return "\n".join(title + "\n" + "".join(f"{key} = {json.dumps(value)}\n" for key, value in table.items())
                     for title, table in tables)
