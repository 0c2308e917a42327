"""Options and positional arguments, without subcommands."""
import os
import sys


class Namespace:
    pass


class ArgumentParser:
    def __init__(self, prog=None, description="", **_):
        self.prog, self.description, self.arguments = prog or os.path.basename(sys.argv[0]), description, []

    def add_argument(self, *names, action="store", nargs=None, dest=None, help="", metavar=None, **rules):
        if action not in ("store", "store_true") or nargs not in (None, "?"):
            raise NotImplementedError("this kind of argument is not simulated")
        rules.setdefault("required", names[0][0] != "-" and nargs is None)
        rules.setdefault("default", False if action == "store_true" else None)
        dest = dest or max(names, key=len).lstrip("-").replace("-", "_")
        self.arguments.append(dict(rules, names=names, dest=dest, help=help, is_flag=action == "store_true"))

    def _usage(self):
        return "usage: %s [-h] %s" % (self.prog, " ".join(("%s" if one["required"] else "[%s]") % one["names"][0] for one in self.arguments))

    def error(self, message):
        print("%s\n%s: error: %s" % (self._usage(), self.prog, message), file=sys.stderr)
        sys.exit(2)

    def _value(self, argument, text):
        try:
            value = argument.get("type", str)(text)
        except ValueError:
            self.error("argument %s: invalid %s value: %r" % ("/".join(argument["names"]), argument["type"].__name__, text))
        if value not in argument.get("choices", [value]):
            self.error("argument %s: invalid choice: %r" % ("/".join(argument["names"]), value))
        return value

    def parse_args(self, args=None):
        left, values = list(sys.argv[1:] if args is None else args), {}
        while left:
            word = left.pop(0)
            name, sign, text = word.partition("=") if word.startswith("-") else ("", "=", word)
            found = [one for one in self.arguments if (name in one["names"] if name else one["names"][0][0] != "-" and one["dest"] not in values)]
            if not found and name in ("-h", "--help"):
                print(self._usage(), "", self.description, *["  %s  %s" % (", ".join(one["names"]), one["help"]) for one in self.arguments], sep="\n")
                sys.exit(0)
            if not found:
                self.error("unrecognized arguments: " + word)
            if not (found[0]["is_flag"] or sign or left):
                self.error("argument %s: expected one argument" % name)
            values[found[0]["dest"]] = found[0]["is_flag"] or self._value(found[0], text if sign else left.pop(0))
        if missing := ["/".join(one["names"]) for one in self.arguments if one["required"] and one["dest"] not in values]:
            self.error("the following arguments are required: " + ", ".join(missing))
        result = Namespace()
        for one in self.arguments:
            usual = self._value(one, one["default"]) if isinstance(one["default"], str) else one["default"]
            setattr(result, one["dest"], values.get(one["dest"], usual))
        return result
