"""Regular expressions are MicroPython's. It would take counted repetitions as plain text, so they are written out."""
from _boot import native

_re = native["re"]
_counted = _re.compile(r"(\\.|\[[^\]]*\]|[^\\])\{(\d+)(,?)(\d*)\}")
_uncaptured = _re.compile(r"\\.|\[[^\]]*\]|\(\?")


def _repeat(found):
    atom, least, comma, most = [found.group(at) for at in range(1, 5)]
    if atom == ")":
        raise NotImplementedError("counted repetitions of groups are not simulated")
    # What `sub` gets is a template.
    atom = atom.replace("\\", "\\\\")
    return atom * int(least) + ((atom + "?") * (int(most) - int(least)) if most else comma and atom + "*")


_unknown = _re.compile(r"\\[bBAZ1-9]|\(\?[^:]")


def compile(pattern, flags=0):
    if flags or _unknown.search(pattern.replace("\\\\", "").replace("\\(", "")):
        raise NotImplementedError("not simulated: flags, named groups, lookaround, back references and \\b in regular expressions")
    return _re.compile(_counted.sub(_repeat, pattern))


match, search = [lambda pattern, text, flags=0, name=name: getattr(compile(pattern, flags), name)(text) for name in ("match", "search")]
split, sub = [lambda pattern, *args, flags=0, name=name: getattr(compile(pattern, flags), name)(*args) for name in ("split", "sub")]


def fullmatch(pattern, text):
    return match("(?:" + pattern + ")$", text)


def findall(pattern, text):
    found, count = [], _uncaptured.sub("", pattern).count("(")

    def note(one):
        found.append(tuple(one.group(at + 1) for at in range(count)) if count > 1 else one.group(count))
        return ""

    compile(pattern).sub(note, text)
    return found
