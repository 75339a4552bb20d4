#!/usr/bin/env python3
"""Makes the dashboard's screenshots, and measures its search.

    dashboard_figures.py QUORUMOR screenshot docs/figures/dashboard.png [--all]
    dashboard_figures.py QUORUMOR search [--members 1000]

`screenshot` needs pngquant. --all also saves the whole page and a member's details at two widths in both themes.
`search` exits with 1 if a result takes more than 200 ms.
"""
import argparse
import contextlib
import os
import shutil
import statistics
import subprocess
import sys
import time

from agents import end_well_on_signals, wait
from dashboards import Browser, Dashboard, SimulatedAgent, require_browser
from view_cluster import ViewCluster

MEMBERS = {"db-1": "eu-west", "web-1": "eu-west", "web-2": "eu-west", "db-2": "us-east", "web-3": "us-east",
           "web-4": "us-east"}
SEARCHES = ["web-777", "w", "zone-3", "rack=r7", "dead", "10.0.2.", "no such member", "web-1 alive", ""]
SEARCH_LIMIT_MS = 200
SETTLE_SECONDS = 5  # Chromium is busy with its own start for a while

# Returns the milliseconds until the document is updated, and until the frame with the result has been painted.
TIME_SEARCH = """
const [text, done] = arguments, field = document.getElementById("search"), begun = performance.now();
field.value = text;
field.dispatchEvent(new Event("input"));
const updated = performance.now() - begun;
requestAnimationFrame(() => setTimeout(() => done([updated, performance.now() - begun])));
"""


def save_all(browser, stem, member_id):
    for width, height in ((1280, 900), (390, 844)):
        for theme in ("light", "dark"):
            browser.emulate(width, height, theme)
            browser.run("location.hash = arguments[0]", f"member={member_id}")
            browser.wait_for("#member-details", "History")
            browser.driver.save_screenshot(f"{stem}-{width}-{theme}-member.png")
            browser.run("document.getElementById('close').click()")
            browser.emulate(width, browser.run("return document.body.offsetHeight"), theme)
            browser.driver.save_screenshot(f"{stem}-{width}-{theme}.png")


def screenshot(cluster, browser, options):
    cluster.preset = "lan"
    shutil.rmtree(cluster.path("authority"))
    cluster.authority(label="demo")
    for i, (name, zone) in enumerate(MEMBERS.items()):
        cluster.add(name, "--zone", zone, more=[] if i else ["--views"])
        cluster.at(name, "tags", "--set", f"role={name.split('-')[0]}")
    cluster.agree(list(MEMBERS))
    browser.open(Dashboard.of(cluster, "db-1").url)
    browser.wait_for("#headline", "All 6 members are alive")
    cluster.at("web-1", "event", "deploy", "v2")
    cluster.kill("web-4")
    browser.wait_for("#view", "with 5 members", 60)
    browser.wait_for("#headline", "1 dead", 60)
    wait(lambda: browser.chart_points() > 27, 90)
    browser.emulate(1200, 950)
    picture = browser.driver.get_screenshot_as_png()
    subprocess.run(["pngquant", "--nofs", "--force", "--output", options.file, "256", "-"], input=picture, check=True)
    if options.all:
        save_all(browser, os.path.splitext(options.file)[0], cluster.states("db-1")["web-4"]["id"])
    return 0


def search(cluster, browser, options):
    cluster.add("n1")
    SimulatedAgent(cluster, "large", "n1").fill(options.members)
    browser.open(Dashboard.of(cluster, "large").url)
    browser.wait_for("#shown", f"of {options.members:,} members")
    time.sleep(SETTLE_SECONDS)
    updated, painted = zip(*(browser.driver.execute_async_script(TIME_SEARCH, text) for text in SEARCHES * 5))
    print(f"{len(painted)} searches among {options.members} members, at a load average of {os.getloadavg()[0]:.1f}")
    for what, times in (("updated", updated), ("painted", painted)):
        print(f"{what}: median {statistics.median(times):.0f} ms, slowest {max(times):.0f} ms")
    return int(max(painted) > SEARCH_LIMIT_MS)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    tasks = parser.add_subparsers(required=True)
    picture, timing = tasks.add_parser("screenshot"), tasks.add_parser("search")
    picture.add_argument("file")
    picture.add_argument("--all", action="store_true")
    picture.set_defaults(task=screenshot)
    timing.add_argument("--members", type=int, default=1000)
    timing.set_defaults(task=search)
    options = parser.parse_args()
    require_browser()
    end_well_on_signals()
    with contextlib.closing(ViewCluster(os.path.abspath(options.program))) as cluster:
        with contextlib.closing(Browser()) as browser:
            return options.task(cluster, browser, options)


if __name__ == "__main__":
    sys.exit(main())
