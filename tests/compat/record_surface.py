#!/usr/bin/env python3
"""Records a release's public surface: record_surface.py RELEASE SOURCE_FOLDER BIN_FOLDER.

Writes tests/compat/RELEASE/surface.txt and copies the release's examples. Besides the facts of observe.py and
libraries.py:

  cpp ASSERTION    holds for the release's public headers
  asio NAME        a public method of AsioNode
  stat NAME        a key of Node::stats
  word TEXT        a JSON field, handler variable or notice in the source, which a short run may not show
"""
import pathlib
import re
import shutil
import sys

import libraries
import observe
from release import HERE


def signature(node, scope):
    """The type of a pointer to this function, as it is written outside the class."""
    text = node["type"]["qualType"]
    start = next(i for i, c in enumerate(text) if c == "(" and text.count("<", 0, i) == text.count(">", 0, i))
    result, rest = text[:start], text[start + 1:]
    is_member = node["kind"] == "CXXMethodDecl" and node.get("storageClass") != "static"
    return f"{result}({scope + '::' if is_member else ''}*)({rest}"


def stated_value(node):
    """The number after an enumerator's `=`, or None."""
    if node["kind"] == "ConstantExpr":
        return int(node["value"])
    return next((value for value in map(stated_value, node.get("inner", [])) if value is not None), None)


def declarations(node, scope, is_public=True):
    value = -1  # of the previous enumerator
    for child in node.get("inner", []):
        kind, name = child["kind"], f"{scope}::{child.get('name')}"
        if kind == "AccessSpecDecl":
            is_public = child["access"] == "public"
        is_repeated = "parentDeclContextId" in child  # a member that is defined outside its class
        if not is_public or is_repeated or child.get("isImplicit") or "name" not in child or "operator" in name:
            continue
        if name.endswith("_detail"):
            continue
        if kind in ("NamespaceDecl", "EnumDecl") or (kind == "CXXRecordDecl" and child.get("completeDefinition")):
            yield from declarations(child, name, child.get("tagUsed") != "class")
        elif kind == "FieldDecl":
            field = child["type"]["qualType"].replace("enum ", f"{scope}::")
            yield f"std::is_same_v<decltype({name}), {field}>"
        elif kind == "EnumConstantDecl":
            stated = stated_value(child)
            value = value + 1 if stated is None else stated
            yield f"static_cast<int>({name}) == {value}"
        elif kind in ("CXXMethodDecl", "FunctionDecl"):
            yield f"requires {{ static_cast<{signature(child, scope)}>(&{name}); }}"


def asio_methods(namespace):
    """The class and most of its methods are templates, so only the names are recorded."""
    for template in namespace.get("inner", []):
        if template["kind"] != "ClassTemplateDecl" or template["name"] != "BasicAsioNode":
            continue
        is_public = False
        for child in next(part for part in template["inner"] if part["kind"] == "CXXRecordDecl")["inner"]:
            if child["kind"] == "AccessSpecDecl":
                is_public = child["access"] == "public"
            elif is_public and child["kind"] in ("CXXMethodDecl", "FunctionTemplateDecl"):
                yield from re.findall(r"^[a-z_]+$", child["name"])  # no constructor or operator


def headers(source):
    out = set()
    for header in sorted((source / "include" / "quorumor").glob("*.h")):
        for node in libraries.syntax_trees(source, header):
            if node["kind"] == "NamespaceDecl":
                out |= {f"cpp {fact}" for fact in declarations(node, node["name"])}
                out |= {f"asio {name}" for name in asio_methods(node)}
    return out


def copy_examples(source, target):
    """The suffixes .cxx and .txt keep formatters and linters away: these files must stay as they were released."""
    shutil.rmtree(target, ignore_errors=True)
    shutil.copytree(source, target, ignore=shutil.ignore_patterns("__pycache__"))
    for file in list(target.rglob("*")):
        if file.suffix == ".cpp":
            file.rename(file.with_suffix(".cxx"))
        elif file.suffix in (".h", ".c", ".py", ".go", ".mod"):
            file.rename(f"{file}.txt")
        elif file.name == "CMakeLists.txt" and file.parent.name != "c":  # this folder's own file builds those in C++
            file.unlink()


def main(release, source, programs):
    source, programs = pathlib.Path(source), pathlib.Path(programs)
    code = "".join(file.read_text() for layer in ("node", "agent") for file in sorted(source.glob(f"{layer}/**/*.cpp")))
    routes = [(method, path) for path, method in re.findall(r'\{"(/v1/[^"]*)", "(GET|POST)"', code)]
    for page in source.glob("docs/reference/http-api.md"):
        routes += re.findall(r"`(GET|POST) (/v1/[^`?]*)", page.read_text())
    # A fact that only some runs show is not a promise.
    facts = set.intersection(*(observe.observe(programs / "quorumor", routes) for _ in range(3)))
    facts |= headers(source) | libraries.c_facts(source) | libraries.python_facts(source) | libraries.go_facts(source)
    facts |= observe.simulator(programs / "quorumor-sim")
    scenarios = source / "sim" / "scenarios"
    facts |= {f"scenario {file.relative_to(scenarios).with_suffix('')}" for file in scenarios.rglob("*.toml")}
    stats = re.search(r"std::map<std::string, std::uint64_t> out\{(.*?)\n  \};", code, re.DOTALL).group(1)
    facts |= {f"stat {name}" for name in re.findall(r'\{"(\w+)"', stats)}
    for pattern in (r'\w\["(\w+)"\] =', r'"((?:SERF|QUORUMOR)_\w+=)"', r'Kind::\w+:\s+return "([-\w]+)";'):
        facts |= {f"word {word}" for word in re.findall(pattern, code)}
    (HERE / release / "surface.txt").write_text("".join(fact + "\n" for fact in sorted(facts)))
    copy_examples(source / "examples", HERE / release / "examples")


if __name__ == "__main__":
    main(*sys.argv[1:])
