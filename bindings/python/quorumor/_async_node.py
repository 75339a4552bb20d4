"""A node for asyncio. The loop watches the node's descriptors, so waiting for the cluster needs no thread.

One worker thread runs the start, and the methods that only need a turn of the node's own thread, such as `members`.
"""
from __future__ import annotations

import asyncio
import contextlib
import functools
import weakref
from collections.abc import Callable, Coroutine, Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from typing import TYPE_CHECKING, Any, TypeVar

from . import _operations as operations
from ._cancel_scope import CancelScope
from ._library import ClosedError, UsageError
from ._node import Node
from ._options import Options
from ._values import Answers, Item, Lease

if TYPE_CHECKING:
    from typing_extensions import Concatenate, ParamSpec  # Python 3.9 lacks them
    P = ParamSpec("P")
T = TypeVar("T")

# Further messages wait here for their turn. In the node, they would fail as `busy` or time out behind the others.
MESSAGES_MAX = 1024
MESSAGES_TO_MEMBER_MAX = 32


def _awaitable(method: Callable[Concatenate[Node, P], T]
               ) -> "Callable[Concatenate[AsyncNode, P], Coroutine[Any, Any, T]]":
    async def call(self: "AsyncNode", /, *arguments: P.args, **keywords: P.kwargs) -> T:
        work = functools.partial(method, self._started(), *arguments, **keywords)
        if self._is_closed:
            raise ClosedError("this node is closed")
        return await asyncio.get_running_loop().run_in_executor(self._worker, work)

    functools.update_wrapper(call, method)
    return call


def _close_if_started(start: Future[Node]) -> None:
    with contextlib.suppress(Exception):
        start.result().close()


class AsyncNode:
    """A Node whose methods are coroutines. Use it in `async with`, on one event loop.

    Cancelling the start ends it. Cancelling `receive` loses no item. Another cancelled operation may still take
    effect. Node describes each method.
    """

    def __init__(self, options: Options) -> None:
        self._options = options
        self._node: Node | None = None
        self._is_closed = False
        self._worker = ThreadPoolExecutor(1, "quorumor")
        self._sending_to: weakref.WeakValueDictionary[str, asyncio.Semaphore] = weakref.WeakValueDictionary()

    async def __aenter__(self) -> "AsyncNode":
        if self._node is not None or self._is_closed:
            raise UsageError("an AsyncNode starts only once; create another one")
        scope = CancelScope()
        start = self._worker.submit(lambda: scope.run(lambda: Node(self._options)))
        try:
            await asyncio.wrap_future(start)
        except asyncio.CancelledError:
            scope.cancel()
            await asyncio.shield(asyncio.to_thread(_close_if_started, start))
            raise
        self._node = start.result()
        # Python 3.9 binds a lock to the loop that is current when the lock is made.
        self._receiving = asyncio.Lock()  # a loop allows one reader for each descriptor
        self._sending = asyncio.Semaphore(MESSAGES_MAX)
        self._operations = operations.LoopOperations(self._node._handle, self._node)
        return self

    async def __aexit__(self, *_: object) -> None:
        try:
            with contextlib.suppress(ClosedError):
                await self.leave()
        finally:
            await self.close()

    def __aiter__(self) -> "AsyncNode":
        return self

    async def __anext__(self) -> Item:
        try:
            return await self.receive()
        except ClosedError:
            raise StopAsyncIteration from None

    async def receive(self) -> Item:
        """Returns the next item. Raises ClosedError after the last item of a closed node."""
        node, loop = self._started(), asyncio.get_running_loop()
        async with self._receiving:
            await asyncio.sleep(0)  # a full queue must not starve other tasks
            while (item := node.receive(0)) is None:
                readable = asyncio.Event()
                loop.add_reader(node.fileno(), readable.set)
                try:
                    await readable.wait()
                finally:
                    loop.remove_reader(node.fileno())
            return item

    async def close(self) -> None:
        """Stops the node and ends waiting calls. Without a leave, the other members see a failure."""
        self._is_closed = True
        self._worker.shutdown(wait=False)
        if self._node is not None:
            await asyncio.shield(asyncio.to_thread(self._node.close))

    def holds_lease(self, *, role: str = "", zone: str = "", margin: float = 0) -> bool:
        """As in Node. It is no coroutine, because other tasks could delay its result beyond the lease."""
        return self._started().holds_lease(role=role, zone=zone, margin=margin)

    async def wait_joined(self, timeout: float = 60) -> None:
        await self._run(operations.wait_joined(timeout))

    async def renew(self) -> None:
        await self._run(operations.renew())

    async def leave(self, timeout: float = 6) -> bool:
        with contextlib.suppress(asyncio.TimeoutError):
            return await asyncio.wait_for(self._run(operations.leave(timeout)), timeout + operations.STALL_MARGIN)
        return False

    async def send(self, member: str, name: str, payload: bytes | str = b"", *, timeout: float = 10) -> None:
        self._started()
        message = operations.send(member, name, payload, timeout)
        async with self._sending_to.setdefault(member, asyncio.Semaphore(MESSAGES_TO_MEMBER_MAX)), self._sending:
            await self._run(message)

    async def call(self, member: str, name: str, payload: bytes | str = b"", *, timeout: float = 10) -> bytes:
        return await self._run(operations.call(member, name, payload, timeout))

    async def query(self, name: str, payload: bytes | str = b"", *, timeout: float = 10, names: Sequence[str] = (),
                    tags: Mapping[str, Sequence[str]] | None = None, zone: str | None = None,
                    large_answers: bool = False) -> Answers:
        return await self._run(operations.query(name, payload, timeout, names, tags, zone, large_answers))

    async def change_state(self, changes: Mapping[str, bytes | str | None]) -> None:
        await self._run(operations.change_state(changes))

    async def ask_lease(self, *, role: str = "", zone: str = "") -> Lease:
        return await self._run(operations.ask_lease(role, zone))

    async def rotate_key(self, timeout: float = 60) -> int:
        return await self._run(operations.rotate_key(timeout))

    async def succeed(self, order: bytes | str) -> None:
        await self._run(operations.succeed(order))

    async def _run(self, operation: operations.Operation[T]) -> T:
        self._started()
        return await self._operations.run(operation)

    def _started(self) -> Node:
        if self._node is None:
            raise UsageError("this node has not started; use it in `async with`")
        return self._node

    join = _awaitable(Node.join)
    members = _awaitable(Node.members)
    endpoints = _awaitable(Node.endpoints)
    stats = _awaitable(Node.stats)
    set_tags = _awaitable(Node.set_tags)
    round_trip = _awaitable(Node.round_trip)
    nearest = _awaitable(Node.nearest)
    set_allow = _awaitable(Node.set_allow)
    broadcast = _awaitable(Node.broadcast)
    propose = _awaitable(Node.propose)
    states = _awaitable(Node.states)
    view = _awaitable(Node.view)
    leader = _awaitable(Node.leader)
    owners = _awaitable(Node.owners)
    quorum = _awaitable(Node.quorum)
    release_lease = _awaitable(Node.release_lease)
    keys = _awaitable(Node.keys)
    term = _awaitable(Node.term)
