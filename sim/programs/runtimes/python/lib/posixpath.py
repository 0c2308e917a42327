from _boot import call


def join(*parts):
    path = ""
    for part in map(str, parts):
        path = part if part.startswith("/") or not path else path.rstrip("/") + "/" + part
    return path


def abspath(path):
    names = []
    for name in join(call("cwd"), path).split("/"):
        names = names[:-1] if name == ".." else names if name in ("", ".") else names + [name]
    return "/" + "/".join(names)


realpath = abspath


def split(path):
    folder, slash, name = str(path).rpartition("/")
    return folder or slash, name


def dirname(path):
    return split(path)[0]


def basename(path):
    return split(path)[1]


def splitext(path):
    at = path.rfind(".")
    return (path[:at], path[at:]) if at > path.rfind("/") + 1 else (path, "")


def exists(path):
    return call("type", str(path)) is not None


def isfile(path):
    return call("type", str(path)) == "file"


def isdir(path):
    return call("type", str(path)) == "folder"


def getsize(path):
    return call("stat", str(path))["size"]
