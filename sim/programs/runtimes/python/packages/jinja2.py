"""A small stand-in for Jinja: expressions, filters, if, for, set, include, extends and block. A template becomes Python."""
import json
import re

from markupsafe import Markup, escape

_FILTERS = dict(safe=Markup, e=escape, escape=escape, length=len, int=int, string=str, round=round, list=list, sort=sorted)
_FILTERS.update(upper=str.upper, lower=str.lower, title=str.title, capitalize=str.capitalize, trim=str.strip, replace=str.replace)
_FILTERS.update(
    first=lambda items: list(items)[0],
    last=lambda items: list(items)[-1],
    format=lambda pattern, *values: pattern % values,
    default=lambda value, other="": other if value == "" else value,
    join=lambda items, between="": between.join(map(str, items)),
    tojson=lambda value: Markup(json.dumps(value).replace("<", "\\u003c")),
)
_TOKEN = re.compile(r"""'[^']*'|"[^"]*"|\d+\.\d+|[.|]\s*\w+|\w+|.""")
_KEYWORDS = "and or not in is if else True False None".split()


def _attribute(value, name):
    return value.get(name, "") if isinstance(value, dict) and not hasattr(value, name) else getattr(value, name, "")


def _loop(items):
    items = list(items)
    for at, item in enumerate(items):
        yield dict(index=at + 1, index0=at, first=at == 0, last=at == len(items) - 1, length=len(items)), item


def _filter(value, name):
    if name not in _FILTERS:
        raise NotImplementedError("the filter %s is not simulated" % name)
    return lambda *args: _FILTERS[name](value, *args)


def _expression(text):
    """`starts` has, for each open bracket, where the operand begins to which ".name" and "|filter" apply."""
    code, starts = "", [0]
    text = re.sub(r"(\w+) is (not )?defined", lambda found: "%s_has('%s')" % (found.group(2) or "", found.group(1)), text)
    text = text.replace("\n", " ").strip()
    while text:
        token = _TOKEN.match(text).group(0)
        text = text[len(token) :].lstrip()
        if token[0] in ".|":
            pattern = "_attribute(%s, %r)" if token[0] == "." else "_filter(%s, %r)" + ("" if text[:1] == "(" else "()")
            code = code[: starts[-1]] + pattern % (code[starts[-1] :], token[1:].strip())
            continue
        is_name = (token[0].isalpha() or token[0] == "_") and token not in _KEYWORDS
        is_parameter = text[:1] == "=" and text[:2] != "=="
        code += "_get(%r)" % token if is_name and not is_parameter else " %s " % token if token in _KEYWORDS else token
        if token in "([{":
            starts.append(len(code))
        elif token in ")]}":
            starts.pop()
        elif not (is_name or token[0] in "'\"0123456789"):
            starts[-1] = len(code)
    return code


def _pieces(source):
    while starts := [at for mark in ("{{", "{%", "{#") if (at := source.find(mark)) >= 0]:
        start = min(starts)
        kind = source[start + 1]
        inner, _, rest = source[start + 2 :].partition("}}" if kind == "{" else kind + "}")
        yield "", source[:start].rstrip() if inner.startswith("-") else source[:start]
        yield kind, inner.strip("-").strip()
        source = rest.lstrip() if inner.endswith("-") else rest
    yield "", source.removesuffix("\n")


def _statement(word, rest):
    if word in ("if", "elif", "else"):
        return "%s %s:" % (word, _expression(rest))
    if word in ("for", "set"):
        names, _, value = rest.partition(" in " if word == "for" else "=")
        return ("for loop, (%s) in _loop(%s):" if word == "for" else "%s = %s") % (names, _expression(value))
    if word in ("include", "extends"):
        return ("_include(%s)" if word == "include" else "_parent = %s") % _expression(rest)
    if word == "with":
        names, _, value = rest.partition("=")
        return "for %s in [%s]:" % (names, _expression(value))
    if word == "block":
        return "for _ in _block(%r):" % rest
    raise NotImplementedError("the tag %s is not simulated" % word)


def _translate(source):
    lines, opened = [], []
    for kind, text in _pieces(source):
        word, _, rest = text.partition(" ")
        if kind in ("", "{"):
            lines.append(" " * len(opened) + ("_show(%s)" % _expression(text) if kind else "_write(%r)" % text))
        elif kind == "%" and word.startswith("end"):
            opened.pop()
        elif kind == "%":
            if word in ("elif", "else") and (before := opened.pop()).startswith("for "):
                word, rest = "if", "not " + before.partition(" in ")[2]
            lines.append(" " * len(opened) + _statement(word, rest))
            if lines[-1].endswith(":"):
                opened.append(text)
    return "\n".join(lines)


class Template:
    def __init__(self, source, autoescape=False, load=None):
        self.code, self.autoescape, self.load = _translate(source), autoescape, load

    def render(self, **values):
        output, blocks = [], {}

        def block(name):
            start = len(output)
            yield
            output[start:] = blocks.setdefault(name, output[start:])

        scope = dict(true=True, false=False, none=None, range=range, _attribute=_attribute, _filter=_filter, _loop=_loop)
        scope.update(values, _block=block, _write=output.append, _get=lambda name: scope.get(name, ""))
        scope["_has"] = lambda name: name in scope
        scope["_show"] = lambda value: output.append(str(escape(value) if self.autoescape else value))
        scope["_include"] = lambda name: exec(self.load(name).code, scope)
        exec(self.code, scope)
        while parent := scope.pop("_parent", None):
            output.clear()
            scope["_include"](parent)
        return "".join(output)
