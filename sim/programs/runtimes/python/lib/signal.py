from _boot import call

SIG_DFL, SIG_IGN = 0, 1
SIGHUP, SIGINT, SIGQUIT, SIGKILL, SIGUSR1, SIGUSR2, SIGTERM = 1, 2, 3, 9, 10, 12, 15
_handlers = {}


def default_int_handler(*_):
    raise KeyboardInterrupt


def signal(number, handler):
    before = _handlers.get(number, SIG_DFL)
    _handlers[number] = handler
    call("signal", number, handler != SIG_DFL)
    return before


def wait(readers=(), writers=(), seconds=None):
    """All waiting goes through here, and handlers run here."""
    events = call("poll", readers, writers, None if seconds is None else seconds * 1000)
    for number in events["signals"]:
        if callable(_handlers.get(number)):
            _handlers[number](number, None)
    return events


pause = wait
