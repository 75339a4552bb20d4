"""The plot of docs/reference/attacks.md: a panel for each attack, with what honest members think of one another."""
from figures import COLOURS, escape

COLUMNS, SAMPLES = 3, 60
WIDTH, HEIGHT, GAP = 236, 96, 58  # of a panel
SUSPECT, UNREACHABLE, DEAD = 2, 3, 4
ARMS = (("swim+lifeguard", "SWIM + Lifeguard", COLOURS[1]), ("quorumor", "quorumor", COLOURS[0]))


def in_time(seconds, duration):
    """The shares of pairs of honest members whose reader holds the other for less than alive, and for dead, by time."""
    during = [s["pairs"] for s in seconds if 0 <= s["at"] <= duration and sum(s["pairs"])]
    step = -(-len(during) // SAMPLES) or 1
    slices = [during[i:i + step] for i in range(0, len(during), step)]
    share = lambda states: [float("%.3g" % (sum(sum(p[s] for s in states) / sum(p) for p in part) / len(part)))
                            for part in slices]
    return {"doubted": share((SUSPECT, UNREACHABLE, DEAD)), "dead": share((DEAD,))}


def panel(name, arms, duration, left, top):
    most = max(max(arms[arm]["time"]["doubted"], default=0) for arm, *_ in ARMS) or 1
    bottom = top + HEIGHT
    out = [f'<text x="{left}" y="{top - 8}" font-weight="bold">{escape(name)}</text>',
           f'<path d="M{left} {top}H{left + WIDTH}" stroke="#e4e4e4"/>',
           f'<text x="{left - 5}" y="{top + 4}" text-anchor="end" font-size="10">{100 * most:.0f} %</text>',
           f'<text x="{left - 5}" y="{bottom + 4}" text-anchor="end" font-size="10">0</text>',
           f'<text x="{left + WIDTH}" y="{bottom + 14}" text-anchor="end" font-size="10">{escape(duration)}</text>']
    for index, (arm, _, colour) in enumerate(ARMS):
        wide = 4 - 2 * index  # equal curves lie on one another: both are seen
        for kind, style in (("dead", f'fill="{colour}" fill-opacity="0.35"'),
                            ("doubted", f'fill="none" stroke="{colour}" stroke-width="{wide}"')):
            shares = arms[arm]["time"][kind]
            step = WIDTH / max(1, len(shares) - 1)
            path = "L".join(f"{left + i * step:.0f} {bottom - HEIGHT * s / most:.1f}" for i, s in enumerate(shares))
            if kind == "dead":
                path = f"{left} {bottom}L{path}L{left + WIDTH} {bottom}Z"
            if any(shares):
                out.append(f'<path d="M{path}" {style}/>')
    return out + [f'<path d="M{left} {top}V{bottom}H{left + WIDTH}" fill="none" stroke="#333"/>']


def draw(panels, path):
    """panels: [(name, {arm: {"time": as in_time() says}}, duration as text)]."""
    width, height = 50 + COLUMNS * (WIDTH + GAP), 80 + -(-len(panels) // COLUMNS) * (HEIGHT + GAP)
    out = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" width="{width}" '
           f'height="{height}" font-family="sans-serif" font-size="12">',
           f'<rect width="{width}" height="{height}" fill="#fff"/>',
           '<text x="20" y="22" font-size="15" font-weight="bold">'
           'How many honest members others hold for suspect or dead</text>']
    for index, (_, title, colour) in enumerate(ARMS):
        out.append(f'<path d="M{20 + 150 * index} 40h22" stroke="{colour}" stroke-width="3"/>'
                   f'<text x="{48 + 150 * index}" y="44">{title}</text>')
    out.append('<text x="300" y="44">line: suspect or dead; area: dead</text>')
    for index, given in enumerate(panels):
        out += panel(*given, 50 + index % COLUMNS * (WIDTH + GAP), 84 + index // COLUMNS * (HEIGHT + GAP))
    with open(path, "w", encoding="utf-8") as file:
        file.write("\n".join(out + ["</svg>"]) + "\n")
