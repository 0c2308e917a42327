import signal
from collections import namedtuple

from _boot import call, native

struct_time = namedtuple("struct_time", "tm_year tm_mon tm_mday tm_hour tm_min tm_sec tm_wday tm_yday")
mktime = native["time"].mktime


def time():
    return call("now") / 1000


def time_ns():
    return call("now") * 1000000


def monotonic():
    return call("monotonic") / 1000


perf_counter = monotonic


def sleep(seconds):
    end = call("monotonic") + seconds * 1000
    while (left := end - call("monotonic")) > 0:
        signal.wait(seconds=left / 1000)


def gmtime(seconds=None):
    return struct_time(*native["time"].gmtime(int(time() if seconds is None else seconds))[:8])


localtime = gmtime


def strftime(pattern, moment=None):
    for short, long in (("%c", "%a %b %d %T %Y"), ("%F", "%Y-%m-%d"), ("%X", "%T"), ("%T", "%H:%M:%S"), ("%Z", "UTC")):
        pattern = pattern.replace(short, long)
    return native["time"].strftime(pattern, moment or gmtime())


def ctime(seconds=None):
    return strftime("%c", gmtime(seconds))
