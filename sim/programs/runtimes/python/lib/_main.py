"""What `python` does with its command line, which python.ts has parsed."""
import _sys as sys

sys.modules["sys"] = sys

import atexit
import os
import signal
import traceback
from collections import namedtuple

from _absent import is_really_absent
from _boot import Sources, call, send, setup

LIMITS = "note: the simulation runs MicroPython, and much of the standard library is not simulated; this may work in a real container"


def compiled(source, name, kind="exec"):
    return compile(send(source.encode(), "rewritePython").decode(), name, kind)


def run_file(path, scope):
    scope["__file__"] = path
    exec(compile(Sources().open(path, "r").read().decode(), path, "exec"), scope)


def find_module(name):
    for folder in sys.path:
        for ending in (".py", "/__main__.py"):
            path = folder + "/" + name.replace(".", "/") + ending
            try:
                return Sources().stat(path) and path
            except OSError:
                pass
    raise ImportError("no module named '%s'" % name)


def interact(scope):
    print("Python", sys.version)
    while True:
        try:
            source = input(">>> ")
            while (source.rstrip().endswith(":") or "\n" in source) and (line := input("... ")):
                source += "\n" + line
            exec(compiled(source, "<stdin>", "single"), scope)
        except EOFError:
            return
        except (Exception, KeyboardInterrupt) as error:
            traceback.print_exception(error)


def run(mode, target):
    scope = dict(__name__="__main__")
    if mode == "m":
        run_file(find_module(target), scope)
    elif mode == "c":
        exec(compiled(target, "<string>"), scope)
    elif mode == "-":
        interact(scope) if setup["terminals"][0] else exec(compiled(sys.stdin.read(), "<stdin>"), scope)
    elif os.path.isfile(path := os.path.abspath(target)):
        sys.path[0] = os.path.dirname(path)
        run_file(path, scope)
    else:
        print("python: can't open file %r: [Errno 2] No such file or directory" % path, file=sys.stderr)
        sys.exit(2)


def report(error):
    """Says why the program has ended, and returns its exit code."""
    if isinstance(error, SystemExit):
        code = error.args[0] if error.args else None
        if code is None or isinstance(code, (int, bool)):
            return code or 0
        print(code, file=sys.stderr)
        return 1
    traceback.print_exception(error)
    lists = [path for site in setup["sites"] if os.path.isfile(path := site + "/.not-installed")]
    if isinstance(error, ImportError) and lists:
        print("note: the simulation could not install", ", ".join(open(lists[0]).read().split()), file=sys.stderr)
    elif isinstance(error, ImportError) and is_really_absent(error):
        pass
    elif str(error).startswith("'NoneType' object has no attribute"):
        pass  # None lacks it in CPython too.
    elif isinstance(error, (ImportError, AttributeError, SyntaxError, NotImplementedError)) or "argument" in str(error):
        print(LIMITS, file=sys.stderr)
    return 130 if isinstance(error, KeyboardInterrupt) else 1


def main():
    setup.update(call("setup"))
    os.environ.update(setup["env"])
    sys.version = setup["version"] + " (simulated by MicroPython)"
    numbers = [int(part) for part in (setup["version"] + ".0.0.0").split(".") if part.isdigit()]
    sys.version_info = namedtuple("version_info", "major minor micro")(*numbers[:3])
    sys.argv = ["-c" if setup["mode"] == "c" else setup["target"]] + setup["args"]
    own = [os.path.abspath(path) for path in os.getenv("PYTHONPATH", "").split(":") if path]
    sys.path[:] = [os.getcwd()] + own + sys.path + setup["sites"]
    signal.signal(signal.SIGINT, signal.default_int_handler)
    sys.stdout.is_buffered = not (setup["unbuffered"] or os.getenv("PYTHONUNBUFFERED") or setup["terminals"][1])
    code = 0
    for step in (lambda: run(setup["mode"], setup["target"]), atexit._run):
        try:
            step()
        except BaseException as error:
            sys.__stdout__.flush()
            code = report(error)
    sys.__stdout__.flush()
    call("exit", code)
