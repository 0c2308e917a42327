_registered = []


def register(function, *args, **kwargs):
    _registered.append(lambda: function(*args, **kwargs))
    return function


def _run():
    while _registered:
        _registered.pop()()
