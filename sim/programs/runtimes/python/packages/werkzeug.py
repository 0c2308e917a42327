"""A small stand-in for what Flask applications take from Werkzeug: errors of HTTP, hashes of passwords and names of files."""
import hashlib
import os
import sys

exceptions = security = utils = sys.modules[__name__]
for _name in ("exceptions", "security", "utils"):
    sys.modules["werkzeug." + _name] = exceptions


class HTTPException(Exception):
    code = 500
    description = property(lambda self: self.args[0] if self.args else "")


_NAMES = {400: "BadRequest", 401: "Unauthorized", 403: "Forbidden", 404: "NotFound", 405: "MethodNotAllowed", 409: "Conflict", 500: "InternalServerError"}
for _code, _name in _NAMES.items():
    globals()[_name] = type(_name, (HTTPException,), dict(code=_code))


def error_of(code, description=""):
    return (globals()[_NAMES[code]] if code in _NAMES else type("HTTPException", (HTTPException,), dict(code=code)))(description)


def abort(code, description=""):
    raise error_of(code, description)


def _hash(password, salt, rounds):
    return "pbkdf2:sha256:%d$%s$%s" % (rounds, salt, hashlib.pbkdf2_hmac("sha256", password.encode(), salt.encode(), rounds).hex())


def generate_password_hash(password, *_, **__):
    """With few rounds; the real Werkzeug can check it."""
    return _hash(password, os.urandom(8).hex(), 1000)


def check_password_hash(stored, password):
    method, salt, _ = stored.split("$")
    if not method.startswith("pbkdf2:sha256:"):
        raise NotImplementedError("a hash of the kind %s is not simulated" % method)
    return stored == _hash(password, salt, int(method.split(":")[2]))


def secure_filename(name):
    return "".join(mark for mark in "_".join(name.replace("/", " ").split()) if mark.isalnum() or mark in "_.-").strip("._")
