"""In the place of `sys`, whose attributes MicroPython keeps fixed."""
from sys import *

from _boot import call, send
from _builtins import File


def _read():
    while (data := call("read", 0)) is None:
        __import__("signal").wait([0])
    return data


stdin = File("r", _read)
stdout = File("w", put=lambda data: send(data, "print", 1))
stderr = File("w", put=lambda data: send(data, "print", 2))
path = __import__("sys").path
platform = "linux"
executable = "/usr/local/bin/python"
maxsize = 2**63 - 1
