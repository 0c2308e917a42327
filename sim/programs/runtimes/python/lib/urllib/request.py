import socket
from http import Headers, reason
from urllib.error import HTTPError, URLError
from urllib.parse import urlparse


class Request:
    def __init__(self, url, data=None, headers=(), method=None):
        self.full_url, self.data, self.headers = url, data or b"", Headers(headers)
        self.method, self.add_header = method or ("POST" if data else "GET"), self.headers.add

    def send(self, timeout, redirects=10):
        """The response, whatever its status. By HTTP/1.0, so that its body ends with the connection."""
        url = urlparse(self.full_url)
        if url.scheme != "http":
            raise OSError("%s is not simulated" % url.scheme)
        self.headers.update({"Host": url.netloc, "Content-Length": len(self.data)})
        with socket.create_connection((url.hostname, url.port or 80), timeout) as client:
            target = (url.path or "/") + (url.query and "?" + url.query)
            client.send(("%s %s HTTP/1.0\r\n%s" % (self.method, target, self.headers)).encode() + self.data)
            response = client.makefile("rb")
            if not (words := response.readline().split()):
                raise ConnectionResetError("Remote end closed connection without response")
            response.status, response.headers = int(words[1]), Headers.read(response)
            response.held, response.more, response.getcode = response.read(), bytes, lambda: response.status
        if response.status // 100 == 3 and redirects and (place := response.headers["Location"]):
            return Request(place if "://" in place else "http://" + url.netloc + place).send(timeout, redirects - 1)
        return response


def urlopen(url, data=None, timeout=None):
    try:
        response = (Request(url, data) if isinstance(url, str) else url).send(timeout)
    except OSError as error:
        raise URLError(error)
    if response.status >= 400:
        raise HTTPError(response.status, reason(response.status))
    return response
