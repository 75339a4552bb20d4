#!/usr/bin/env python3
"""A service's command gets a subcommand, a route and lines in the reference: command_test.py PROGRAM"""
import json
import sys
import time
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
ROOT = Path(__file__).resolve().parents[3]
sys.path += [str(ROOT / "tests/e2e"), str(ROOT / "scripts/lib")]

import reference  # noqa: E402
from agents import AdminConnection, Place  # noqa: E402

PROGRAM = Path(sys.argv.pop(1)).resolve()
PATH = "/v1/services/greeting/greet"
DOC = "Send a greeting to the member with this name."


class ServiceCommand(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.place = Place(str(PROGRAM))
        cls.addClassCleanup(cls.place.close)
        cls.place.authority()
        cls.place.node("n1", roles=["keymaster"])
        cls.place.node("n2")
        cls.place.start("n1", bootstrap=True)
        cls.place.start("n2", join=["n1"])

    def greet(self, node, *words):
        """Tries again while the agent starts or joins, or while the last greeting is too recent."""
        deadline = time.monotonic() + 60
        while True:
            done = self.place.call("greet", "--dir", self.place.path(node), *words)
            if done.returncode == 0 or time.monotonic() > deadline:
                self.assertEqual(done.returncode, 0, done.stderr)
                return done.stdout
            time.sleep(0.1)

    def post(self, body):
        connection = AdminConnection(self.place.path("n1") + "/agent.sock", timeout=60)
        self.addCleanup(connection.close)
        connection.request("POST", PATH, body)
        response = connection.getresponse()
        return response.status, json.loads(response.read())

    def test_the_command_reaches_the_service_and_is_in_the_reference(self):
        self.assertEqual(json.loads(self.greet("n2", "n1", "--json")), {"answer": "greeted n1"})
        self.assertEqual(self.greet("n1", "n2"), "greeted n2\n")
        self.assertEqual(self.post('{"name": "n2"}'), (400, {"error": 'the only key is "argument"'}))
        self.assertEqual(self.post('{"argument": 2}'), (400, {"error": '"argument" must be a string'}))
        time.sleep(1)  # greeting_pause
        self.assertEqual(self.post(""), (400, {"error": "no other member has that name"}))
        refused = self.place.call("greet", "nobody", "--dir", self.place.path("n1"))
        self.assertEqual(refused.returncode, 2)
        self.assertIn("no other member has that name", refused.stderr)
        self.assertIn(f"| `POST {PATH}` | {DOC} ", reference.http_api(Path(self.place.path("n1"))))
        self.assertIn(DOC, self.place.run("--help"))


if __name__ == "__main__":
    unittest.main()
