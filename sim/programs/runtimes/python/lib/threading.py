"""There is one thread. Locks are there for programs that guard their data against the threads of a server."""
import time


class Lock:
    _holds = 0

    def acquire(self, *_, **__):
        self._holds += 1
        return True

    def release(self, *_):
        self._holds -= 1

    def locked(self):
        return self._holds > 0

    __enter__, __exit__ = acquire, release


RLock = Lock
local = type("local", (), {})


class Event:
    """Only the handler of a signal can set it while it is waited for."""

    _is_set = False

    def set(self):
        self._is_set = True

    def clear(self):
        self._is_set = False

    def is_set(self):
        return self._is_set

    def wait(self, timeout=None):
        end = time.monotonic() + (timeout or 0)
        while not self._is_set and (timeout is None or time.monotonic() < end):
            time.signal.wait(seconds=timeout and end - time.monotonic())
        return self._is_set


class Thread:
    def __init__(self, *_, **__):
        pass

    def start(self):
        raise NotImplementedError("threads are not simulated")


Timer = Thread
