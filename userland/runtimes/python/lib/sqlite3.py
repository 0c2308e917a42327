"""See sqlite-calls.ts."""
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
        raise OperationalError("not simulated: BLOBs in SQLite")
    return value if value is None or isinstance(value, (float, bool)) else {"whole": value} if isinstance(value, int) else str(value)


class Cursor(_dbapi.Cursor):
    def execute(self, sql, values=()):
        own = self.connection
        if own.isolation_level is not None and sql.lstrip()[:6].lower() in ("insert", "update", "delete", "replac"):
            own._run("begin")
        result = own._run(sql, {name: plain(value) for name, value in values.items()} if isinstance(values, dict) else list(map(plain, values)))
        self.description = [(name,) + (None,) * 6 for name in result["columns"]] or None
        self.rowcount, self.lastrowid = -1 if self.description else result["changes"], result.get("insertId")
        reals = result.get("reals")
        rows = [tuple([float(value) if reals and reals[at] and value is not None else value for at, value in enumerate(row)]) for row in result["rows"]]
        self._rows = [own.row_factory(self, row) if own.row_factory else row for row in rows]
        return self

    def executescript(self, sql):
        self.connection._run("commit;" + sql)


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

    def _run(self, sql, values=()):
        if self._is_closed:
            raise ProgrammingError("Cannot operate on a closed database.")
        result = call("sqlite", self._id, self._path, sql, values, True)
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
        self._run("commit")

    def rollback(self):
        self._run("rollback")

    def close(self):
        if not self._is_closed:
            self.rollback()
        self._is_closed = True

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        self.rollback() if kind else self.commit()


connect = Connection
