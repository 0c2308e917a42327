"""The first code in the interpreter. It runs at build time; programs start from a snapshot of what it leaves."""
import io
import json
import sys

import js
import uctypes
import vfs

host = js.call
# MicroPython's own modules, on which the library's of the same names are built.
native = {name: __import__(name) for name in "sys time json random re datetime functools collections".split()}


def send(data, *request):
    """A system call: see system-calls.ts."""
    result = bytearray(host(json.dumps(request), uctypes.addressof(data), len(data)))
    host(uctypes.addressof(result))
    kind, body = chr(result[0]), bytes(memoryview(result)[1:])
    if kind == "!":
        import _builtins

        raise _builtins.os_error(body.decode(), request[1])
    return body if kind == "b" else json.loads(body) if kind == "=" else body.decode()


def call(*request):
    return send(b"", *request)


LIBRARY = "/usr/lib/python/"
library = call("library")


class Sources:
    """The file system of `import`: the container's files, and the library."""

    def mount(self, *_):
        pass

    def stat(self, path):
        name = path[len(LIBRARY) :]
        if path.startswith(LIBRARY):
            kind = "file" if name in library else name + "/__init__.py" in library and "folder"
        else:
            kind = call("type", path)
        if not kind:
            raise OSError(2)
        return (0o40000 if kind == "folder" else 0o100000,) + (0,) * 9

    def open(self, path, _):
        if path.startswith(LIBRARY):
            source = call("asset", "python/" + path[len(LIBRARY) :])
        else:
            source = call("readFile", path)
        return io.BytesIO(source if path in (LIBRARY + "_builtins.py", LIBRARY + "_language.py") else send(source, "rewritePython"))


vfs.umount("/")
vfs.mount(Sources(), "/")
sys.path[:] = [LIBRARY[:-1], ".frozen"]
for name in native:
    sys.modules.pop(name, None)
sys.modules["_boot"] = __import__("__main__")
setup = {}

import _builtins
import _language
from _main import main
