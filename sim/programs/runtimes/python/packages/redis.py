"""A small stand-in for the package redis."""
import socket
import sys
from urllib.parse import urlparse

exceptions = sys.modules["redis.exceptions"] = sys.modules[__name__]
RedisError = type("RedisError", (Exception,), {})
ConnectionError, TimeoutError, ResponseError = [type(name, (RedisError,), {}) for name in ("ConnectionError", "TimeoutError", "ResponseError")]

_PLAIN = """get mget setex setnx getset exists expire ttl type incrby decrby rpush lpush lpop rpop llen lindex lrange ltrim hget hkeys
    hvals hlen hexists hincrby hdel sadd sismember scard srem publish ping dbsize flushdb flushall save""".split()


def _encode(words):
    words = [word if isinstance(word, bytes) else str(word).encode() for word in words]
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n" % len(word) + word + b"\r\n" for word in words)


class _Pipeline:
    """Its commands are sent one by one, and are no transaction."""

    def __init__(self, client):
        self._client, self._steps = client, []

    def __getattr__(self, name):
        method = getattr(self._client, name)
        return lambda *args, **named: self._steps.append(lambda: method(*args, **named)) or self

    def execute(self):
        steps, self._steps = self._steps, []
        return [step() for step in steps]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        pass


class Redis:
    """Each command has a connection of its own."""

    def __init__(self, host="localhost", port=6379, db=0, password=None, socket_timeout=None, decode_responses=False, **_):
        self._address, self._timeout, self._decodes = (host, int(port)), socket_timeout, decode_responses
        self._greeting = [pair for pair in (("AUTH", password), ("SELECT", db)) if pair[1]]

    @staticmethod
    def from_url(text, **options):
        url = urlparse(text)
        return Redis(url.hostname, url.port or 6379, url.path[1:], url.password, **options)

    def execute_command(self, *words):
        try:
            with socket.create_connection(self._address, self._timeout) as client:
                file = client.makefile("rb")
                for command in self._greeting + [words]:
                    client.send(_encode(command))
                    reply = self._read(file)
                return reply
        except OSError as error:
            raise ConnectionError("Error %s connecting to %s:%d. %s." % ((error.args[0],) + self._address + error.args[-1:]))

    def _read(self, file):
        line = file.readline().decode().strip()
        kind, rest = line[:1], line[1:]
        if kind in ("", "-"):
            raise ResponseError(rest) if kind else ConnectionError("Connection closed by server.")
        if kind in "+:":
            return int(rest) if kind == ":" else rest in ("OK", "PONG") or rest
        if rest == "-1":
            return None
        if kind == "*":
            return [self._read(file) for _ in range(int(rest))]
        data = file.read(int(rest) + 2)[:-2]
        return data.decode() if self._decodes else data

    def __getattr__(self, name):
        if name not in _PLAIN:
            raise AttributeError("Redis.%s is not simulated" % name)
        return lambda *args: self.execute_command(name, *args)

    def set(self, name, value, ex=None, nx=False):
        return self.execute_command("SET", name, value, *(["EX", ex] if ex else []) + (["NX"] if nx else []))

    def pipeline(self):
        return _Pipeline(self)

    def incr(self, name, amount=1):
        return self.incrby(name, amount)

    def decr(self, name, amount=1):
        return self.decrby(name, amount)

    def delete(self, *names):
        return self.execute_command("DEL", *names)

    def keys(self, pattern="*"):
        return self.execute_command("KEYS", pattern)

    def hset(self, name, key=None, value=None, mapping=None):
        return self.execute_command("HSET", name, *[word for pair in (mapping or {key: value}).items() for word in pair])

    def hgetall(self, name):
        words = self.execute_command("HGETALL", name)
        return {key: value for key, value in zip(words[::2], words[1::2])}

    def smembers(self, name):
        return set(self.execute_command("SMEMBERS", name))

    def blpop(self, keys, timeout=0, command="BLPOP"):
        reply = self.execute_command(command, *([keys] if isinstance(keys, str) else list(keys)) + [timeout])
        return reply and tuple(reply)

    def brpop(self, keys, timeout=0):
        return self.blpop(keys, timeout, "BRPOP")


StrictRedis, from_url = Redis, Redis.from_url
