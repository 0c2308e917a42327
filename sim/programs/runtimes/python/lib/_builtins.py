"""What CPython has built in and MicroPython lacks."""
import builtins
import io
import struct

import uctypes
from _boot import call, send


def word(address):
    return struct.unpack("I", uctypes.bytes_at(address, 4))[0]


def dict_of(items):
    """See rewrite.ts."""
    result = {}
    # The bit `is_ordered` of its map, as an OrderedDict has it.
    uctypes.bytearray_at(id(result) + 4, 1)[0] |= 4
    for item in items:
        if len(item) == 2:
            result[item[0]] = item[1]
        else:
            result.update(item[0])
    return result


def replace_methods(kind, **methods):
    """Built-in types cannot be changed from Python: the slot that points to their methods is overwritten. The caller keeps the result alive."""
    methods = dict(kind.__dict__, **methods)
    slot = next(at for at in range(id(kind), id(kind) + 80, 4) if word(at) == id(kind.__dict__))
    uctypes.bytearray_at(slot, 4)[:] = struct.pack("I", id(methods))
    return methods


def title(text):
    return "".join(c.lower() if at and text[at - 1].isalpha() else c.upper() for at, c in enumerate(text))


def zfill(text, width):
    sign = text[:1] if text[:1] in "+-" else ""
    return sign + text[len(sign) :].rjust(width - len(sign), "0")


str_methods = replace_methods(
    str,
    title=title,
    zfill=zfill,
    capitalize=lambda text: text[:1].upper() + text[1:].lower(),
    ljust=lambda text, width, fill=" ": text + fill * (width - len(text)),
    rjust=lambda text, width, fill=" ": fill * (width - len(text)) + text,
    center=lambda text, width, fill=" ": text.rjust((width + len(text) + width % 2) // 2, fill).ljust(width, fill),
    isalnum=lambda text: text != "" and all(c.isalpha() or c.isdigit() for c in text),
    swapcase=lambda text: "".join(c.lower() if c.isupper() else c.upper() for c in text),
    isnumeric=str.isdigit,
    removeprefix=lambda text, part: text[len(part) :] if text.startswith(part) else text,
    removesuffix=lambda text, part: text[: len(text) - len(part)] if text.endswith(part) else text,
)

unstable_sorted = sorted


def stable_sorted(items, key=None, reverse=False):
    sign = -1 if reverse else 1
    keyed = [(key(item) if key else item, sign * at, item) for at, item in enumerate(items)]
    return [entry[2] for entry in unstable_sorted(keyed, reverse=reverse)]


class Errno(OSError):
    def __str__(self):
        return "[Errno %s] %s" % self.args if len(self.args) == 2 else "".join(map(str, self.args))


for base, names in (
    (Errno, "FileNotFoundError FileExistsError PermissionError IsADirectoryError TimeoutError ConnectionError"),
    (None, "ConnectionRefusedError ConnectionResetError BrokenPipeError"),
    (Exception, "Warning UserWarning DeprecationWarning"),
):
    for name in names.split():
        setattr(builtins, name, type(name, (base or ConnectionError,), {}))

OtherError = type("OSError", (Errno,), {})
errors = dict(
    EPERM=(1, PermissionError),
    ENOENT=(2, FileNotFoundError),
    EACCES=(13, PermissionError),
    EEXIST=(17, FileExistsError),
    EISDIR=(21, IsADirectoryError),
    ENOSPC=(28, OtherError),
    EROFS=(30, OtherError),
    EPIPE=(32, BrokenPipeError),
    EADDRINUSE=(98, OtherError),
    EADDRNOTAVAIL=(99, OtherError),
    ENETUNREACH=(101, OtherError),
    ETIMEDOUT=(110, TimeoutError),
    ECONNREFUSED=(111, ConnectionRefusedError),
    EHOSTUNREACH=(113, OtherError),
)


def os_error(answer, subject=None):
    code, text = answer.split(" ", 1)
    number, kind = errors.get(code, (22, OtherError))
    return kind(number, "%s: %r" % (text, subject) if isinstance(subject, str) else text)


class File(io.IOBase):
    """A file, a standard stream or a socket: `more()` gives bytes, none at the end, and `put(bytes)` takes them."""

    encoding = "utf-8"

    def __init__(self, mode, more=None, put=None):
        self.mode, self.more, self.put, self.held = mode, more, put, b""

    def fill(self):
        data = self.more()
        self.held += data
        return data

    def cut(self, size):
        data, self.held = self.held[:size], self.held[size:]
        return data if "b" in self.mode else data.decode().replace("\r\n", "\n")

    def read(self, size=-1):
        while (size < 0 or len(self.held) < size) and self.fill():
            pass
        return self.cut(len(self.held) if size < 0 else size)

    def readline(self):
        while b"\n" not in self.held and self.fill():
            pass
        return self.cut(self.held.find(b"\n") + 1 or len(self.held))

    def __iter__(self):
        while line := self.readline():
            yield line

    def readlines(self):
        return list(self)

    def write(self, data):
        if isinstance(data, str) and "b" in self.mode:
            raise TypeError("a bytes-like object is required, not 'str'")
        self.put(data.encode() if isinstance(data, str) else data)
        return len(data)

    def writelines(self, lines):
        for line in lines:
            self.write(line)

    def flush(self, *_, **__):
        pass

    close = reconfigure = __exit__ = flush

    def __enter__(self):
        return self


def open_file(path, mode="r", *_, **__):
    if "+" in mode and "r" in mode:
        raise NotImplementedError("mode r+ is not simulated")
    if "r" not in mode:
        call("writeFile", str(path), "append" if "a" in mode else "write")
    else:
        call("access", str(path), 4)
    path, position = str(path), 0

    def more():
        nonlocal position
        data = call("readFile", path, position, 16384)
        position += len(data)
        return data

    return File(mode, more, lambda data: send(data, "writeFile", path, "append"))


def read_line(prompt=""):
    print(prompt, end="", flush=True)
    line = __import__("sys").stdin.readline()
    if not line:
        raise EOFError("EOF when reading a line")
    return line.rstrip("\n")


for name, value in dict(
    open=open_file,
    input=read_line,
    sorted=stable_sorted,
    exit=__import__("sys").exit,
    quit=__import__("sys").exit,
    vars=lambda value: value.__dict__,
    IOError=OSError,
    ModuleNotFoundError=ImportError,
    RecursionError=RuntimeError,
    UnicodeDecodeError=UnicodeError,
).items():
    setattr(builtins, name, value)
