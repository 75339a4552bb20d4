#!/usr/bin/env python3
"""What the last member of a cluster tells its operator after the others, with the only keymaster, have crashed.

    survivor.py PATH_TO_QUORUMOR
"""
import json
import sys
import unittest

import agents

PROGRAM = sys.argv.pop(1)


class Survivor(unittest.TestCase):
    def test_failed_members_and_missing_conditions_are_reported(self):
        place = agents.Place(PROGRAM)
        self.addCleanup(place.close)
        place.cluster(4, more=("--preset", "local"))

        def call(*words):
            return place.call(*words, "--dir", place.path("n4"))

        def names(*flags):
            return sorted(m["name"] for m in json.loads(call("members", "--json", *flags).stdout))

        def faults():
            findings = json.loads(call("check", "--json").stdout)["findings"]
            return {f["subject"]: f["text"] for f in findings if not f["ok"]}

        agents.wait(lambda: not {"quorum", "keymasters"} & set(faults()), 20)
        self.assertNotIn("FLAGS", call("members").stdout)
        self.assertNotIn("warning", call("status").stdout)

        for name in ("n1", "n2", "n3"):
            place.agents[name].kill()
        agents.wait(lambda: names("--failed") == ["n1", "n2", "n3"], 20)
        self.assertEqual(names("--not-failed"), ["n4"])
        self.assertEqual(names("--state", "dead"), [])
        self.assertEqual([row.split()[-1] for row in call("members").stdout.splitlines()],
                         ["FLAGS", "-", "failed", "failed", "failed"])
        self.assertIn("it has failed", call("why", "n2").stdout)
        self.assertIn("member n2 has failed", place.log("n4"))
        self.assertNotEqual(call("wait", "--members", "2", "--timeout", "1s").returncode, 0)

        agents.wait(lambda: "quorum" in faults(), 20)
        self.assertIn("cannot declare deaths: too few members are alive", faults()["quorum"])
        self.assertIn("no keymaster is alive", faults()["keymasters"])
        agents.wait(lambda: "cannot declare deaths" in call("status").stdout, 20)  # a failure precedes the suspicion
        status = call("status").stdout
        for words in ("3 of them failed", "cannot declare deaths", "no keymaster is alive"):
            self.assertIn(words, status)
        self.assertIn("quorumor_members_failed 3\n", call("metrics").stdout)

        place.start("n1", join=["n4"], more=("--preset", "local"))
        agents.wait(lambda: names("--failed") == ["n2", "n3"], 20)
        self.assertIn("member n1 has recovered", place.log("n4"))
        self.assertNotIn("keymasters", faults())


if __name__ == "__main__":
    agents.end_well_on_signals()
    unittest.main()
