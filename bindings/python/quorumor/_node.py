"""A node with blocking methods."""
from __future__ import annotations

import atexit
import contextlib
import ctypes
import math
import threading
import time
import weakref
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent import futures
from typing import Any, TypeVar

from . import _library as lib
from . import _operations as operations
from . import _values as values
from ._cancel_scope import CancelScope
from ._library import ClosedError, ForkedError, c, check, decode, encode, encode_optional, milliseconds, to_bytes
from ._options import LOG_LEVELS, Allow, Options, c_options, c_rule
from ._values import Answers, Item, Keys, Lease, Member, NearMember, Quorum, RoundTrip, State, Term, View

T = TypeVar("T")


def _run_interruptibly(work: Callable[[], None]) -> None:
    """Python runs signal handlers only on the main thread and between calls, so another thread waits."""
    if threading.current_thread() is not threading.main_thread():
        return work()
    scope = CancelScope()
    with futures.ThreadPoolExecutor(1, "quorumor") as worker:
        try:
            running = worker.submit(lambda: scope.run(work))
            while not futures.wait([running], 1).done:  # a signal to another thread does not end this wait
                pass
            running.result()
        finally:
            scope.cancel()


class Node:
    """A member of a cluster. It starts at once, or when its invitation has admitted it, and joins in the background.

    The end of a `with` block leaves the cluster and closes the node. Any thread may call any method, and waiting
    methods release the GIL. Ctrl-C ends every wait. In a child of fork(), methods raise ForkedError.
    """

    def __init__(self, options: Options) -> None:
        self._logger = options.logger
        self._handle = ctypes.c_void_p()
        self._interrupted: list[values.Result] = []  # items that `receive` took just before a KeyboardInterrupt
        # Other threads may still use the handle after `close`, so only the garbage collector destroys it.
        weakref.finalize(self, c.quorumor_destroy, self._handle).atexit = False
        try:
            if options.invitation:
                _run_interruptibly(lambda: self._start(options))
            else:
                self._start(options)
        except BaseException:
            self.close()  # an interrupted start may have succeeded meanwhile
            raise

    def __enter__(self) -> "Node":
        return self

    def __exit__(self, *_: object) -> None:
        try:
            with contextlib.suppress(ClosedError, ForkedError):
                self.leave()
        finally:
            self.close()

    def __iter__(self) -> Iterator[Item]:
        """Yields items until the node has ended."""
        with contextlib.suppress(ClosedError):
            while (item := self.receive()) is not None:
                yield item
                del item  # an unanswered query fails once nothing refers to it

    def receive(self, timeout: float | None = None) -> Item | None:
        """Returns the next item, or None at the timeout. Raises ClosedError after the last item of a closed node.

        Only this acknowledges a message, or records an event as delivered.
        """
        deadline = time.monotonic() + (math.inf if timeout is None else timeout)
        while True:
            try:
                result = self._interrupted.pop(0)
            except IndexError:
                result = values.Result(lib.ITEM)
            is_new = not result.pointer
            try:
                if is_new and not self._take_item(result, deadline):
                    return None
                if result.pointer.contents.kind != lib.LOG:
                    item = values.to_item(result)
                    check(c.quorumor_confirm(self._handle, result.pointer))
                    return item
            except BaseException:
                if is_new and result.pointer:  # only once, so that a lasting error blocks no later item
                    self._interrupted.insert(0, result)
                raise
            if self._logger is not None:
                entry = result.pointer.contents.log.contents
                self._logger.log(LOG_LEVELS[decode(entry.level)], "%s", decode(entry.message),
                                 extra={"kind": decode(entry.kind), "member": decode(entry.member)})

    def fileno(self) -> int:
        """For select: readable when `receive(0)` has work. Do not read or close it."""
        descriptor = ctypes.c_int()
        check(c.quorumor_descriptor(self._handle, ctypes.byref(descriptor)))
        return descriptor.value

    def wait_joined(self, timeout: float = 60) -> None:
        """Waits until this node is in its cluster and can send. Raises Error with the reason at the timeout."""
        operations.wait_joined(timeout).run(self._handle)

    def join(self, endpoint: str) -> None:
        """Also joins through this HOST[:PORT], in the background."""
        check(c.quorumor_join(self._handle, encode(endpoint)))

    def renew(self) -> None:
        """Adopts the credential that `quorumor apply` has put into the directory."""
        operations.renew().run(self._handle)

    def leave(self, timeout: float = 6) -> bool:
        """Tells the other members that this node leaves. Returns whether enough of them have acknowledged that."""
        with contextlib.suppress(operations.Overdue):
            return operations.leave(timeout).run(self._handle, timeout + operations.STALL_MARGIN)
        return False

    def close(self) -> None:
        """Stops the node and ends waiting calls. Without a leave, the other members see a failure."""
        c.quorumor_close(self._handle)

    def members(self) -> list[Member]:
        """This node comes first."""
        return self._get(c.quorumor_get_members, lib.MEMBERS, values.to_members)

    def endpoints(self) -> list[str]:
        """HOST:PORT of each socket, with its actual port."""
        return self._get(c.quorumor_get_endpoints, lib.TEXTS, values.to_texts)

    def stats(self) -> dict[str, int]:
        return self._get(c.quorumor_get_stats, lib.STATS, values.to_stats)

    def set_tags(self, tags: Mapping[str, str]) -> None:
        """Replaces all tags of this node: at most 512 bytes."""
        check(c.quorumor_set_tags(self._handle, lib.pair_array(tags.items()), len(tags)))

    def round_trip(self, member: str, other: str = "") -> RoundTrip | None:
        """Between a member and `other`, by default this node. None without a figure. It sends nothing."""
        return self._get(c.quorumor_get_round_trip, lib.ROUND_TRIP, values.to_round_trip, encode(member), encode(other))

    def nearest(self, member: str = "") -> list[NearMember]:
        """All members by their distance from this one, by default this node. A member can lie about its position."""
        return self._get(c.quorumor_get_nearest, lib.NEAR_MEMBERS, values.to_near_members, encode(member))

    def set_allow(self, rules: Sequence[Allow]) -> None:
        """Replaces Options.allow, also for the items that wait for `receive`. An invalid rule changes nothing."""
        check(c.quorumor_set_allow(self._handle, (lib.RULE * len(rules))(*map(c_rule, rules)), len(rules)))

    def broadcast(self, name: str, payload: bytes | str = b"", *, ttl: float = 60, zone: str | None = None) -> None:
        """Sends an event of at most 16 MiB to all members, or to those of one zone."""
        data = to_bytes(payload)
        check(c.quorumor_broadcast(self._handle, encode(name), data, len(data), milliseconds(ttl),
                                   encode_optional(zone)))

    def propose(self, name: str, payload: bytes | str = b"", *, ttl: float = 60, zone: str | None = None) -> None:
        """As `broadcast`, but members get the event only when a quorum has proposed the same name and payload."""
        data = to_bytes(payload)
        check(c.quorumor_propose(self._handle, encode(name), data, len(data), milliseconds(ttl), encode_optional(zone)))

    def send(self, member: str, name: str, payload: bytes | str = b"", *, timeout: float = 10) -> None:
        """Sends at most 16 MiB to one member, given by its name or id, and waits until its program has received it."""
        operations.send(member, name, payload, timeout).run(self._handle)

    def call(self, member: str, name: str, payload: bytes | str = b"", *, timeout: float = 10) -> bytes:
        """Asks one member, given by its name or id, and returns its answer. Request and answer have at most 16 MiB.

        A call runs at most once. Without an answer, it raises CallError, or ClosedError if this node was closed before.
        """
        return operations.call(member, name, payload, timeout).run(self._handle)

    def query(self, name: str, payload: bytes | str = b"", *, timeout: float = 10, names: Sequence[str] = (),
              tags: Mapping[str, Sequence[str]] | None = None, zone: str | None = None,
              large_answers: bool = False) -> Answers:
        """Asks the matching members, including this node, and waits for all answers or the timeout."""
        return operations.query(name, payload, timeout, names, tags, zone, large_answers).run(self._handle)

    def change_state(self, changes: Mapping[str, bytes | str | None]) -> None:
        """Changes all of these keys or none, and returns when they are on disk. None deletes a key."""
        operations.change_state(changes).run(self._handle)

    def states(self, prefix: str = "") -> list[State]:
        """The keys that begin with `prefix`, of each member that has one. That includes failed members."""
        return self._get(c.quorumor_get_states, lib.STATES, values.to_states, encode(prefix))

    def view(self) -> View | None:
        """None until this node has an agreed view. `quorum` says why."""
        view = self._get(c.quorumor_get_view, lib.ONE_VIEW, values.to_view)
        return view if view.members else None

    def leader(self, *, role: str = "", zone: str = "") -> View | None:
        """The view's token, and the one matching member that has been in the view longest."""
        view = self._get(c.quorumor_get_leader, lib.ONE_VIEW, values.to_view, encode(role), encode(zone))
        return view if view.members else None

    def owners(self, key: bytes | str, replicas: int = 1, *, role: str = "", zone: str = "") -> View:
        """The view's token, and the members that own a key, the primary first."""
        data = to_bytes(key)
        return self._get(c.quorumor_get_owners, lib.ONE_VIEW, values.to_view, data, len(data), lib.count(replicas),
                         encode(role), encode(zone))

    def quorum(self) -> Quorum:
        return self._get(c.quorumor_get_quorum, lib.QUORUM, values.to_quorum)

    def ask_lease(self, *, role: str = "", zone: str = "") -> Lease:
        """Asks the voters for the leader's lease or its renewal, and waits for one probe interval at most.

        Call it every 0.2 seconds or so: only a leader sends anything. A refusal does not shorten an earlier lease.
        Raises Error while this node has no view, and if no member matches.
        """
        return operations.ask_lease(role, zone).run(self._handle)

    def holds_lease(self, *, role: str = "", zone: str = "", margin: float = 0) -> bool:
        """Whether this node is open, and its lease is not released and lasts longer than `margin`. It never waits."""
        return bool(c.quorumor_holds_lease(self._handle, encode(role), encode(zone), milliseconds(margin)))

    def release_lease(self, *, role: str = "", zone: str = "") -> None:
        """Says that this program has stopped acting, so the next leader need not wait. Call it before leaving."""
        check(c.quorumor_release_lease(self._handle, encode(role), encode(zone)))

    def keys(self) -> Keys:
        return self._get(c.quorumor_get_keys, lib.KEYS, values.to_keys)

    def rotate_key(self, timeout: float = 60) -> int:
        """On a keymaster: gives the cluster a new key, and returns its epoch once every live member holds it."""
        return operations.rotate_key(timeout).run(self._handle)

    def term(self) -> Term:
        return self._get(c.quorumor_get_term, lib.TERM, values.to_term)

    def succeed(self, order: bytes | str) -> None:
        """Begins a new term for the whole cluster. `order` is the content of the file from `quorumor root sign`."""
        operations.succeed(order).run(self._handle)

    def _start(self, options: Options) -> None:
        with c_options(options) as converted:
            check(c.quorumor_start(converted, ctypes.byref(self._handle)))
        _nodes.add(self)

    def _take_item(self, result: values.Result, deadline: float) -> bool:
        while True:
            wait = milliseconds(min(max(deadline - time.monotonic(), 0), 1))  # signal handlers run only between calls
            status = c.quorumor_next_unconfirmed(self._handle, wait, ctypes.byref(result.pointer))
            if status != lib.TIMEOUT:
                check(status)
                return True
            if time.monotonic() >= deadline:
                return False

    def _get(self, function: Any, struct: Any, convert: Callable[[Any], T], *arguments: object) -> T:
        result = values.Result(struct)
        check(function(self._handle, *arguments, ctypes.byref(result.pointer)))
        return convert(result.pointer.contents)


_nodes: "weakref.WeakSet[Node]" = weakref.WeakSet()


@atexit.register
def _close_nodes() -> None:
    """A node's thread must not run while the process's libraries are torn down."""
    for node in list(_nodes):
        node.close()
