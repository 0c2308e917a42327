"""A small stand-in for PyMongo."""
import base64
import hashlib
import hmac
import os
import socket
import struct
import sys
import time
from urllib.parse import parse_qs, unquote, urlparse

from bson import ObjectId, decode, encode

errors = mongo_client = sys.modules["pymongo.errors"] = sys.modules["pymongo.mongo_client"] = sys.modules[__name__]
ASCENDING, DESCENDING = 1, -1
PyMongoError = type("PyMongoError", (Exception,), {})
ConnectionFailure, OperationFailure = [type(name, (PyMongoError,), {}) for name in ("ConnectionFailure", "OperationFailure")]
ServerSelectionTimeoutError = type("ServerSelectionTimeoutError", (ConnectionFailure,), {})
DuplicateKeyError = type("DuplicateKeyError", (OperationFailure,), {})
ReturnDocument = type("ReturnDocument", (), dict(BEFORE=False, AFTER=True))


def _result(**values):
    return type("Result", (), dict(values, acknowledged=True))()


def _order(keys, direction=ASCENDING):
    return {keys: direction} if isinstance(keys, str) else dict(keys or ())


class _Named:
    """Its members are its attributes, too."""

    def __getattr__(self, name):
        if name.startswith("_"):
            raise AttributeError(name)
        return self[name]


class Cursor:
    def __init__(self, collection, **request):
        self._collection, self._request = collection, request

    def _with(self, **more):
        return Cursor(self._collection, **dict(self._request, **more))

    def sort(self, *keys):
        return self._with(sort=_order(*keys))

    def skip(self, count):
        return self._with(skip=count)

    def limit(self, count):
        return self._with(limit=count)

    def __iter__(self):
        return iter(self._collection._ask("find", **{name: value for name, value in self._request.items() if value})["cursor"]["firstBatch"])


class Collection:
    def __init__(self, database, name):
        self.database, self.name = database, name

    def _ask(self, command, **request):
        return self.database.command({command: self.name, **request})

    def insert_many(self, documents):
        documents = list(documents)
        ids = [document.setdefault("_id", ObjectId()) for document in documents]
        self._ask("insert", documents=[{"_id": document["_id"], **document} for document in documents])
        return _result(inserted_ids=ids)

    def insert_one(self, document):
        return _result(inserted_id=self.insert_many([document]).inserted_ids[0])

    def find(self, filter=None, projection=None, sort=None, skip=0, limit=0):
        return Cursor(self, filter=filter, projection=projection, sort=_order(sort), skip=skip, limit=limit)

    def find_one(self, *args, **named):
        return next(iter(self.find(*args, **named).limit(1)), None)

    def update_one(self, filter, update, upsert=False, _multi=False):
        reply = self._ask("update", updates=[dict(q=filter, u=update, upsert=upsert, multi=_multi)])
        added = reply.get("upserted", [{}])[0].get("_id")
        return _result(matched_count=reply["n"] - (added is not None), modified_count=reply["nModified"], upserted_id=added)

    replace_one = update_one

    def update_many(self, filter, update, upsert=False):
        return self.update_one(filter, update, upsert, True)

    def find_one_and_update(self, filter, update, upsert=False, return_document=False):
        return self._ask("findAndModify", query=filter, update=update, upsert=upsert, new=return_document)["value"]

    def delete_many(self, filter, _limit=0):
        return _result(deleted_count=self._ask("delete", deletes=[dict(q=filter, limit=_limit)])["n"])

    def delete_one(self, filter):
        return self.delete_many(filter, 1)

    def count_documents(self, filter):
        return self._ask("count", query=filter)["n"]

    def aggregate(self, pipeline):
        return iter(self._ask("aggregate", pipeline=pipeline)["cursor"]["firstBatch"])

    def create_index(self, keys, unique=False):
        name = "_".join("%s_%s" % pair for pair in _order(keys).items())
        return self._ask("createIndexes", indexes=[dict(key=_order(keys), name=name, unique=unique)]) and name

    def drop(self):
        self._ask("drop")


class Database(_Named):
    def __init__(self, client, name):
        self.client, self.name = client, name

    def __getitem__(self, name):
        return Collection(self, name)

    get_collection = __getitem__

    def command(self, request):
        return self.client._ask(self.name, {request: 1} if isinstance(request, str) else request)

    def list_collection_names(self):
        return [one["name"] for one in self.command("listCollections")["cursor"]["firstBatch"]]


class MongoClient(_Named):
    def __init__(self, host=None, port=None, username=None, password=None, authSource=None, serverSelectionTimeoutMS=30000, **_):
        url = urlparse(host if "://" in (host or "") else "mongodb://" + (host or "localhost"))
        self._address, self._database = (url.hostname, int(url.port or port or 27017)), url.path[1:]
        self._user, self._password = username or unquote(url.username or ""), password or unquote(url.password or "")
        self._source = authSource or parse_qs(url.query).get("authSource", [self._database or "admin"])[0]
        self._timeout, self._socket = serverSelectionTimeoutMS / 1000, None

    def __getitem__(self, name):
        return Database(self, name)

    def get_database(self, name=None):
        return self[name or self._database]

    get_default_database = get_database

    def server_info(self):
        return self.admin.command("buildinfo")

    def list_database_names(self):
        return [one["name"] for one in self.admin.command("listDatabases")["databases"]]

    def close(self):
        self._socket = self._socket and self._socket.close()

    def _connect(self):
        end = time.monotonic() + self._timeout
        while self._socket is None:
            try:
                self._socket = socket.create_connection(self._address, self._timeout)
            except OSError as error:
                if time.monotonic() >= end:
                    raise ServerSelectionTimeoutError("%s:%d: %s" % (*self._address, error))
                time.sleep(0.5)
        try:
            if self._user:
                self._authenticate()
        except PyMongoError:
            self.close()
            raise

    def _authenticate(self):
        """SCRAM-SHA-256 (RFC 7677)"""
        first = "n=%s,r=%s" % (self._user, os.urandom(12).hex())
        challenge = self._ask(self._source, dict(saslStart=1, mechanism="SCRAM-SHA-256", payload=b"n,," + first.encode()))["payload"].decode()
        nonce, salt, rounds = [part[2:] for part in challenge.split(",")]
        sign = lambda key, text: hmac.new(key, text.encode(), hashlib.sha256).digest()
        key = sign(hashlib.pbkdf2_hmac("sha256", self._password.encode(), base64.b64decode(salt), int(rounds)), "Client Key")
        last = "c=biws,r=" + nonce
        proof = bytes(a ^ b for a, b in zip(key, sign(hashlib.sha256(key).digest(), ",".join((first, challenge, last)))))
        self._ask(self._source, dict(saslContinue=1, conversationId=1, payload=last.encode() + b",p=" + base64.b64encode(proof)))

    def _ask(self, database, request):
        if self._socket is None:
            self._connect()
        body, file = encode({**request, "$db": database}), self._socket.makefile("rb")
        try:
            file.write(struct.pack("<iiiiib", len(body) + 21, 1, 0, 2013, 0, 0) + body)
            reply = decode(file.read(struct.unpack("<i", file.read(4))[0] - 4)[17:])
        except (OSError, ValueError):
            self.close()
            raise ConnectionFailure("%s:%d: connection closed" % self._address)
        if not reply["ok"]:
            raise (DuplicateKeyError if reply["code"] == 11000 else OperationFailure)(reply["errmsg"])
        return reply
