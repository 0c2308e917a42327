"""What rewritten sources call (see rewrite.ts), and where MicroPython's built-in types would differ from CPython's without a word."""
import builtins

from _boot import native
from _builtins import dict_of, replace_methods, stable_sorted, str_methods


class Slices:
    def __getitem__(self, index):
        return index


def sliced(value, index):
    if isinstance(value, str):
        return "".join(list(value)[index])
    return type(value)(list(value)[index]) if type(value) in (tuple, bytes, bytearray) else value[index]


def pairs(source):
    """Whatever has `keys` is a mapping."""
    return [(key, source[key]) for key in source.keys()] if type(source) is not dict and hasattr(source, "keys") else source


plain_class, plain_repr, plain_format, plain_round = __build_class__, repr, str.format, round
plain_classmethod = classmethod


def build_class(body, name, *bases):
    """A base may have `_finish`, which makes something else of the class. That is what its class methods get."""
    if not (bases and isinstance(bases[-1], str)):
        return plain_class(body, name, *bases)
    names, bases = bases[-1].split(), bases[:-1]
    finishing = [base for base in bases if hasattr(base, "_finish")]
    if finishing:
        builtins.classmethod = lambda method: staticmethod(lambda *values, **named: method(made, *values, **named))
    try:
        made = plain_class(body, name, *(finishing or bases))
    finally:
        builtins.classmethod = plain_classmethod
    made._declared = names
    made = finishing[0]._finish(made, bases) if finishing else made
    return made


def shown(value):
    """`repr`, which leaves printable characters as they are."""
    text, kind = plain_repr(value), type(value)
    if isinstance(value, BaseException) and text.endswith(",)"):
        return text[:-2] + ")"
    if "\\x" not in text and "\\u" not in text and "\\U" not in text:
        return text
    if kind is str:
        for mark in set(value):
            if ord(mark) > 160:
                text = text.replace(plain_repr(mark)[1:-1], mark)
    elif kind is dict:
        return "{%s}" % ", ".join([shown(key) + ": " + shown(item) for key, item in value.items()])
    elif kind in (list, tuple, set):
        return text[0] + ", ".join([shown(item) for item in value]) + ("," if kind is tuple and len(value) == 1 else "") + text[-1]
    return text


def text_of(value):
    return shown(value) if type(value) in (list, tuple, dict, set) else str(value)


def formatted(value, spec=""):
    if hasattr(value, "__format__"):
        return value.__format__(spec)
    if spec and hasattr(value, "strftime"):
        return value.strftime(spec)
    if "," not in spec or (isinstance(value, int) and spec[-1] in ",d"):
        return plain_format("{:" + spec + "}", value if isinstance(value, (int, float)) else text_of(value))
    layout, _, precision = spec.partition(",")
    whole, point, rest = plain_format("{:" + precision + "}", abs(value)).partition(".")
    digits = whole.rstrip("%")
    sign = "-" if value < 0 else "+" if "+" in layout else ""
    text = sign + (plain_format("{:,}", int(digits)) if digits.isdigit() else digits) + whole[len(digits) :] + point + rest
    return plain_format("{:" + ("" if set(layout) & set("<>^") else ">") + layout.replace("+", "") + "}", text)


def format_text(template, *values, **named):
    """MicroPython's own is taken for numbers and texts without a separator of thousands."""
    if all([type(value) in (str, int, float, bool) for value in values]) and not (named or "," in template or "!r" in template):
        return plain_format(template, *values)
    parts, at, count = [], 0, 0
    while (start := template.find("{", at)) >= 0:
        parts.append(template[at:start].replace("}}", "}"))
        if template.startswith("{{", start):
            parts.append("{")
            at = start + 2
            continue
        at = template.index("}", start) + 1
        while template.count("{", start, at) > template.count("}", start, at):
            at = template.index("}", at) + 1
        name, _, spec = template[start + 1 : at - 1].partition(":")
        name, _, conversion = name.partition("!")
        name, *attributes = name.replace("[", ".[").split(".")
        value = values[int(name) if name else count] if name == "" or name.isdigit() else named[name]
        count += name == ""
        for attribute in attributes:
            key = attribute[1:-1]
            value = value[int(key) if key.isdigit() else key] if attribute[0] == "[" else getattr(value, attribute)
        if "{" in spec:
            spec, count = plain_format(spec, *values[count:], **named), count + spec.count("{}")
        parts.append(formatted(shown(value) if conversion == "r" else text_of(value) if conversion else value, spec))
    return "".join(parts) + template[at:].replace("}}", "}")


def sort(items, key=None, reverse=False):
    items[:] = stable_sorted(items, key, reverse)


def rounded(number, ndigits=None):
    """By its exact value: 2.675 is a little less."""
    if ndigits is None:
        return plain_round(number)
    return float("%.*f" % (ndigits, number)) if isinstance(number, float) and 0 <= ndigits < 16 else plain_round(number, ndigits)


def print_to(*values, sep=None, end=None, file=None, flush=False):
    sep, end = " " if sep is None else sep, "\n" if end is None else end
    file = file or __import__("sys").stdout
    file.write(sep.join([text_of(value) for value in values]) + end)
    if flush:
        file.flush()


def with_case(plain, source, target):
    """Beside ASCII, for Latin-1, Greek and Cyrillic."""
    ranges = ((0xC0, 0xD6, 0xE0), (0xD8, 0xDE, 0xF8), (0x391, 0x3A1, 0x3B1), (0x3A3, 0x3A9, 0x3C3), (0x400, 0x40F, 0x450), (0x410, 0x42F, 0x430))

    def convert(mark):
        for first, last, small in ranges:
            offset = ord(mark) - (first, small)[source]
            if 0 <= offset <= last - first:
                return chr((first, small)[target] + offset)
        return "SS" if mark == "ß" and source else mark

    return lambda text: plain(text) if len(text.encode()) == len(text) else "".join([convert(mark) for mark in plain(text)])


str_methods.update(format=format_text, upper=with_case(str.upper, 1, 0), lower=with_case(str.lower, 0, 1))
str_methods["casefold"] = str_methods["lower"]
list_methods = replace_methods(list, sort=sort)

for name, value in dict(
    __dict_of__=dict_of,
    __ordered__=native["collections"].OrderedDict,
    __pairs__=pairs,
    __dict_from_keys__=lambda keys, value=None: dict_of([(key, value) for key in keys]),
    __all_of__=lambda *items: items,
    __slice__=Slices(),
    __sliced__=sliced,
    __build_class__=build_class,
    repr=shown,
    format=formatted,
    print=print_to,
    round=rounded,
).items():
    setattr(builtins, name, value)
