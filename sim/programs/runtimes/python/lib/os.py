import sys

import posixpath as path
from _boot import call, setup

sys.modules["os.path"] = path
name, sep, linesep = "posix", "/", "\n"
environ = {}


def getenv(key, default=None):
    return environ.get(key, default)


def _on_paths(system_call):
    return lambda *paths: call(system_call, *map(str, paths or "."))


getcwd, chdir, listdir, mkdir, remove, rename = map(_on_paths, "cwd chdir scandir mkdir remove rename".split())
unlink, rmdir, replace = remove, remove, rename
getpid, getppid, getuid, getgid = [lambda key=key: setup[key] for key in ("pid", "ppid", "uid", "gid")]


def stat(file):
    found = call("stat", str(file))
    return (found["mode"], 0, 0, 1, found["uid"], found["gid"], found["size"]) + (found["time"] // 1000,) * 3


def makedirs(folder, mode=0o777, exist_ok=False):
    if not (exist_ok and path.isdir(folder)):
        makedirs(path.dirname(path.abspath(folder)), exist_ok=True)
        mkdir(folder)


def uname():
    result = __import__("collections").namedtuple("uname_result", "sysname nodename release version machine")
    return result("Linux", setup["hostname"], "6.8.0", "", "x86_64")


O_RDONLY = 0
_opened = {}


def _open(file, flags=O_RDONLY):
    if flags != O_RDONLY:
        raise NotImplementedError("os.open for writing is not simulated")
    fd = max(_opened, default=1024) + 1
    _opened[fd] = urandom if file in ("/dev/urandom", "/dev/random") else __import__("builtins").open(file, "rb").read
    return fd


open, close = _open, _opened.pop


def read(fd, size):
    return _opened[fd](size)


def urandom(size):
    return call("random", size)


def kill(pid, number):
    call("kill", pid, number)


def _exit(code):
    call("exit", code)


def system(command):
    return __import__("subprocess").run(command, shell=True).returncode << 8


def cpu_count():
    return 4


def walk(top):
    names = sorted(listdir(top))
    folders = [one for one in names if path.isdir(path.join(top, one))]
    yield top, folders, [one for one in names if one not in folders]
    for folder in folders:
        yield from walk(path.join(top, folder))
