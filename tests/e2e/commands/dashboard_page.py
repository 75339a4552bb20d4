#!/usr/bin/env python3
"""The dashboard's page in headless Chromium, with real agents. Exits with 77 without Chromium.

    dashboard_page.py PATH_TO_QUORUMOR
"""
import os
import pathlib
import re
import sys
import time
import unittest

from agents import TOLERATE_STALLS, end_well_on_signals, wait
from dashboards import Browser, Dashboard, SimulatedAgent, require_browser
from view_cluster import ViewCluster

TAB, ENTER, ESCAPE = "\ue004", "\ue007", "\ue00c"  # WebDriver's codes
MARKUP = "<script>document.title='x'</script><img src=x onerror=alert(1)>"
TOKEN = "0123456789abcdef"
ZONES = {"n1": "east", "n2": "east", "n3": "west", "n4": "west"}


def remove_faults(answers):
    """Removes from a simulated agent's answers what `check` could report on a busy machine or after earlier tests."""
    status = answers["status"]
    for part in ("lag", "views", "term", "recent_datagrams", "clock_warning"):
        status.pop(part, None)
    status.update(health=0, often_accused=False, counts={"alive": 4}, failed={"alive": 0})
    status["key_memory"]["unlocked_bytes"] = 0
    status["observers"].update(quorum=True, k=2, m=3, tolerated=1)
    for member in answers["members"]:
        member.update(path="direct", answers="direct")


class Page(unittest.TestCase):
    """The tests run in the order of their names, and share one cluster."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = ViewCluster(PROGRAM)
        cls.addClassCleanup(cls.cluster.close)
        cls.browser = Browser()
        cls.addClassCleanup(cls.browser.close)
        config = pathlib.Path(cls.cluster.path("first.toml"))
        config.write_text(TOLERATE_STALLS + "[bootstrap]\nepoch_interval_min = '1s'\n")
        for name, zone in ZONES.items():
            cls.cluster.add(name, "--zone", zone, more=["--views", "--config", str(config)] if name == "n1" else [])
        cls.cluster.agree(list(ZONES))
        cls.dashboard = Dashboard.of(cls.cluster, "n1")

    def setUp(self):
        self.browser.open(self.dashboard.url)
        self.browser.wait_for("#connection", "Live")

    def tearDown(self):
        optional = re.compile(r"/api/(lease|sites) - Failed to load resource.* 40[49] ")  # an agent may lack these
        self.assertEqual([line for line in self.browser.console() if not optional.search(line)], [])

    def ask(self, route):
        return self.cluster.ask("n1", route)

    def click(self, selector):
        self.browser.driver.find_element("css selector", selector).click()

    def select(self, name):
        self.click(f"#members a[href$='{self.cluster.states('n1')[name]['id']}']")
        self.browser.wait_for("#member-name", name)

    def names(self):
        return self.browser.texts("#members a")

    def ignore_failed_requests(self):
        self.assertEqual([line for line in self.browser.console() if "Failed to load resource" not in line], [])

    def simulate(self, name):
        """Opens the page of a simulated n1 whose members are all alive, and returns its answers."""
        answers = SimulatedAgent(self.cluster, name, "n1").answers
        for member in answers["members"]:
            member.update(state="alive", failed=False)
        remove_faults(answers)
        self.browser.open(Dashboard.of(self.cluster, name).url)
        self.browser.wait_for("#connection", "Live")
        return answers

    def guarded_url(self):
        token = pathlib.Path(self.cluster.path("token"))
        token.touch(0o600)
        token.write_text(f"{TOKEN}\n")
        return Dashboard.of(self.cluster, "n1", "--token-file", str(token)).url

    def assert_fits_a_phone(self, theme="light"):
        self.addCleanup(self.browser.emulate, 1280, 900)
        self.browser.emulate(340, 700, theme)
        self.assertLessEqual(self.browser.run("return document.documentElement.scrollWidth"), 340)

    def assert_stays_visible(self, word, notice):
        """The page says that its data is old, also when it is scrolled to its end."""
        browser = self.browser
        browser.wait_for("#outage", notice)
        self.addCleanup(browser.emulate, 1280, 900)
        browser.emulate(1280, 400)
        browser.run("scrollTo(0, document.body.scrollHeight)")
        top = browser.run("return document.getElementById('outage').getBoundingClientRect().top")
        self.assertTrue(0 <= top < 100 < browser.run("return scrollY"), top)
        self.assertEqual((browser.text("#connection"), browser.driver.title), (word, f"{word} · quorumor"))
        self.assertNotIn("alive", browser.text("#headline"))

    def test_1_figures_equal_the_apis(self):
        browser = self.browser
        browser.wait_for("#headline", "All 4 members are alive")
        self.assertEqual(browser.texts(".zone th"), ["east · 2 of 2 alive", "west · 2 of 2 alive"])

        def row_of(name):
            member = self.cluster.states("n1")[name]
            return f"{member['endpoints'][0]} {member['state']} {member['path'] or '–'}"

        for member in self.ask("members"):
            browser.wait_for(f"tr[data-key='{member['id']}']", lambda: row_of(member["name"]))
        browser.wait_for("#summary", "{k} observers must agree".format(**self.ask("status")["observers"]))
        browser.wait_for("#view", lambda: "Leader {leader} View {view}, with {size} members Voters {voters_reachable} "
                         "of {voters} reachable, {quorum} needed".format(**self.ask("status")["views"]))
        browser.wait_for("#keys", "Epoch {epoch} newest {holders} of 4 hold it".format(**self.ask("keys")["epochs"][0]))
        browser.wait_for("#keys", "Held by n1, n2, n3, n4.")
        self.select("n2")
        browser.wait_for("#member-details", "Generation {generation}".format(**self.ask("why?name=n2")))
        wait(lambda: set(browser.texts("#observers a")) == {"n1", "n3", "n4"}, 20)

    def test_1_traffic_follows_the_counters(self):
        before = self.ask("status")["counters"]
        wait(lambda: self.browser.chart_points() > 2, 20)
        shown = re.search(r"([\d.]+) (k?)B in, ([\d.]+) (k?)B out", self.browser.text("#traffic"))
        after = self.ask("status")["counters"]
        for counter, (number, unit) in (("bytes_in", shown.group(1, 2)), ("bytes_out", shown.group(3, 4))):
            size = float(number) * (1000 if unit else 1)
            self.assertTrue(int(before[counter]) - 50 <= size <= int(after[counter]) + 50, shown[0])

    def test_1_loads_little_and_only_from_the_dashboard(self):
        loaded = self.browser.run("return [...performance.getEntriesByType('navigation'), "
                                  "...performance.getEntriesByType('resource')].map(e => [e.name, e.decodedBodySize])")
        address = self.dashboard.url.partition("?")[0]
        self.assertEqual(self.browser.run("return location.href"), address)  # without the token
        self.assertTrue(all(url.startswith(address) for url, _ in loaded), loaded)
        self.assertTrue(10_000 < sum(size for url, size in loaded if "/api/" not in url) < 300_000, loaded)

    def test_2_a_tag_stays_text(self):
        self.cluster.at("n2", "tags", "--set", f"note={MARKUP}")
        self.browser.wait_for("#members", "note=<script>")
        self.select("n2")
        self.browser.wait_for("#member-details", f"note={MARKUP}")
        self.assertEqual(self.browser.run("return document.querySelectorAll('body script, img[onerror]').length"), 0)

    def test_2_published_state_stays_text(self):
        self.cluster.at("n2", "state", "set", "<b>key</b>", MARKUP)
        self.select("n2")
        self.browser.wait_for("#published", f"<b>key</b> {MARKUP}")
        self.assertEqual(self.browser.run("return document.querySelectorAll('body script, b, img[onerror]').length"), 0)

    def test_2_shows_checks(self):
        browser = self.browser
        members = self.simulate("checks")["members"]
        by_name = {member["name"]: member for member in members}
        by_name["n2"]["checks"] = {"web": "passing", "disk": "passing"}
        by_name["n3"]["checks"] = {"web": "passing", MARKUP: "failing"}
        browser.wait_for("#members", "alive 2 checks passing")
        browser.wait_for("#members", f"alive {MARKUP} failing")
        self.assertEqual(browser.text("#headline"), "1 member failing a check")
        self.click("#filters [data-key='failing a check']")
        self.assertEqual(self.names(), ["n3"])
        self.assert_fits_a_phone()
        by_name["n3"].update(state="left")  # its last results no longer count
        browser.wait_for("#headline", "All 3 members are alive")

    def test_2_the_headline_and_a_background_tabs_title_follow_check(self):
        browser = self.browser
        status = self.simulate("findings")["status"]
        browser.run("Object.defineProperty(document, 'hidden', {value: true})")
        for change, tone, headline in (
                ({}, "good", "All 4 members are alive"),
                ({"foreign_chains": 1}, "warn", "All 4 members are alive, with 1 warning"),
                ({"health": 7}, "bad", "This node reports faults (health)")):
            status.update(change)
            wait(lambda: browser.driver.title.startswith(f"{headline} · "), 20, headline)
            self.assertEqual(browser.text(f"#headline:has(.icon.{tone})"), headline)
        self.assertRegex(browser.text("#summary"), "health: 7 .* keys: some members use another key chain")

    def test_2_a_failed_member_is_not_alive_and_holds_no_key(self):
        browser = self.browser
        answers = self.simulate("failed")
        member = next(member for member in answers["members"] if member["name"] == "n2")
        answers[f"why?name={member['id']}"] = {**self.ask("why?name=n2"), "state": "alive", "failed": True}
        answers[f"state?member={member['id']}"] = 404
        answers["keys"].update(alive=4, laggards=[], unheard=[])
        answers["keys"]["epochs"][0]["holders"] = 4
        member["failed"] = True
        browser.wait_for("#keys", "3 of 3 hold it Held by n1, n3, n4. Failed, and not counted: n2")
        self.assertNotIn("alive", browser.text(f"tr[data-key='{member['id']}']"))
        self.select("n2")
        browser.wait_for("#member-details", "failed Why it is failed")
        self.assertEqual(browser.text("#member-state"), "failed")
        self.ignore_failed_requests()

    def test_2_filters_do_not_change_totals(self):
        browser = self.browser
        next(member for member in self.simulate("totals")["members"] if member["name"] == "n4")["failed"] = True
        browser.wait_for("#filters", "4 in all 3 alive 1 failed")
        self.click("#filters [data-key=alive]")
        browser.press("/", "n3")
        self.assertEqual((self.names(), browser.text("#filters"), browser.text(".zone th")),
                         (["n3"], "4 in all 3 alive 1 failed", "west · 1 of 2 alive"))

    def test_2_shows_other_sites(self):
        browser = self.browser
        self.assertEqual(browser.texts("#sites-card"), [])
        answers = self.simulate("sites")
        reports = [{"name": "gw1", "live": 3, "failed": 0}, {"name": "gw2", "live": 2, "failed": 1}]
        site = {"name": "dc2", "cluster": "2", "own": False, "live": 3, "failed": 0, "disagree": False,
                "gateways": reports}
        answers["sites"]["sites"].append(site)
        for change, headline, row in (
                ({}, "All 4 members of this site are alive", "dc2 3 live Reported by gw1, gw2."),
                ({"disagree": True}, "The gateways of dc2 disagree", "gw1 (3 live, 0 failed), gw2 (2 live, 1 failed)"),
                ({"live": 2, "failed": 1}, "1 member failed in dc2", "dc2 2 live, 1 failed"),
                ({"live": None, "failed": None}, "No report from dc2", "dc2 no report"),
                ({"unfollowed_term": 2}, "The pool dc2 has a new authority", "does not follow its new authority")):
            site.update(change)
            browser.wait_for("#sites", row)
            self.assertEqual(browser.text("#headline"), headline)
        answers["sites"] = {"sites": []}
        browser.wait_for("#headline", "All 4 members are alive")

    def test_2_shows_the_lease(self):
        answers = self.simulate("lease")
        answers["status"]["views"] = self.ask("status")["views"]
        lease = {"leads": True, "held": False, "token": 4294967300, "wait_ms": 0}
        for change, text in (({"held": True}, "held on this node Fencing token 4294967300"), ({}, "not held"),
                             ({"wait_ms": 2500}, "available in 3 s"), ({"leads": False}, "known only to the leader")):
            answers["lease"] = {**lease, **change}
            self.browser.wait_for("#view", f"Lease {text}")
        answers["lease"] = {**lease, "in_use": [{"role": "cron", "zone": "east", "leader": "n2"}]}
        self.browser.wait_for("#view", "n2 leads role cron in zone east")
        self.browser.wait_for("#summary", "The first credential expires on")
        answers["lease"] = 409  # the agent has no lease to report
        wait(lambda: "Lease" not in self.browser.text("#view"), 20)
        self.assertEqual(self.browser.text("#connection"), "Live")

    def test_3_works_by_keyboard(self):
        browser = self.browser
        browser.press("/", "WEST n3")
        self.assertEqual(self.names(), ["n3"])
        for _ in range(6):
            if browser.focused() != "n3":
                browser.press(TAB)
        self.cluster.at("n3", "tags", "--set", "rack=r7")
        browser.wait_for("#members", "rack=r7")
        self.assertEqual(browser.focused(), "n3")  # an update keeps the focus
        browser.press(ENTER)
        browser.wait_for("#member-details", "Why it is alive")
        self.assertEqual(browser.focused(), "close")
        browser.press(ESCAPE)
        wait(lambda: not browser.texts("#member") and browser.focused() == "n3", 10)
        browser.press("/", "zzz")
        browser.wait_for("#members", "No member matches.")

    def test_3_fits_a_phone_in_both_themes(self):
        backgrounds = set()
        for theme in ("light", "dark"):
            self.assert_fits_a_phone(theme)
            backgrounds.add(self.browser.run("return getComputedStyle(document.body).backgroundColor"))
        self.assertEqual(len(backgrounds), 2)

    def test_4_follows_a_crash(self):
        browser = self.browser
        self.select("n4")
        self.cluster.kill("n4")
        browser.wait_for("#member-state", "dead", 30)
        browser.wait_for("#history", self.ask("why?name=n4")["history"][-1]["reason"])
        browser.wait_for("#member-details", lambda: "Accusations that count: {counting}. Needed to declare it dead: "
                         "{needed}.".format(**self.ask("why?name=n4")["tally"]))
        browser.wait_for("#observers", "accused it")
        self.click("#close")
        browser.wait_for("#headline", "3 of 4 members alive, 1 dead")
        browser.wait_for("#events", "n4 is dead")
        browser.wait_for("#view", "with 3 members")
        self.click("#filters [data-key=dead]")
        self.assertEqual(self.names(), ["n4"])

    def test_4_state_changes_do_not_displace_a_death(self):
        for number in range(120):
            self.cluster.at("n1", "state", "set", f"key{number}", "value")
        self.browser.wait_for("#events", "key119")
        self.assertIn("n4 is dead", self.browser.text("#events"))

    def test_5_follows_a_rotation(self):
        epoch = self.cluster.json_at("n1", "keys", "rotate")["epoch"]
        self.browser.wait_for("#keys", f"Epoch {epoch} newest 3 of 3 hold it Held by n1, n2, n3.")
        self.browser.wait_for("#events", "n1 started a new key epoch")

    def test_6_asks_for_the_token(self):
        self.browser.open(self.guarded_url())
        self.browser.wait_for("#login", "Enter the token")
        self.browser.press("wrong", ENTER)
        self.browser.wait_for("#login", "That token is wrong.")
        self.browser.press(TOKEN, ENTER)
        self.browser.wait_for("#members", "n1")
        self.browser.driver.refresh()
        self.browser.wait_for("#members", "n1")
        self.ignore_failed_requests()

    def test_6_names_the_members_that_expire_soon(self):
        members = {member["name"]: member for member in self.simulate("expiring")["members"]}
        self.assertNotIn("expire soon", self.browser.text("#summary"))
        for name, days in (("n2", 12.5), ("n3", -1), ("n4", 31)):
            end = time.gmtime(time.time() + days * 86400)
            members[name]["not_after"] = time.strftime("%Y-%m-%dT%H:%M:%S.000Z", end)
        self.browser.wait_for("#summary", "Credentials expire soon: n3 (expired), n2 (12 days). Renew")

    def test_6_names_offenders(self):
        offender = {"name": "<b>n5</b>", "id": "5" * 32, "limit": "hints", "lasted_ms": 50_400, "age_ms": 0}
        self.simulate("flooded")["status"]["offenders"] = {"members": [offender], "more": 2}
        self.browser.wait_for("#summary", f"<b>n5</b> (id {offender['id']}) exceeded its rate limit on hints for 50")
        self.browser.wait_for("#summary", "and 2 more")

    def test_7_a_large_cluster_shows_its_problems_first(self):
        browser = self.browser
        agent = SimulatedAgent(self.cluster, "large", "n1")
        agent.fill(1000)
        agent.answers["members"][6].update(path="relayed", relay="web-1")
        agent.answers["keys"].update(laggards=["web-9"])
        agent.answers["peers"]["peers"][0].update(refused=1234, share=1, channels={"events": {"refused": 1234}})
        browser.open(Dashboard.of(self.cluster, "large").url)
        browser.wait_for("#headline", "999 of 1,000 members alive, 1 dead")
        self.assertEqual((len(self.names()), len(browser.texts(".zone")), "web-1000" in self.names()), (50, 5, True))
        browser.wait_for("#peers", "1,234 refused events 1,234; now at 100 % of its limit")
        browser.wait_for("#keys", "Still on an older key: web-9")
        browser.wait_for("#events", "No events yet.")
        self.click("#more")
        self.assertEqual(len(self.names()), 100)
        browser.press("/", "relayed")
        self.assertEqual(self.names(), ["web-7"])
        browser.wait_for("#members", "relayed by web-1")

    def test_8_reports_an_outage_and_recovers(self):
        browser = self.browser
        self.click("#pause")
        self.assert_stays_visible("Paused", "Updates are paused.")
        self.click("#pause")
        self.cluster.kill("n1")
        self.assert_stays_visible("Disconnected", "The agent does not answer.")
        self.assertEqual((browser.text("#connection"), len(self.names())), ("Disconnected", 4))
        self.cluster.launch("n1", ["n2"])
        browser.wait_for("#connection", "Live")
        self.cluster.at("n1", "wait")
        self.cluster.at("n1", "event", "back-again")
        browser.wait_for("#events", "back-again")
        self.assertEqual(browser.text("#outage"), "")
        self.assertIn("n4 is dead", browser.text("#events"))
        self.ignore_failed_requests()

    def test_9_reports_a_lost_view_quorum_and_its_own_end(self):
        browser = self.browser
        self.cluster.kill("n2", "n3")
        wait(lambda: re.match(r"This node reports faults \([^)]*views", browser.driver.title), 60)
        self.assertRegex(self.cluster.call("check", "--dir", self.cluster.path("n1")).stdout, "FAILED +views")
        self.dashboard.process.terminate()
        browser.wait_for("#outage", "The dashboard does not answer.")
        self.ignore_failed_requests()


if __name__ == "__main__":
    require_browser()
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    end_well_on_signals()
    unittest.main()
