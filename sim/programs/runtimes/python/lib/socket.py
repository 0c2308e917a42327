import signal
import time

from _boot import call, send, setup
from _builtins import Errno, File, os_error

AF_INET, SOCK_STREAM, SOL_SOCKET, SO_REUSEADDR, SHUT_WR, SHUT_RDWR = 2, 1, 1, 2, 1, 2
error, timeout = OSError, TimeoutError
_TEXTS = dict(ECONNREFUSED="Connection refused", EHOSTUNREACH="No route to host", ENETUNREACH="Network is unreachable")


class gaierror(Errno):
    pass


def gethostname():
    return setup["hostname"]


getfqdn = gethostname


def gethostbyname_ex(name):
    if addresses := call("resolve", name):
        return name, [], addresses
    raise gaierror(-2, "Name or service not known")


def gethostbyname(name):
    return gethostbyname_ex(name)[2][0]


class socket:
    def __init__(self, family=AF_INET, type=SOCK_STREAM, proto=0, fileno=None):
        self.fd, self.timeout, self.address = fileno, None, ("0.0.0.0", 0)

    def settimeout(self, seconds):
        self.timeout = seconds

    def setsockopt(self, *_):
        pass

    def bind(self, address):
        self.address = address

    def getsockname(self):
        return self.address

    def listen(self, backlog=0):
        self.fd, port, host = call("listen", self.address[1], self.address[0])
        self.address = host, port

    def _receive(self, *request):
        while (result := call(*request)) is None:
            if not any(signal.wait([self.fd], (), self.timeout).values()):
                raise timeout("timed out")
        return result

    def accept(self):
        fd, host = self._receive("accept", self.fd)
        return socket(fileno=fd), (host, 32768 + fd % 28000)

    def connect(self, address):
        result = call("connect", gethostbyname(address[0]), address[1])
        if code := result.get("error"):
            time.sleep(min(result["after_ms"] / 1000, self.timeout or 1000))
            raise os_error(code + " " + _TEXTS.get(code, "Connection timed out"))
        if seconds := result.get("after_ms", 0) / 1000:
            time.sleep(min(seconds, self.timeout or seconds))
            if self.timeout and seconds > self.timeout:
                call("close", result["fd"])
                raise timeout("timed out")
        self.fd = result["fd"]

    def connect_ex(self, address):
        try:
            return self.connect(address) or 0
        except OSError as failure:
            return failure.args[0]

    def recv(self, size=65536):
        return self._receive("read", self.fd, size)

    def send(self, data):
        left = data
        while left := left[send(left, "write", self.fd) :]:
            signal.wait((), [self.fd])
        return len(data)

    sendall = send

    def makefile(self, mode="r"):
        return File(mode, self.recv, self.send)

    def shutdown(self, how):
        call("shutdown", self.fd)

    def close(self, *_):
        self.fd = self.fd and call("close", self.fd)

    __exit__ = close

    def __enter__(self):
        return self


def create_connection(address, timeout=None):
    client = socket()
    client.settimeout(timeout)
    client.connect(address)
    return client
