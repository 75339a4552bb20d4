#!/usr/bin/env python3
"""A seed's name goes through the whole search list of resolv.conf, even if an earlier domain gets SERVFAIL.

    search_list.py PATH_TO_QUORUMOR

The test has its own network, DNS server and resolv.conf. Exit code 77: namespaces are not available.
"""
import os
import socket
import struct
import subprocess
import sys
import threading

from agents import Place, end_well_on_signals, wait
from networks import Refused, call_libc, own_namespace

CLONE_NEWNS = 0x20000
A, SRV = 1, 33
SERVFAIL, NXDOMAIN = 2, 3


def serve(server, records):
    while True:
        question, client = server.recvfrom(512)
        labels, at = [], 12
        while question[at]:
            labels.append(question[at + 1:at + 1 + question[at]].decode().lower())
            at += 1 + question[at]
        name, kind = ".".join(labels), question[at + 2]
        code = SERVFAIL if labels[-1] == "broken" else 0 if name in records else NXDOMAIN
        data = records.get(name, {}).get(kind)
        answer = struct.pack(">HHHIH", 0xC00C, kind, 1, 9, len(data)) + data if data else b""
        header = question[:2] + struct.pack(">HHHHH", 0x8180 | code, 1, bool(data), 0, 0)
        server.sendto(header + question[12:at + 5] + answer, client)


def main():
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    for variable in ("LOCALDOMAIN", "RES_OPTIONS"):
        os.environ.pop(variable, None)
    place = Place(os.path.abspath(sys.argv[1]))
    with open(place.path("resolv.conf"), "w", encoding="ascii") as file:
        file.write("nameserver 127.0.0.1\nsearch empty broken good\noptions ndots:5\n")
    try:
        own_namespace()
        call_libc("unshare", CLONE_NEWNS)
        subprocess.run(["sh", "-ec", 'mount --make-rprivate /; mount --bind "$0" /etc/resolv.conf; ip link set lo up',
                        file.name], check=True)
    except (Refused, OSError, subprocess.CalledProcessError) as error:
        print(f"skipped: no namespaces: {error}")
        return 77

    place.authority()
    place.node("n1", roles=["keymaster"])
    place.start("n1", bootstrap=True)
    port = place.ports["n1"]
    address = {A: socket.inet_aton("127.0.0.1")}
    records = {"seed.svc.good": address, "absolute.test": address,
               "_gossip._udp.svc.good": {SRV: struct.pack(">HHH", 0, 0, port) + b"\x08absolute\x04test\0"}}
    server = socket.socket(type=socket.SOCK_DGRAM)
    server.bind(("127.0.0.1", 53))
    threading.Thread(target=serve, args=(server, records), daemon=True).start()
    wait(lambda: place.ask("n1", "status"), 10)
    for name, seed in (("n2", f"seed.svc:{port}"), ("n3", f"absolute.test:{port}"), ("n4", "_gossip._udp.svc")):
        place.node(name)
        place.start(name, more=["--join", seed])
        wait(lambda: (place.ask(name, "status") or {}).get("joined"), 20, f"the join through {seed}")
        print(f"ok    {seed}")
    return 0


if __name__ == "__main__":
    end_well_on_signals()
    sys.exit(main())
