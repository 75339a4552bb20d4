"""docs/reference/attacks.md: every attack that the simulator knows, with and without the defense.

  attacks.py take RAW      takes what quorumor-sim wrote (RAW/NAME.json, RAW/behaviours.txt) into
                           docs/figures/attacks.json, then draws. Attacks that RAW does not have keep their figures
  attacks.py               draws only: the page and its plot from that file and the scenarios
  attacks.py describe SIM  updates the descriptions of the behaviours from SIM, then draws. No runs
  attacks.py check SIM     says what is missing or stale in the page; SIM is quorumor-sim. No runs

The page has one row for each attack. What it does is in its scenario's description, and what stands against a behaviour
is told by `quorumor-sim list --behaviours`.
"""
import glob
import json
import os
import re
import subprocess
import sys
import textwrap
import tomllib

sys.dont_write_bytecode = True  # a test runs this file

import attack_plot
from attack_words import (AIMED, AIMS, FAMILIES, FINDINGS, HARMS, LABELS, NOT_STOPPED, OPENING, OTHERS, PLOT,
                          PLOTTED)
from figures import DATA, ROOT, rounded, show

SCENARIOS = os.path.join(ROOT, "sim", "scenarios", "attacks")
FIGURES = os.path.join(DATA, "attacks.json")
PAGE = os.path.join(ROOT, "docs", "reference", "attacks.md")
PLAIN, OURS = "swim+lifeguard", "quorumor"
WITH_OUTAGE = ["testimony-forger"]  # a member is offline for long, so its death is no work of the attack
ALWAYS = ["false_deaths", "suspect_share", "messages_sent"]  # what each attack is measured by, whatever it is after


# --- data ---

def scenarios():
    out = {}
    for path in sorted(glob.glob(os.path.join(SCENARIOS, "*.toml"))):
        with open(path, "rb") as file:
            given = tomllib.load(file)
        # What a scenario may leave out, as sim/scenario/scenario.h has it.
        cluster = {"nodes": 20, **given.get("cluster", {})}
        given = {"description": "", "duration": "60s", "adversary": [], **given, "cluster": cluster}
        out[os.path.basename(path)[:-len(".toml")]] = given
    return out


def told(text):
    """What `list --behaviours` prints, as {name: {what, against}}."""
    found = re.findall(r"(?m)^([a-z-]+)\n    (.*)\.\n    Against it: (.*)\.$", text)
    return {name: {"what": what, "against": against} for name, what, against in found}


def load():
    if not os.path.exists(FIGURES):
        return {"behaviours": {}, "attacks": {}}
    with open(FIGURES, encoding="utf-8") as file:
        return json.load(file)


def tests(scenario):
    """[(figure, bound for quorumor or None, bound without the defense or None)] as the scenario expects them."""
    ours, plain = scenario.get("expect", {}), scenario.get("expect_undefended", {})
    return [(f, ours.get(f), plain.get(f)) for f in dict.fromkeys([*ours, *plain]) if f != "adversary_acts"]


def of_summary(summary, figure):
    """A figure as [expect] names it: a distribution's statistic over all samples, else the mean of the runs."""
    name, _, statistic = figure.partition(".")
    found = summary.get(name)
    return rounded(found[statistic or "mean"]) if found and found["count"] else None


def broken(point):
    """What the runs of one arm promised and did not keep."""
    out = []
    for run in point["runs"]:
        out += [f"{e['figure']} {e['expected']}, was {show(e['value'])}" for e in run["expectations"] if not e["met"]]
        out += [f"{v['promise']}: {v['what']}" for v in run["violations"]]
    return sorted(set(out))


def arm(point, scenario):
    wanted = dict.fromkeys([*ALWAYS, "suspicions", *HARMS, *(f for f, *_ in tests(scenario))])
    figures = {f: of_summary(point["summary"], f) for f in wanted}
    seen = next((r["seconds"] for r in point["runs"] if r.get("seconds")), [])
    return {"runs": len(point["runs"]), "broken": broken(point),
            "figures": {f: v for f, v in figures.items() if v is not None},
            "time": attack_plot.in_time(seen, point["duration_s"])}


def take(raw):
    known, data = scenarios(), load()
    with open(os.path.join(raw, "behaviours.txt"), encoding="utf-8") as file:
        data["behaviours"] = told(file.read())
    for path in glob.glob(os.path.join(raw, "*.json")):
        name = os.path.basename(path)[:-len(".json")]
        with open(path, encoding="utf-8") as file:
            points = json.load(file)["points"]
        data["attacks"][name] = {p["protocol"]: arm(p, known[name]) for p in points}
        if name not in PLOTTED:
            for one in data["attacks"][name].values():
                del one["time"]
    data["attacks"] = {name: arms for name, arms in sorted(data["attacks"].items()) if name in known}
    save(data)


def behaviours_of(program):
    return told(subprocess.run([program, "list", "--behaviours"], capture_output=True, text=True, check=True).stdout)


def save(data):
    with open(FIGURES, "w", encoding="utf-8") as file:
        lines = [f"{json.dumps(part)}: {{\n  " + ",\n  ".join(
            f"{json.dumps(name)}: {json.dumps(value)}" for name, value in data[part].items()) + "}"
            for part in ("behaviours", "attacks")]
        file.write("{" + ",\n".join(lines) + "}\n")


# --- the page ---

def cell(figure, value):
    if value is None:
        return "-"
    name = figure.split(".")[0]
    if name.endswith("_share") or name.startswith("byzantine"):
        return f"{float('%.2g' % (100 * value)):g} %"
    return show(value) + (" s" if name.endswith("_s") else "")


def figure_of(arms, arm, figure):
    figures = arms.get(arm, {}).get("figures", {})
    # Whoever has just joined is not held for alive by all either, and nobody doubts it.
    return 0 if figure == "suspect_share" and figures.get("suspicions") == 0 else figures.get(figure)


def both(arms, figure, reached=()):
    """One cell for the two arms: what SWIM + Lifeguard suffers, and what quorumor does; one value if these are equal."""
    plain, ours = (cell(figure, figure_of(arms, a, figure)) for a in (PLAIN, OURS))
    ours = f"**{ours}**" if figure in reached else ours
    return ours if plain == ours.strip("*") else f"{plain} → {ours}"


def reached(name, scenario, data):
    """Figures by which an attack reaches an aim here too: they were measured, or the scenario expects them."""
    arms = data["attacks"].get(name, {})
    measured = [f for f in HARMS if figure_of(arms, OURS, f) and not (name in WITH_OUTAGE and f == "false_deaths")]
    expected = [f for f, bound, _ in tests(scenario) if f.split(".")[0] in AIMED and re.match(">|= [^0]", bound or "")]
    return list(dict.fromkeys(measured + expected))


def aim(scenario):
    """The figure that an attack is after, beside deaths and suspicions: its scenario expects something of it."""
    expected = {f.split(".")[0]: f for f, *_ in tests(scenario)}
    return next((expected[f] for f in AIMS if f in expected), None)


def wrapped(text, indent=""):
    return textwrap.fill(" ".join(text.split()), 128, subsequent_indent=indent, break_long_words=False,
                         break_on_hyphens=False)


def label(figure):
    return LABELS.get(figure.split(".")[0]) or figure.replace("_", " ")


def link(name):
    return f"[{name}](../../sim/scenarios/attacks/{name}.toml)"


def families(known):
    """[(title, sentence, [names of attacks])]; an attack belongs where its first behaviour does."""
    first = {name: next((a["behaviour"] for a in s["adversary"]), None) for name, s in known.items()}
    listed = {b for _, _, behaviours in FAMILIES for b in behaviours}
    out = [(title, about, [n for b in behaviours for n in sorted(known, key=lambda n: (n != b, n)) if first[n] == b])
           for title, about, behaviours in FAMILIES]
    return [f for f in out + [(*OTHERS, [n for n in known if first[n] not in listed])] if f[2]]


def overview(known, data):
    lines = ["| attack | declared dead | in doubt | datagrams/s | other effect |", "|---|---|---|---|---|"]
    for title, about, names in families(known):
        lines.append(f"| **{title}.** {' '.join(about.split())} | | | | |")
        for name in names:
            arms, after, bold = data["attacks"].get(name, {}), aim(known[name]), reached(name, known[name], data)
            cells = [both(arms, f, bold) for f in ALWAYS]
            cells.append(f"{label(after)}: {both(arms, after, bold)}" if after else "")
            lines.append(f"| {link(name)} | " + " | ".join(cells) + " |")
    return "\n".join(lines)


def promises(arms):
    """[(arm, what it promised and did not keep)]."""
    return [(title, "; ".join(arms[arm]["broken"])) for arm, title in ((OURS, "quorumor"), (PLAIN, "SWIM + Lifeguard"))
            if arms.get(arm, {}).get("broken")]


def verdicts(known, data):
    """What must not be overlooked: broken promises, and figures that are missing."""
    lines = [f"* {link(name)} is not measured yet: run `scripts/figures attacks`.\n"
             for name in known if not data["attacks"].get(name)]
    lines += [f"* {link(name)} breaks a promise with {title}: {what}.\n"
              for name in known for title, what in promises(data["attacks"].get(name, {}))]
    return "".join(["\n", *lines]) if lines else ""


def succeed(known, data):
    lines = []
    for name, scenario in known.items():
        harms = [f"{label(f)}: {cell(f, figure_of(data['attacks'].get(name, {}), OURS, f))}"
                 for f in reached(name, scenario, data)]
        if harms:
            lines.append(f"* {link(name)}: {', '.join(harms)}.")
    return "\n".join(lines)


def links(names):
    return ", ".join(f"`{n}`" for n in names) or "none"


def sums(known, data):
    """What the opening says in numbers."""
    def figures(name, figure):
        return [figure_of(data["attacks"].get(name, {}), a, figure) or 0 for a in (PLAIN, OURS)]

    deaths, doubts, sent = ({n: figures(n, f) for n in known if n not in WITH_OUTAGE} for f in ALWAYS)
    doubted = {n: ours / plain for n, (plain, ours) in doubts.items() if plain > 0.02}
    as_much = [n for n, part in doubted.items() if part > 0.9]
    return {
        "count": len(known), "behaviours": len(data["behaviours"]),
        "dead_plain": sum(plain > 0 for plain, _ in deaths.values()),
        "dead_ours": links(n for n, (_, ours) in deaths.items() if ours > 0),
        "doubted": len(doubted), "as_much": links(as_much),
        "less": round(100 * max((part for n, part in doubted.items() if n not in as_much), default=0)),
        "busier": links(n for n, (plain, ours) in sent.items() if ours > 1.5 * plain),
        "equal": sum(equal(data["attacks"].get(n), s) for n, s in known.items())}


def equal(arms, scenario):
    """Whether the two arms hardly differ in anything that the page shows of the attack."""
    pairs = [[figure_of(arms or {}, a, f) or 0 for a in (PLAIN, OURS)]
             for f in dict.fromkeys([*ALWAYS, *(f for f, *_ in tests(scenario))])]
    return bool(arms) and all(abs(plain - ours) <= max(0.005, 0.25 * max(plain, ours)) for plain, ours in pairs)


def page(data):
    known = scenarios()
    numbers = sums(known, data)
    findings = "\n".join(wrapped(f"* {finding}".format(**numbers), "  ") for finding in FINDINGS)
    parts = [OPENING.format(findings=findings, **numbers), overview(known, data) + verdicts(known, data), PLOT]
    return "\n".join(parts + [NOT_STOPPED.format(succeed=succeed(known, data))])


def draw():
    data = load()
    known = scenarios()
    panels = [(n, data["attacks"][n], known[n]["duration"]) for n in PLOTTED
              if n in known and len(data["attacks"].get(n, {})) == 2]
    attack_plot.draw(panels, os.path.join(DATA, "attacks.svg"))
    text = page(data)
    with open(PAGE, "w", encoding="utf-8") as file:
        file.write(text)
    for name, arms in data["attacks"].items():
        for title, what in promises(arms):
            print(f"    NOT AS PROMISED: attacks/{name}, {title}: {what}")


def check(program):
    """Whether a new attack was forgotten, or a sentence has changed since the page was written."""
    known, data, problems = scenarios(), load(), []
    now = behaviours_of(program)
    played = {a["behaviour"] for s in known.values() for a in s["adversary"]}
    problems += [f"no scenario in sim/scenarios/attacks shows {b}" for b in now if b not in played]
    problems += [f"attacks/{n} has no figures: scripts/figures attacks/{n}" for n in known if n not in data["attacks"]]
    with open(PAGE, encoding="utf-8") as file:
        text = file.read()
    if text != page(dict(data, behaviours=now)):
        problems.append("docs/reference/attacks.md is out of date; run scripts/reference")
    print("\n".join(problems) or f"{len(known)} attacks, {len(now)} behaviours: all in docs/reference/attacks.md")
    return 1 if problems or len(now) < 30 else 0


def main():
    words = sys.argv[1:]
    if len(words) == 2 and words[0] == "check":
        sys.exit(check(words[1]))
    if len(words) == 2 and words[0] == "take":
        take(words[1])
    elif len(words) == 2 and words[0] == "describe":
        save(dict(load(), behaviours=behaviours_of(words[1])))
    elif words:
        sys.exit("usage: attacks.py [take RAW | describe SIM | check SIM]")
    draw()


if __name__ == "__main__":
    main()
