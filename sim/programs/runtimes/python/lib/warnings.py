import sys


def warn(message, category=UserWarning, *_, **__):
    print("%s: %s" % (category.__name__, message), file=sys.stderr)


def filterwarnings(action, *_, **__):
    global warn
    if action == "ignore":
        warn = lambda *_, **__: None


simplefilter = filterwarnings
