"""Lets another thread cancel the start of a node, which may wait a minute for admission."""
import ctypes
import threading
from collections.abc import Callable
from typing import TypeVar

from ._library import c, check

T = TypeVar("T")


class CancelScope:
    """One use of quorumor_scope. `cancel` works on any thread: before, during or after `run`."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._handle = ctypes.c_void_p()
        self._is_cancelled = False

    def run(self, work: Callable[[], T]) -> T:
        """After `cancel`, the library's waits in `work` raise Error."""
        with self._lock:
            check(c.quorumor_scope_begin(ctypes.byref(self._handle)))
            if self._is_cancelled:
                c.quorumor_scope_cancel(self._handle)
        try:
            return work()
        finally:
            with self._lock:
                c.quorumor_scope_end(self._handle)
                self._handle.value = None

    def cancel(self) -> None:
        with self._lock:
            self._is_cancelled = True
            c.quorumor_scope_cancel(self._handle)
