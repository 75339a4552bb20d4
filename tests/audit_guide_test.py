"""Every name in docs/development/audit.md exists, and its table has every signature domain.

The target of a link says what its text names: a test case, a fuzz target, an attack, an invariant or a function.
"""
import pathlib
import re
import tomllib
import unittest

ROOT = pathlib.Path(__file__).resolve().parent.parent


def read(path):
    return (ROOT / path).read_text(encoding="utf-8")


GUIDE = read("docs/development/audit.md")


def code(path):
    """A C++ file without its comments, and with adjacent string literals joined."""
    return re.sub(r'"\s*\n\s*"', "", re.sub(r"(?m)(^|\s)//.*", "", read(path)))


def defines(path, function):
    """A call does not count. A definition starts in the first column, or is a method in the body of its class."""
    text = code(path)
    owner, _, method = function.rpartition("::")
    if re.search(rf"(?m)^\w[^(=]*?(?<![\w:]){function}\(", text):
        return True
    body = re.search(rf"(?ms)^class {owner}\b[^;]*?{{$.*?^}};", text) if owner else None
    return bool(body and re.search(rf"(?m)^  \w[^(=\n]* {method}\(", body[0]))


class AuditGuide(unittest.TestCase):
    def links(self, text, target):
        """The groups of each link that matches both patterns."""
        found = re.findall(rf"\[{text}\]\({target}\)", GUIDE)
        self.assertTrue(found)
        return found

    def test_functions_are_defined_in_the_linked_files(self):
        named = self.links(r"`([^`]+)`", r"\.\./\.\./((?!fuzz/)[\w/]+\.(?:cpp|h))")
        self.assertEqual([(name, path) for name, path in named if not defines(path, name)], [])

    def test_test_cases_exist(self):
        named = self.links(r'"([^"]+)"', r"\.\./\.\./(tests/[\w/]+\.cpp)")
        self.assertEqual([(name, path) for name, path in named
                          if not re.search(rf'TEST_CASE\w*\(\s*(\w+,\s*)?"{re.escape(name)}"', code(path))], [])

    def test_fuzz_targets_exist(self):
        for name, path in self.links(r"`([^`]+)`", r"\.\./\.\./(fuzz/\w+\.cpp)"):
            with self.subTest(name):
                self.assertEqual(path, f"fuzz/{name}.cpp")
                self.assertTrue((ROOT / path).exists() and f'"{name}|' in read("fuzz/CMakeLists.txt"))

    def test_attacks_exist(self):
        for name, anchor in self.links(r"([^\]]+)", r"\.\./\.\./sim/scenarios/attacks/([\w-]+)\.toml"):
            with self.subTest(name):
                self.assertEqual(tomllib.loads(read(f"sim/scenarios/attacks/{anchor}.toml"))["name"], name)

    def test_invariants_have_checkers(self):
        checkers = "".join(code(path) for path in (ROOT / "sim/check").rglob("*") if path.suffix in (".cpp", ".h"))
        named = self.links(r"`([^`]+)`", r"\.\./protocol/invariants\.md#[\w-]+")
        self.assertEqual([name for name in named if f'"{name}"' not in checkers], [])

    def test_each_promise_names_a_function_and_its_checks(self):
        promises = re.findall(r"(?ms)^### (.*?)$(.*?)(?=^##)", GUIDE)
        self.assertTrue(promises)
        self.assertEqual([(title, part) for title, text in promises
                          for part in ("| [`", "* Test", "* Attack", "* Fuzz target") if f"\n{part}" not in text], [])

    def test_the_table_has_every_signature_domain(self):
        names = re.findall(r"\w+", re.search(r"enum class SignDomain [^{]*{(.*?)}", code("crypto/primitives/sign.h"),
                                             re.DOTALL)[1])
        prefixes = re.findall(r'"(quorumor \w+)"', code("crypto/primitives/sign.cpp"))
        self.assertEqual(re.findall(r'(?m)^\| `(\w+)` \| "([^"]+)" \|', GUIDE), list(zip(names, prefixes, strict=True)))


if __name__ == "__main__":
    unittest.main()
