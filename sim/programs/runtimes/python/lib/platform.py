from os import uname

from _boot import setup

system, node, release, version, machine = [lambda at=at: uname()[at] for at in range(5)]


def platform():
    return "-".join((system(), release(), machine()))


def python_version():
    return setup["version"]
