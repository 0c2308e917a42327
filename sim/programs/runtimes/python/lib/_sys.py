"""In the place of `sys`, whose attributes MicroPython keeps fixed."""
from sys import *

from _boot import call, send
from _builtins import File


def _read():
    while (data := call("read", 0)) is None:
        __import__("signal").wait([0])
    return data


class Output(File):
    """As in CPython, what goes to no terminal waits until there is enough of it: the reason for PYTHONUNBUFFERED in Dockerfiles."""

    def __init__(self):
        super().__init__("w", put=self._put)
        self.is_buffered, self._waiting = False, b""

    def _put(self, data):
        self._waiting += data
        if not self.is_buffered or len(self._waiting) >= 8192:
            self.flush()

    def flush(self):
        data, self._waiting = self._waiting, b""
        if data:
            send(data, "print", 1)

    def reconfigure(self, line_buffering=False, write_through=False, **_):
        self.is_buffered = self.is_buffered and not (line_buffering or write_through)


stdin = File("r", _read)
stdout = Output()
stderr = File("w", put=lambda data: send(data, "print", 2))
__stdout__ = stdout
path = __import__("sys").path
platform = "linux"
executable = "/usr/local/bin/python"
maxsize = 2**63 - 1
_recursion_limit = 1000


def getrecursionlimit():
    return _recursion_limit


def setrecursionlimit(limit):
    """The interpreter's own bound stays."""
    global _recursion_limit
    _recursion_limit = limit
