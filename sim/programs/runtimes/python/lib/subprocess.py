import os
import signal
from collections import namedtuple

import _boot

PIPE, DEVNULL = "pipe", "ignore"
CompletedProcess = namedtuple("CompletedProcess", "args returncode stdout stderr")


class CalledProcessError(Exception):
    pass


def run(args, shell=False, capture_output=False, text=False, check=False, stdout=None, stderr=None, cwd=None, env=None):
    argv = ["/bin/sh", "-c", args] if shell else [args] if isinstance(args, str) else args
    streams = [None, PIPE, PIPE] if capture_output else [None, stdout, stderr]
    _, _, *pipes = _boot.call("spawn", argv, list((env or os.environ).items()), cwd, streams)
    output = {fd: b"" for fd in pipes if fd}
    reading, exits = list(output), []
    while reading or not exits:
        events = signal.wait(reading)
        exits += events["exits"]
        for fd in events["readable"]:
            output[fd] += (data := _boot.call("read", fd))
            if not data:
                reading.remove(fd)
                _boot.call("close", fd)
    code = exits[0][1]
    if check and code:
        raise CalledProcessError("Command '%s' returned non-zero exit status %d." % (args, code))
    return CompletedProcess(args, code, *[fd and (output[fd].decode() if text else output[fd]) for fd in pipes])


def call(args, **options):
    return run(args, **options).returncode


def check_output(args, **options):
    return run(args, stdout=PIPE, check=True, **options).stdout
