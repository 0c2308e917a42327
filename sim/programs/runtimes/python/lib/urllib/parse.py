def quote(text, safe="/"):
    return "".join(chr(b) if chr(b).isalnum() or chr(b) in "_.-~" + safe else "%%%02X" % b for b in str(text).encode())


def quote_plus(text):
    return quote(text, " ").replace(" ", "+")


def unquote(text):
    data, *parts = text.encode().split(b"%")
    for part in parts:
        try:
            data += bytes([int(part[:2], 16)]) + part[2:]
        except ValueError:
            data += b"%" + part
    return data.decode()


def urlencode(values):
    return "&".join(quote_plus(name) + "=" + quote_plus(value) for name, value in values.items())


def parse_qs(query):
    values = {}
    for pair in filter(None, query.replace("+", " ").split("&")):
        name, _, value = pair.partition("=")
        values.setdefault(unquote(name), []).append(unquote(value))
    return values


class urlparse:
    def __init__(self, url):
        url, _, self.fragment = url.partition("#")
        url, _, self.query = url.partition("?")
        self.scheme, _, rest = url.rpartition("://")
        self.netloc = rest.partition("/")[0] if self.scheme else ""
        self.path = rest[len(self.netloc) :]
        user, _, host = self.netloc.rpartition("@")
        self.username, _, self.password = [part or None for part in user.partition(":")]
        self.hostname, _, port = [part or None for part in host.partition(":")]
        self.port = port and int(port)


urlsplit = urlparse
