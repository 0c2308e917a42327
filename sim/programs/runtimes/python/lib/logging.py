import sys
import time

NOTSET, DEBUG, INFO, WARNING, ERROR, CRITICAL = range(0, 60, 10)
_NAMES = "NOTSET DEBUG INFO WARNING ERROR CRITICAL".split()


class Formatter:
    def __init__(self, fmt="%(message)s", datefmt=None):
        self.fmt, self.datefmt = fmt, datefmt

    def format(self, record):
        usual = "%%F %%T,%03d" % (time.time_ns() // 1000000 % 1000)
        return self.fmt % dict(record, asctime=time.strftime(self.datefmt or usual))


class _Filter:
    level = NOTSET

    def setLevel(self, level):
        self.level = _NAMES.index(level) * 10 if isinstance(level, str) else level


class StreamHandler(_Filter):
    def __init__(self, stream=None):
        self.stream, self.formatter = stream or sys.stderr, Formatter()

    def setFormatter(self, formatter):
        self.formatter = formatter


def FileHandler(filename, mode="a"):
    return StreamHandler(open(filename, mode))


class Logger(_Filter):
    def __init__(self, name):
        self.name, self.handlers, self.propagate = name, [], name != "root"

    def addHandler(self, handler):
        self.handlers.append(handler)

    def log(self, level, message, *args, **_):
        record = dict(name=self.name, levelname=_NAMES[level // 10], message=message % args if args else message)
        for handler in self.handlers + (root.handlers if self.propagate else []) or [StreamHandler()]:
            if level >= max(self.level or root.level, handler.level):
                handler.stream.write(handler.formatter.format(record) + "\n")
                handler.stream.flush()


root = Logger("root")
root.level = WARNING
_loggers = {None: root}


def getLogger(name=None):
    return _loggers.setdefault(name, Logger(name))


def basicConfig(level=None, format="%(levelname)s:%(name)s:%(message)s", datefmt=None, stream=None, filename=None, handlers=None):
    if not root.handlers:
        root.setLevel(level or root.level)
        root.handlers = handlers or [FileHandler(filename) if filename else StreamHandler(stream)]
        for handler in root.handlers:
            handler.setFormatter(Formatter(format, datefmt))


def _add_level(name, level):
    setattr(Logger, name, lambda self, *args, **_: self.log(level, *args))
    globals()[name] = lambda *args, **_: basicConfig() or root.log(level, *args)


for _pair in dict(debug=DEBUG, info=INFO, warning=WARNING, error=ERROR, exception=ERROR, critical=CRITICAL).items():
    _add_level(*_pair)
