"""A small stand-in for PyMySQL."""
import struct
import sys
from hashlib import sha1

from _dbapi import Connection, DatabaseError, Error, IntegrityError, InterfaceError, OperationalError, ProgrammingError

cursors = err = errors = sys.modules["pymysql.cursors"] = sys.modules[__name__]
DictCursor, MySQLError = dict, Error
_KINDS = {1: "int", 3: "int", 5: "float", 8: "int", 10: "time", 12: "time", 246: "float"}
# Long passwords, a database, protocol 4.1, secure connections.
_CAPABILITIES = 0x1 | 0x8 | 0x200 | 0x8000


def _number(data):
    """A number of any length, and what follows it."""
    size = {252: 2, 253: 3, 254: 8}.get(data[0], 0)
    return int.from_bytes(data[1 : 1 + size], "little") if size else data[0], data[1 + size :]


def _texts(data, count):
    texts = []
    for _ in range(count):
        is_null = data[0] == 251
        size, data = (0, data[1:]) if is_null else _number(data)
        texts.append(None if is_null else data[:size].decode())
        data = data[size:]
    return texts


class _Mysql(Connection):
    escaped = "\\'"

    def __exit__(self, *_):
        self.close()

    def send(self, number, body):
        self._socket.send(struct.pack("<I", len(body) | number << 24) + body)

    def packet(self):
        body = self.read(int.from_bytes(self.read(4)[:3], "little"))
        if body[0] == 255:
            kind = {b"23": IntegrityError, b"28": OperationalError}.get(body[4:6], ProgrammingError)
            raise kind(int.from_bytes(body[1:3], "little"), body[9:].decode())
        return body

    def packets(self):
        while (body := self.packet())[0] != 254 or len(body) > 8:
            yield body

    def query(self, sql):
        self.send(0, b"\3" + sql.encode())
        first = self.packet()
        if first[0] == 0:
            count, rest = _number(first[1:])
            return [], [], count, _number(rest)[0]
        columns = [(_texts(body, 5)[4], _KINDS.get(body[-6], "text")) for body in self.packets()]
        rows = [_texts(body, len(columns)) for body in self.packets()]
        return columns, rows, len(rows), None


def connect(host=None, user="root", password="", database=None, port=3306, passwd="", db=None, cursorclass=None, autocommit=False, **_):
    connection = _Mysql(host, port, cursorclass)
    connection.autocommit = autocommit
    greeting = connection.packet().partition(b"\0")[2]
    once = sha1((password or passwd or "").encode()).digest()
    mask = sha1(greeting[4:12] + greeting[31:43] + sha1(once).digest()).digest()
    proof = bytes(a ^ b for a, b in zip(once, mask)) if password or passwd else b""
    login = user.encode() + bytes([0, len(proof)]) + proof + (database or db or "").encode() + b"\0"
    connection.send(1, struct.pack("<I", _CAPABILITIES) + bytes(28) + login)
    connection.packet()
    return connection
