"""What the stand-ins for database drivers share: PEP 249, with parameters that are written into the statement."""
import json
import socket
from datetime import date, datetime

Error = DatabaseError = type("Error", (Exception,), {})
OperationalError, ProgrammingError, IntegrityError = [
    type(name, (Error,), {}) for name in ("OperationalError", "ProgrammingError", "IntegrityError")
]
InterfaceError = OperationalError


def timestamp(text):
    day, _, clock = text.replace("T", " ").partition(" ")
    parts = [int(part) for part in day.split("-") + (clock[:8].split(":") if clock else [])]
    return datetime(*parts) if clock else date(*parts)


converters = dict(int=int, float=float, json=json.loads, time=timestamp, bool=lambda text: text == "t", text=str)


class _Context:
    def __enter__(self):
        return self

    def __exit__(self, *_):
        pass

    def close(self):
        pass


class Cursor(_Context):
    def __init__(self, connection, as_dicts):
        self.connection, self._as_dicts, self._rows = connection, as_dicts, []
        self.rowcount, self.lastrowid, self.description = -1, None, None

    def execute(self, sql, values=None):
        literal = self.connection.literal
        if isinstance(values, dict):
            sql %= {name: literal(value) for name, value in values.items()}
        elif values is not None:
            sql %= tuple(map(literal, values if isinstance(values, (list, tuple)) else [values]))
        self.connection.begin()
        columns, rows, self.rowcount, self.lastrowid = self.connection.query(sql)
        self.description = [column + (None,) * 5 for column in columns] or None
        rows = [[text if text is None else converters[kind](text) for (_, kind), text in zip(columns, row)] for row in rows]
        self._rows = [{column[0]: value for column, value in zip(columns, row)} if self._as_dicts else tuple(row) for row in rows]

    def executemany(self, sql, rows):
        for values in rows:
            self.execute(sql, values)

    def fetchmany(self, size=1):
        taken, self._rows = self._rows[:size], self._rows[size:]
        return taken

    def fetchall(self):
        return self.fetchmany(len(self._rows))

    def fetchone(self):
        return (self.fetchmany() + [None])[0]

    def __iter__(self):
        return iter(self.fetchall())


class Connection(_Context):
    escaped = "'"
    autocommit = _is_in_transaction = False

    def __init__(self, host, port, as_dicts):
        try:
            self._socket = socket.create_connection((host or "localhost", int(port)))
        except OSError as error:
            raise OperationalError('connection to server at "%s", port %s failed: %s' % (host or "localhost", port, error.args[-1]))
        self._file, self._as_dicts, self.closed = self._socket.makefile("rb"), as_dicts, False

    def read(self, size):
        data = self._file.read(size)
        if len(data) < size:
            raise OperationalError("server closed the connection unexpectedly")
        return data

    def literal(self, value):
        if value is None or isinstance(value, (bool, int, float)):
            # After a minus sign, a negative number must not begin a comment.
            return "NULL" if value is None else str(value).replace("-", " -", 1) if value < 0 else str(value)
        if isinstance(value, tuple):
            return "(%s)" % ", ".join(map(self.literal, value))
        text = str(value)
        for mark in self.escaped:
            text = text.replace(mark, mark * 2)
        return "'%s'" % text

    def cursor(self, kind=None, cursor_factory=None, dictionary=False, **_):
        return Cursor(self, kind or cursor_factory or dictionary or self._as_dicts)

    def is_connected(self):
        return not self.closed

    def begin(self):
        if not (self.autocommit or self._is_in_transaction):
            self.query("BEGIN")
            self._is_in_transaction = True

    def _end(self, statement):
        self._is_in_transaction = False
        self.query(statement)

    def commit(self):
        self._end("COMMIT")

    def rollback(self):
        self._end("ROLLBACK")

    def close(self):
        self.closed = True
        self._socket.close()
