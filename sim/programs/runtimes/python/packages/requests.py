"""A small stand-in for the package requests."""
import sys
from json import dumps, loads
from urllib.parse import urlencode
from urllib.request import Request

exceptions = sys.modules["requests.exceptions"] = sys.modules[__name__]
RequestException = type("RequestException", (OSError,), {})
ConnectionError, Timeout, HTTPError = [type(name, (RequestException,), {}) for name in ("ConnectionError", "Timeout", "HTTPError")]


class Response:
    def __init__(self, url, raw):
        self.url, self.status_code, self.headers, self.content = url, raw.status, raw.headers, raw.read()
        self.ok = raw.status < 400

    @property
    def text(self):
        return self.content.decode()

    def json(self):
        return loads(self.content)

    def raise_for_status(self):
        if not self.ok:
            raise HTTPError("%d Error for url: %s" % (self.status_code, self.url))

    def __repr__(self):
        return "<Response [%d]>" % self.status_code


def request(method, url, data=None, json=None, params=None, headers=None, timeout=None):
    own = {}
    if json is not None:
        data, own["Content-Type"] = dumps(json), "application/json"
    elif isinstance(data, dict):
        data, own["Content-Type"] = urlencode(data), "application/x-www-form-urlencoded"
    if params:
        url += ("&" if "?" in url else "?") + urlencode(params)
    asked = Request(url, data.encode() if isinstance(data, str) else data, {**own, **(headers or {})}, method.upper())
    try:
        return Response(url, asked.send(timeout))
    except OSError as error:
        raise (Timeout if isinstance(error, TimeoutError) else ConnectionError)("%s: %s" % (url, error))


def _method(name):
    return lambda *args, **options: request(name, *args, **options)


get, head, post, put, patch, delete = map(_method, "get head post put patch delete".split())
