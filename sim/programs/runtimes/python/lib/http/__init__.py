from _boot import call

_TYPES = dict(html="text/html", css="text/css", js="text/javascript", json="application/json", txt="text/plain")
_TYPES.update(png="image/png", jpg="image/jpeg", gif="image/gif", svg="image/svg+xml")


def content_type(path):
    return _TYPES.get(path.rpartition(".")[2], "application/octet-stream")


def reason(status):
    return call("reason", status)


class Headers:
    """Names are compared without their case, and may be repeated."""

    def __init__(self, pairs=()):
        self.pairs = []
        self.update(pairs)

    @staticmethod
    def read(file):
        headers = Headers()
        while line := file.readline().decode().strip():
            name, _, value = line.partition(":")
            headers.add(name, value.strip())
        return headers

    def add(self, name, value):
        self.pairs.append((name, str(value)))

    def update(self, pairs):
        for name, value in pairs.items() if hasattr(pairs, "items") else pairs:
            self[name] = value

    def get(self, name, default=None):
        return ([value for key, value in self.pairs if key.lower() == name.lower()] + [default])[0]

    __getitem__ = get

    def __setitem__(self, name, value):
        self.pairs = [pair for pair in self.pairs if pair[0].lower() != name.lower()]
        self.add(name, value)

    def __contains__(self, name):
        return self.get(name) is not None

    def __iter__(self):
        return iter(self.pairs)

    items = __iter__

    def __str__(self):
        return "".join("%s: %s\r\n" % pair for pair in self.pairs) + "\r\n"
