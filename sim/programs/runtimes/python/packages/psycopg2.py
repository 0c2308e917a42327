"""A small stand-in for psycopg2."""
import os
import struct
import sys
from urllib.parse import unquote, urlparse

from _dbapi import Connection, DatabaseError, Error, IntegrityError, InterfaceError, OperationalError, ProgrammingError

extras = sys.modules["psycopg2.extras"] = sys.modules[__name__]
RealDictCursor = dict
_KINDS = {16: "bool", 20: "int", 23: "int", 114: "json", 701: "float", 1082: "time", 1114: "time", 1184: "time", 1700: "float"}


class _Postgres(Connection):
    def __exit__(self, kind, *_):
        self.rollback() if kind else self.commit()

    def send(self, kind, body):
        self._socket.send(kind + struct.pack(">I", len(body) + 4) + body)

    def messages(self):
        """Until the server is ready for the next statement."""
        failure = None
        while True:
            kind, size = struct.unpack(">BI", self.read(5))
            kind, body = chr(kind), self.read(size - 4)
            if kind == "E":
                fields = {field[:1]: field[1:] for field in body.decode().split("\0")}
                if fields["S"] == "FATAL":
                    raise OperationalError("FATAL:  " + fields["M"])
                failure = (IntegrityError if fields["C"].startswith("23") else ProgrammingError)(fields["M"])
            if kind == "Z":
                break
            yield kind, body
        if failure:
            raise failure

    def query(self, sql):
        self.send(b"Q", sql.encode() + b"\0")
        columns, rows, count = [], [], -1
        for kind, body in self.messages():
            left = body[2:]
            if kind == "T":
                columns, rows = [], []
                while left:
                    name, _, left = left.partition(b"\0")
                    columns.append((name.decode(), _KINDS.get(struct.unpack(">I", left[6:10])[0], "text")))
                    left = left[18:]
            elif kind == "D":
                rows.append([])
                while left:
                    size = struct.unpack(">i", left[:4])[0]
                    rows[-1].append(None if size < 0 else left[4 : 4 + size].decode())
                    left = left[4 + max(size, 0) :]
            elif kind == "C" and (last := body[:-1].decode().split()[-1]).isdigit():
                count = int(last)
        return columns, rows, count, None


def connect(dsn="", cursor_factory=None, **given):
    if "://" in dsn:
        url = urlparse(dsn)
        named = dict(host=url.hostname, port=url.port, user=url.username, password=unquote(url.password or ""), dbname=url.path[1:])
    else:
        named = dict(word.replace("'", "").split("=", 1) for word in dsn.split())
    host, port, user, password, database = [
        given.get(name) or named.get(name) or os.getenv("PG" + name.upper()) for name in "host port user password database".split()
    ]
    user = user or "root"
    connection = _Postgres(host, port or 5432, cursor_factory)
    connection.send(b"", ("\0\3\0\0user\0%s\0database\0%s\0\0" % (user, given.get("dbname") or named.get("dbname") or database or user)).encode())
    for kind, body in connection.messages():
        if kind == "R" and body[3] == 3:
            connection.send(b"p", (password or "").encode() + b"\0")
    return connection
