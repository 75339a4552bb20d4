#!/usr/bin/env python3
"""A service's operation and notice reach the API, the CLI, handlers and the reference: command_test.py PROGRAM"""
import json
import sys
import time
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
ROOT = Path(__file__).resolve().parents[3]
sys.path += [str(ROOT / "tests/e2e/helpers"), str(ROOT / "scripts/lib")]

import reference  # noqa: E402
from agents import AdminConnection, Place, wait  # noqa: E402

PROGRAM = Path(sys.argv.pop(1)).resolve()
PATH = "/v1/greet"


class ServiceCommand(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.place = Place(str(PROGRAM))
        cls.addClassCleanup(cls.place.close)
        cls.place.authority()
        cls.place.node("n1", roles=["keymaster"])
        cls.place.node("n2")
        cls.place.start("n1", bootstrap=True)
        cls.heard = Path(cls.place.path("heard"))
        settings = Path(cls.place.path("n2.toml"))
        script = f'echo "$QUORUMOR_EVENT $QUORUMOR_FROM $(cat)" >> {cls.heard}'
        settings.write_text(f'[[handler]]\non = ["greeted"]\ncommand = ["sh", "-c", {json.dumps(script)}]\n')
        cls.place.start("n2", join=["n1"], more=["--config", str(settings)])

    def greet(self, node, *words):
        """Tries again while the agent starts or joins."""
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

    def test_the_result_comes_later_and_a_handler_gets_the_notice(self):
        self.assertEqual(json.loads(self.greet("n2", "n1", "--json"))["greeted"], "n1")
        self.assertRegex(self.greet("n1", "n2", "good morning"), r"\Agreeted: n2\nround_trip_ms: \d+\n\Z")
        wait(lambda: self.heard.exists() and "greeted n1 good morning\n" in self.heard.read_text(), 60, "the handler")
        self.assertIn("member n1 greets this node", self.place.log("n2"))
        status, result = self.post('{"member": "n2", "words": "again"}')
        self.assertEqual((status, list(result)), (200, ["greeted", "round_trip_ms"]))

    def test_a_wrong_request_gets_one_line(self):
        self.greet("n1", "n2")
        unknown = "unknown key in the body; known are member, words"
        self.assertEqual(self.post('{"name": "n2"}'), (400, {"error": unknown, "code": "invalid"}))
        self.assertEqual(self.post('{"member": 2}'), (400, {"error": '"member" must be a string', "code": "invalid"}))
        self.assertEqual(self.post(""), (400, {"error": "no other member has that name", "code": "invalid"}))
        refused = self.place.call("greet", "nobody", "--dir", self.place.path("n1"))
        self.assertEqual(refused.returncode, 2)
        self.assertIn("no other member has that name", refused.stderr)

    def test_the_reference_and_the_help_describe_both(self):
        self.greet("n1", "n2")
        page = reference.http_api(Path(self.place.path("n1")))
        self.assertIn(f"| `POST {PATH}` | Sends `words` to a `member`, and waits for its answer. ", page)
        self.assertIn("| `greeted` | A member has greeted this node. ", page)
        self.assertIn("Send a greeting to a member", self.place.run("--help"))


if __name__ == "__main__":
    unittest.main()
