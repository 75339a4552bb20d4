"""A node for asyncio. The loop watches the node's descriptor, and calls that may wait run on threads."""
import asyncio
import contextlib
import functools
from collections.abc import Callable, Coroutine
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any, Concatenate, ParamSpec, TypeVar

from ._cancel_scope import CancelScope
from ._library import ClosedError, UsageError
from ._node import Node
from ._options import Options
from ._values import Item

P = ParamSpec("P")
T = TypeVar("T")

THREADS_MAX = 32  # a node allows 16 open queries, so they cannot take all threads


def _awaitable(method: Callable[Concatenate[Node, P], T]
               ) -> "Callable[Concatenate[AsyncNode, P], Coroutine[Any, Any, T]]":
    async def call(self: "AsyncNode", /, *arguments: P.args, **keywords: P.kwargs) -> T:
        work = functools.partial(method, self._started(), *arguments, **keywords)
        if self._is_closed:
            raise ClosedError("this node is closed")
        return await asyncio.get_running_loop().run_in_executor(self._threads, work)

    functools.update_wrapper(call, method)
    return call


def _close_if_started(start: Future[Node]) -> None:
    with contextlib.suppress(Exception):
        start.result().close()


class AsyncNode:
    """A Node whose methods are coroutines. Use it in `async with`, on one event loop.

    Cancelling the start ends it. Cancelling `receive` loses no item. Cancelling another call ends the wait, but not the
    operation.
    """

    def __init__(self, options: Options) -> None:
        self._options = options
        self._node: Node | None = None
        self._is_closed = False
        self._threads = ThreadPoolExecutor(THREADS_MAX, "quorumor")
        self._receiving = asyncio.Lock()  # a loop allows one reader for each descriptor

    async def __aenter__(self) -> "AsyncNode":
        if self._node is not None or self._is_closed:
            raise UsageError("an AsyncNode starts only once; create another one")
        scope = CancelScope()
        start = self._threads.submit(lambda: scope.run(lambda: Node(self._options)))
        try:
            await asyncio.wrap_future(start)
        except asyncio.CancelledError:
            scope.cancel()
            await asyncio.shield(asyncio.to_thread(_close_if_started, start))
            raise
        self._node = start.result()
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
        self._threads.shutdown(wait=False)
        if self._node is not None:
            await asyncio.shield(asyncio.to_thread(self._node.close))

    def holds_lease(self, *, role: str = "", zone: str = "", margin: float = 0) -> bool:
        """As in Node. It is no coroutine, because other tasks could delay its result beyond the lease."""
        return self._started().holds_lease(role=role, zone=zone, margin=margin)

    def _started(self) -> Node:
        if self._node is None:
            raise UsageError("this node has not started; use it in `async with`")
        return self._node

    wait_joined = _awaitable(Node.wait_joined)
    join = _awaitable(Node.join)
    renew = _awaitable(Node.renew)
    leave = _awaitable(Node.leave)
    members = _awaitable(Node.members)
    endpoints = _awaitable(Node.endpoints)
    stats = _awaitable(Node.stats)
    set_tags = _awaitable(Node.set_tags)
    broadcast = _awaitable(Node.broadcast)
    propose = _awaitable(Node.propose)
    send = _awaitable(Node.send)
    query = _awaitable(Node.query)
    change_state = _awaitable(Node.change_state)
    states = _awaitable(Node.states)
    view = _awaitable(Node.view)
    leader = _awaitable(Node.leader)
    owners = _awaitable(Node.owners)
    quorum = _awaitable(Node.quorum)
    ask_lease = _awaitable(Node.ask_lease)
    release_lease = _awaitable(Node.release_lease)
    keys = _awaitable(Node.keys)
    rotate_key = _awaitable(Node.rotate_key)
    term = _awaitable(Node.term)
    succeed = _awaitable(Node.succeed)
