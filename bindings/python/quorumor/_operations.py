"""The operations that may wait, and the two ways to wait for them: on the calling thread, and on an event loop.

Both use the C library's non-blocking forms, so an open operation needs no thread of its own.
"""
from __future__ import annotations

import asyncio
import ctypes
import math
import threading
import time
from collections.abc import Callable, Mapping, Sequence
from typing import Any, Generic, TypeVar

from . import _library as lib
from . import _values as values
from ._call_status import CallStatus
from ._library import c, check, decode, encode, encode_optional, milliseconds, to_bytes
from ._values import Answers, Lease, Result

T = TypeVar("T")

SIGNAL_CHECK_MS = 100  # Python runs signal handlers only between calls into C
THREAD_WAIT_MS = 1000  # other threads than the main one run no signal handlers
CANCEL_WAIT_MS = 1000  # the outcome of a cancelled operation comes with the next turn of the node's thread
OUTCOMES_IN_TURN_MAX = 256  # so that other tasks run in between
STALL_MARGIN = 0.25  # seconds; the node's thread enforces a leave's timeout, but a stalled disk can block that thread


class Overdue(Exception):
    """An operation has not ended within the limit of `Operation.run`."""


class Operation(Generic[T]):
    """A quorumor_begin_ function with its arguments. `convert` turns its outcome into a value, or raises its error."""

    def __init__(self, function: Any, convert: Callable[[Any], T], *arguments: object) -> None:
        self._function, self._arguments = function, arguments
        self.convert = convert
        self.number = ctypes.c_uint64()  # 0 until it has begun

    def begin(self, node: ctypes.c_void_p) -> None:
        check(self._function(node, *self._arguments, None, None, ctypes.byref(self.number)))

    def run(self, node: ctypes.c_void_p, limit: float = math.inf) -> T:
        """Waits on this thread. An exception from a signal handler, such as KeyboardInterrupt, cancels the wait."""
        outcome = Result(lib.OUTCOME)
        deadline = time.monotonic() + limit
        place = ctypes.byref(outcome.pointer)
        must_wake = limit < math.inf or threading.current_thread() is threading.main_thread()
        wait_ms = SIGNAL_CHECK_MS if must_wake else THREAD_WAIT_MS
        try:
            self.begin(node)
            while (status := c.quorumor_next_outcome(node, self.number, wait_ms, place)) == lib.TIMEOUT:
                if time.monotonic() > deadline:
                    raise Overdue
            check(status)
        finally:
            if self.number and not outcome.pointer:
                c.quorumor_cancel(node, self.number)
                c.quorumor_next_outcome(node, self.number, CANCEL_WAIT_MS, place)  # only to free it
        return self.convert(outcome.pointer.contents)


class LoopOperations:
    """Runs a node's operations on the event loop. The loop watches the queue of outcomes while operations are open."""

    def __init__(self, node: ctypes.c_void_p, owner: object) -> None:
        self._node = node
        self._owner = owner  # keeps the handle alive while the loop watches it
        self._open: dict[int, asyncio.Future[Result]] = {}
        self._descriptor = ctypes.c_int(-1)
        self._watching: asyncio.AbstractEventLoop | None = None

    async def run(self, operation: Operation[T]) -> T:
        loop = asyncio.get_running_loop()
        if self._descriptor.value < 0:
            check(c.quorumor_outcome_descriptor(self._node, ctypes.byref(self._descriptor)))
        operation.begin(self._node)
        ended = self._open[operation.number.value] = loop.create_future()
        if self._watching is not loop:
            loop.add_reader(self._descriptor.value, self._take_outcomes, loop)
            self._watching = loop
        try:
            outcome = await ended
        except asyncio.CancelledError:
            c.quorumor_cancel(self._node, operation.number)
            raise
        return operation.convert(outcome.pointer.contents)

    def _take_outcomes(self, loop: asyncio.AbstractEventLoop) -> None:
        for _ in range(OUTCOMES_IN_TURN_MAX):
            outcome = Result(lib.OUTCOME)
            if c.quorumor_next_outcome(self._node, 0, 0, ctypes.byref(outcome.pointer)) != 0:
                break
            ended = self._open.pop(outcome.pointer.contents.operation, None)  # None after a KeyboardInterrupt in `run`
            if ended is not None and not ended.cancelled():
                ended.set_result(outcome)
        if not self._open:
            loop.remove_reader(self._descriptor.value)
            self._watching = None


def _checked(outcome: Any) -> Any:
    if outcome.status != 0:
        raise lib.to_error(outcome.status, outcome.code, outcome.error)
    return outcome


def _to_none(outcome: Any) -> None:
    _checked(outcome)


def _to_answer(outcome: Any) -> bytes:
    result = _checked(outcome).call.contents
    if result.status != 0:
        raise _to_call_error(result)
    return ctypes.string_at(result.payload, result.size)


def _to_call_error(result: Any) -> lib.CallError:
    error = lib.CallError(decode(result.reason))
    error.status, error.code = CallStatus(decode(result.status_name)), lib.to_code(result.code)
    error.payload = ctypes.string_at(result.payload, result.size)
    return error


def _is_acknowledged(outcome: Any) -> bool:
    if outcome.status == lib.TIMEOUT:
        return False
    _checked(outcome)
    return True


def wait_joined(timeout: float) -> Operation[None]:
    return Operation(c.quorumor_begin_wait_joined, _to_none, milliseconds(timeout))


def renew() -> Operation[None]:
    return Operation(c.quorumor_begin_renew, _to_none)


def leave(timeout: float) -> Operation[bool]:
    return Operation(c.quorumor_begin_leave, _is_acknowledged, milliseconds(timeout))


def send(member: str, name: str, payload: bytes | str, timeout: float) -> Operation[None]:
    data = to_bytes(payload)
    return Operation(c.quorumor_begin_send, _to_none, encode(member), encode(name), data, len(data),
                     milliseconds(timeout))


def call(member: str, name: str, payload: bytes | str, timeout: float) -> Operation[bytes]:
    data = to_bytes(payload)
    return Operation(c.quorumor_begin_call, _to_answer, encode(member), encode(name), data, len(data),
                     milliseconds(timeout))


def query(name: str, payload: bytes | str, timeout: float, names: Sequence[str],
          tags: Mapping[str, Sequence[str]] | None, zone: str | None, large_answers: bool) -> Operation[Answers]:
    data = to_bytes(payload)
    asked = [encode(member) for member in lib.several(names)]
    if tags and not all(value or isinstance(value, str) for value in tags.values()):
        raise lib.UsageError("a tag of the query has no values, so no member can match; list at least one")
    pairs = lib.pair_array((key, value) for key, some in (tags or {}).items() for value in lib.several(some))
    chosen = lib.FILTER(lib.TEXTS(len(asked), (ctypes.c_char_p * len(asked))(*asked)), lib.PAIRS(len(pairs), pairs),
                        encode_optional(zone))
    return Operation(c.quorumor_begin_query, lambda outcome: values.to_answers(_checked(outcome).answers.contents),
                     encode(name), data, len(data), milliseconds(timeout), ctypes.byref(chosen), large_answers)


def change_state(changes: Mapping[str, bytes | str | None]) -> Operation[None]:
    return Operation(c.quorumor_begin_change_state, _to_none, lib.pair_array(changes.items()), len(changes))


def ask_lease(role: str, zone: str) -> Operation[Lease]:
    return Operation(c.quorumor_begin_ask_lease, lambda outcome: values.to_lease(_checked(outcome).lease.contents),
                     encode(role), encode(zone))


def rotate_key(timeout: float) -> Operation[int]:
    return Operation(c.quorumor_begin_rotate_key, lambda outcome: int(_checked(outcome).epoch), milliseconds(timeout))


def succeed(order: bytes | str) -> Operation[None]:
    data = to_bytes(order)
    return Operation(c.quorumor_begin_succeed, _to_none, data, len(data))
