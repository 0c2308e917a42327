"""See sqlite/sqlite.ts."""
import os

import _dbapi
from _boot import call
from _dbapi import DatabaseError, Error, IntegrityError, OperationalError, ProgrammingError


class Row:
    def __init__(self, cursor, values):
        self._names, self._values = [column[0] for column in cursor.description], values

    def keys(self):
        return self._names

    def __getitem__(self, key):
        return self._values[self._names.index(key) if isinstance(key, str) else key]

    def __len__(self):
        return len(self._values)

    def __iter__(self):
        return iter(self._values)


def plain(value):
    if isinstance(value, (bytes, bytearray)):
        return {"blob": value.hex()}
    return value if value is None or isinstance(value, (float, bool)) else {"whole": str(value)} if isinstance(value, int) else str(value)


def read(cell):
    if not isinstance(cell, dict):
        return cell
    return float(cell["real"]) if "real" in cell else int(cell["whole"]) if "whole" in cell else bytes.fromhex(cell["blob"])


class Cursor(_dbapi.Cursor):
    def execute(self, sql, values=()):
        own = self.connection
        if own.isolation_level is not None and sql.lstrip()[:6].lower() in ("insert", "update", "delete", "replac"):
            own._control("begin")
        result = own._run(sql, {name: plain(value) for name, value in values.items()} if isinstance(values, dict) else list(map(plain, values)))
        self.description = [(name,) + (None,) * 6 for name in result["columns"]] or None
        self.rowcount, self.lastrowid = -1 if self.description else result["changes"], result.get("insertId")
        rows = [tuple(map(read, row)) for row in result["rows"]]
        self._rows = [own.row_factory(self, row) if own.row_factory else row for row in rows]
        return self

    def executescript(self, sql):
        self.connection.commit()
        self.connection._run(sql)


class Connection:
    _count, _is_closed = 0, False

    def __init__(self, database, isolation_level="", **_):
        Connection._count += 1
        self._id, self._path = Connection._count, "" if database == ":memory:" else str(database)
        self.isolation_level, self.row_factory = isolation_level, None
        try:
            if self._path and not os.path.isfile(self._path):
                open(self._path, "w")
        except OSError:
            raise OperationalError("unable to open database file")

    def _control(self, word):
        """Begins or ends a transaction, unless that has happened already."""
        try:
            self._run(word)
        except OperationalError as error:
            if "transaction" not in str(error):
                raise

    def _run(self, sql, values=None):
        if self._is_closed:
            raise ProgrammingError("Cannot operate on a closed database.")
        result = call("sqlite", self._id, self._path, sql, values)
        if error := result.get("error"):
            raise (IntegrityError if "constraint failed" in error else ProgrammingError if "binding" in error else OperationalError)(error)
        return result

    def cursor(self):
        return Cursor(self, False)

    def __getattr__(self, name):
        if not name.startswith("execute"):
            raise AttributeError(name)
        return getattr(self.cursor(), name)

    def commit(self):
        self._control("commit")

    def rollback(self):
        self._control("rollback")

    def close(self):
        if not self._is_closed:
            self._run(None)
        self._is_closed = True

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        self.rollback() if kind else self.commit()


connect = Connection
