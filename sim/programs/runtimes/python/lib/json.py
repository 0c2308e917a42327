from _boot import native, send

_load, _scalar = native["json"].loads, native["json"].dumps
JSONDecodeError = ValueError


def _rebuilt(value):
    if not isinstance(value, list):
        return value
    if value and value[0] == {}:
        return {value[at]: _rebuilt(value[at + 1]) for at in range(1, len(value), 2)}
    return [_rebuilt(item) for item in value]


def loads(text):
    """MicroPython's dictionaries forget their order."""
    _load(text)
    return _rebuilt(_load(send(text.encode() if isinstance(text, str) else text, "flattenJson")))


def _escape(code):
    if code > 0xFFFF:
        return _escape(0xD7C0 + (code >> 10)) + _escape(0xDC00 + (code & 1023))
    return chr(code) if code < 128 else "\\u%04x" % code


def dumps(value, indent=None, separators=None, sort_keys=False, default=None, ensure_ascii=True):
    comma, colon = separators or ("," if indent else ", ", ": ")

    def encode(value, margin):
        inner = margin + " " * (indent or 0)
        if isinstance(value, dict):
            keys = sorted(value) if sort_keys else value
            brackets, parts = "{}", [_scalar(key if isinstance(key, str) else _scalar(key)) + colon + encode(value[key], inner) for key in keys]
        elif isinstance(value, (list, tuple)):
            brackets, parts = "[]", [encode(item, inner) for item in value]
        elif value is None or isinstance(value, (str, int, float, bool)):
            return _scalar(value)
        elif getattr(value, "_is_its_value", False):
            return _scalar(value.value)
        elif default:
            return encode(default(value), margin)
        else:
            raise TypeError("Object of type %s is not JSON serializable" % type(value).__name__)
        return brackets[0] + inner + (comma + inner).join(parts) + margin + brackets[1] if parts else brackets

    text = encode(value, "\n" if indent else "")
    return "".join(_escape(ord(c)) for c in text) if ensure_ascii and len(text.encode()) > len(text) else text


def dump(value, file, **options):
    file.write(dumps(value, **options))


def load(file):
    return loads(file.read())
