"""Lists the public surface of the C, Python and Go libraries from a release's source, one fact a line:

  cpp ASSERTION    the type of a C function or field, the offset of a field, or the value of a constant
  python NAME      a class, function or field; `NAME(N:ARGUMENT)` is passed by position, `NAME(ARGUMENT=)` by name
  go DECLARATION   an exported function with its signature, a type, a field or a constant
"""
import ast
import json
import pathlib
import re
import subprocess
import tempfile
from typing import Any, Iterator

Json = dict[str, Any]


def syntax_trees(source: pathlib.Path, header: pathlib.Path) -> list[Json]:
    """clang's trees of the declarations that have `quorumor` in their names."""
    dump = subprocess.run(["clang++-14", "-xc++", "-std=c++20", "-w", "-fsyntax-only", f"-I{source}/include",
                           "-Xclang", "-ast-dump=json", "-Xclang", "-ast-dump-filter=quorumor", str(header)],
                          capture_output=True, text=True, check=True).stdout
    return [json.loads(text) for text in re.findall(r"^\{\n.*?^\}", dump, re.MULTILINE | re.DOTALL)]


def evaluated(header: pathlib.Path, expressions: list[str]) -> list[str]:
    prints = "".join(f'printf("%ld\\n", static_cast<long>({expression}));' for expression in expressions)
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(["clang++-14", "-xc++", "-include", str(header), "-o", f"{folder}/values", "-"],
                       input=f"#include <stdio.h>\nint main() {{ {prints} }}", text=True, check=True)
        return subprocess.run([f"{folder}/values"], capture_output=True, text=True, check=True).stdout.split()


def c_facts(source: pathlib.Path) -> set[str]:
    header = source / "include/quorumor/quorumor.h"
    types, numbers = {}, []
    for node in syntax_trees(source, header):
        if node["kind"] == "FunctionDecl":
            types[node["name"]] = node["type"]["qualType"]
        for child in node.get("inner", []):
            if child["kind"] == "EnumConstantDecl":
                numbers.append(child["name"])
            elif child["kind"] == "FieldDecl":
                types[f"{node['name']}::{child['name']}"] = child["type"]["qualType"]
                numbers.append(f"offsetof({node['name']}, {child['name']})")
    return ({f"cpp std::is_same_v<decltype({name}), {kind}>" for name, kind in types.items()}
            | {f"cpp {name} == {value}" for name, value in zip(numbers, evaluated(header, numbers), strict=True)})


def python_names(body: list[ast.stmt], scope: str) -> Iterator[str]:
    for node in body:
        if isinstance(node, ast.If):  # a declaration that needs a newer Python
            yield from python_names(node.body, scope)
        if isinstance(node, ast.AnnAssign) and isinstance(node.target, ast.Name) and scope:
            yield scope + node.target.id
        if not isinstance(node, (ast.ClassDef, ast.FunctionDef, ast.AsyncFunctionDef)) or re.match("_[^_]", node.name):
            continue
        name = scope + node.name
        yield name
        if isinstance(node, ast.ClassDef):
            yield from python_names(node.body, name + ".")
            continue
        arguments = node.args
        yield from (f"{name}({i}:{each.arg})" for i, each in enumerate(arguments.posonlyargs + arguments.args))
        yield from (f"{name}({each.arg}=)" for each in arguments.args + arguments.kwonlyargs)


def python_facts(source: pathlib.Path) -> set[str]:
    package = source / "bindings/python/quorumor"
    exported = set(re.findall(r'"(\w+)"', (package / "__init__.py").read_text().partition("__all__")[2]))
    names = {name for file in package.glob("*.py") for name in python_names(ast.parse(file.read_text()).body, "")}
    return {f"python {name}" for name in exported | names if re.split(r"[.(]", name)[0] in exported}


def go_facts(source: pathlib.Path) -> set[str]:
    out = set()
    for file in source.glob("bindings/go/*.go"):
        text = "" if file.name.endswith("_test.go") else re.sub(r"\s*//.*", "", file.read_text())
        out |= set(re.findall(r"^(func (?:\(\w+ \*?[A-Z]\w*\) )?[A-Z].*?) \{", text, re.MULTILINE))
        out |= set(re.findall(r"^(?:type|var|const) [A-Z]\w*", text, re.MULTILINE))
        for name, body in re.findall(r"^type ([A-Z]\w*) struct \{\n(.*?)^\}", text, re.MULTILINE | re.DOTALL):
            for fields, kind in re.findall(r"^\t([A-Z]\w*(?:, \w+)*) +(.*)", body, re.MULTILINE):
                out |= {f"field {name}.{field} {kind}" for field in fields.split(", ")}
        for kind, body in re.findall(r"^(var|const) \(\n(.*?)^\)", text, re.MULTILINE | re.DOTALL):
            out |= {f"{kind} {name}" for name in re.findall(r"^\t([A-Z]\w*)", body, re.MULTILINE)}
    return {f"go {fact}" for fact in out}
