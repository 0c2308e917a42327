"""A small stand-in for the package bson, which comes with PyMongo."""
import json
import os
import struct
import sys
import time
from datetime import datetime

objectid = errors = json_util = sys.modules[__name__]
for _name in ("objectid", "errors", "json_util"):
    sys.modules["bson." + _name] = objectid
InvalidId = type("InvalidId", (Exception,), {})


class ObjectId:
    _own, _count = os.urandom(5).hex(), 0

    def __init__(self, text=None):
        ObjectId._count += 1
        self._text = "%08x%s%06x" % (int(time.time()), self._own, self._count) if text is None else str(text).lower()
        if not self.is_valid(self._text):
            raise InvalidId("%r is not a valid ObjectId, it must be a 12-byte input or a 24-character hex string" % text)

    @staticmethod
    def is_valid(text):
        return len(str(text)) == 24 and not str(text).lower().strip("0123456789abcdef")

    def __str__(self):
        return self._text

    def __repr__(self):
        return "ObjectId(%r)" % self._text

    def __eq__(self, other):
        return isinstance(other, ObjectId) and self._text == other._text

    def __hash__(self):
        return hash(self._text)


def _typed(value):
    if value is None or isinstance(value, bool):
        return (10, b"") if value is None else (8, bytes([value]))
    if isinstance(value, (int, float)):
        return (18, struct.pack("<q", value)) if isinstance(value, int) else (1, struct.pack("<d", value))
    if isinstance(value, str):
        return 2, struct.pack("<i", len(value.encode()) + 1) + value.encode() + b"\0"
    if isinstance(value, bytes):
        return 5, struct.pack("<ib", len(value), 0) + value
    if isinstance(value, ObjectId):
        return 7, bytes.fromhex(str(value))
    if isinstance(value, datetime):
        return 9, struct.pack("<q", round(value.timestamp() * 1000))
    if isinstance(value, dict):
        return 3, encode(value)
    if isinstance(value, (list, tuple)):
        return 4, encode({str(at): item for at, item in enumerate(value)})
    raise TypeError("cannot encode object: %r" % value)


def encode(document):
    members = [(name, _typed(value)) for name, value in document.items()]
    body = b"".join(bytes([kind]) + name.encode() + b"\0" + data for name, (kind, data) in members)
    return struct.pack("<i", len(body) + 5) + body + b"\0"


_LENGTHS = {1: 8, 7: 12, 8: 1, 9: 8, 10: 0, 16: 4, 18: 8}
_READERS = {
    1: lambda data: struct.unpack("<d", data)[0],
    2: lambda data: data[4:-1].decode(),
    3: lambda data: decode(data),
    4: lambda data: list(decode(data).values()),
    5: lambda data: data[5:],
    7: lambda data: ObjectId(data.hex()),
    8: lambda data: data == b"\1",
    9: lambda data: datetime.fromtimestamp(struct.unpack("<q", data)[0] / 1000),
    10: lambda _: None,
    16: lambda data: struct.unpack("<i", data)[0],
    18: lambda data: struct.unpack("<q", data)[0],
}


def decode(data):
    document, at = {}, 4
    while kind := data[at]:
        start = data.index(b"\0", at) + 1
        length = _LENGTHS[kind] if kind in _LENGTHS else struct.unpack_from("<i", data, start)[0] + {2: 4, 5: 5}.get(kind, 0)
        document[data[at + 1 : start - 1].decode()] = _READERS[kind](data[start : start + length])
        at = start + length
    return document


def dumps(value, **options):
    def extended(one):
        if isinstance(one, datetime):
            return {"$date": one.isoformat() + "Z"}
        return {"$oid": str(one)} if isinstance(one, ObjectId) else list(one)

    return json.dumps(value, default=extended, **options)
