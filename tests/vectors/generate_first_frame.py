#!/usr/bin/env python3
"""Writes tests/vectors/wire/first_frame.txt: a client's sealed hello, byte by byte, by a second implementation.

    generate_first_frame.py           writes the file
    generate_first_frame.py --check   compares it with what it would write, and fails on a difference

Only the standard library is used, and none of the project's code. The layout follows the comment of
wire/first_frame.h; the hello inside is `stream_hello` of messages.txt. A difference that is wanted needs a decision.
"""
import hashlib
import pathlib
import struct
import sys

sys.dont_write_bytecode = True
HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE / "crypto"))
import reference as ref  # noqa: E402

FILE = HERE / "wire" / "first_frame.txt"
UNIT, TAG = 1024, 16


def hello():
    for line in (HERE / "wire" / "messages.txt").read_text().splitlines():
        if line.startswith("stream_hello = "):
            return bytes.fromhex(line.split(" = ")[1])
    raise KeyError("stream_hello")


def text():
    cluster, exporter, role = b"\xcc" * 32, b"\xe7" * 32, b"\0"
    domain = b"quorumor first frame"
    key = hashlib.blake2b(bytes([len(domain)]) + domain + cluster + role, key=exporter, digest_size=32).digest()
    inner = hello()
    plain = struct.pack("<Q", len(inner)) + inner
    plain += bytes(-(len(plain) + TAG) % UNIT)
    frame = ref.chacha20_poly1305(key, bytes(12), plain, b"")
    return ("# The sealed first frame of a client (wire/first_frame.h). Written by generate_first_frame.py; do not edit.\n"
            f"client_hello = {(struct.pack('<I', len(frame)) + frame).hex()}\n")


def main():
    if sys.argv[1:] == ["--check"]:
        if FILE.read_text() != text():
            sys.exit(f"{FILE}: differs from what this program would write")
        return
    FILE.write_text(text())


if __name__ == "__main__":
    main()
