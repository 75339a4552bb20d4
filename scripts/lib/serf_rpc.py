"""Serf's RPC protocol, as much of it as scripts/compare needs: msgpack over TCP, a header and perhaps a body each way."""
import socket
import struct


def pack(value):
    if value is None:
        return b"\xc0"
    if isinstance(value, bytes):
        return struct.pack(">BH", 0xC5, len(value)) + value
    if isinstance(value, bool):
        return b"\xc3" if value else b"\xc2"
    if isinstance(value, int):
        return bytes([value]) if value < 0x80 else struct.pack(">BQ", 0xCF, value)
    if isinstance(value, str):
        return struct.pack(">BH", 0xDA, len(value.encode())) + value.encode()
    if isinstance(value, list):
        return struct.pack(">BH", 0xDC, len(value)) + b"".join(map(pack, value))
    return struct.pack(">BH", 0xDE, len(value)) + b"".join(pack(k) + pack(v) for k, v in value.items())


# By the first byte: how many bytes tell the length (strings and bytes, arrays, maps), or the format of a number.
TEXTS = {0xC4: ">B", 0xC5: ">H", 0xC6: ">I", 0xD9: ">B", 0xDA: ">H", 0xDB: ">I"}
ARRAYS = {0xDC: ">H", 0xDD: ">I"}
MAPS = {0xDE: ">H", 0xDF: ">I"}
NUMBERS = {0xCA: ">f", 0xCB: ">d", 0xCC: ">B", 0xCD: ">H", 0xCE: ">I", 0xCF: ">Q", 0xD0: ">b", 0xD1: ">h", 0xD2: ">i",
           0xD3: ">q"}
CONSTANTS = {0xC0: None, 0xC2: False, 0xC3: True}


def unpack(stream, keeps_bytes=False):
    def take(count):
        data = stream.read(count)
        if len(data) != count:
            raise EOFError("the Serf agent has closed the connection")
        return data

    def number(form):
        return struct.unpack(form, take(struct.calcsize(form)))[0]

    first = take(1)[0]
    if first < 0x80 or first >= 0xE0:
        return first if first < 0x80 else first - 0x100
    if first in CONSTANTS:
        return CONSTANTS[first]
    if first in NUMBERS:
        return number(NUMBERS[first])
    if keeps_bytes and 0xC4 <= first <= 0xC6:
        return take(number(TEXTS[first]))
    if first in TEXTS or 0xA0 <= first < 0xC0:
        return take(number(TEXTS[first]) if first in TEXTS else first & 0x1F).decode("utf-8", "replace")
    if first in ARRAYS or 0x90 <= first < 0xA0:
        return [unpack(stream, keeps_bytes) for _ in range(number(ARRAYS[first]) if first in ARRAYS else first & 0x0F)]
    count = number(MAPS[first]) if first in MAPS else first & 0x0F
    return {unpack(stream): unpack(stream, keeps_bytes) for _ in range(count)}


class SerfRpc:
    def __init__(self, address):
        self.socket = socket.create_connection(address, timeout=120)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.stream = self.socket.makefile("rb")
        self.sequence = 0
        self.call("handshake", {"Version": 1})

    def send(self, command: str, body: object = None) -> None:
        self.sequence += 1
        self.socket.sendall(pack({"Command": command, "Seq": self.sequence}) + (pack(body) if body is not None else b""))

    def call(self, command, body=None, answers=False):
        """Waits for the answer; returns its body if there is to be one."""
        self.send(command, body)
        said = unpack(self.stream)
        if said["Error"]:
            raise OSError(f"Serf's {command}: {said['Error']}")
        return unpack(self.stream) if answers else None

    def records(self):
        """What a `query` brings after its answer."""
        while True:
            unpack(self.stream)
            record = unpack(self.stream)
            yield record
            if record["Type"] == "done":
                return

    def close(self):
        self.stream.close()
        self.socket.close()
