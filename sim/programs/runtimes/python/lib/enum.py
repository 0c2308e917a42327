"""MicroPython has no metaclasses: an enumeration is an object that stands for the class of its members."""
import builtins


class auto:
    pass


class _Enumeration:
    def __init__(self, kind):
        self._kind, self.__name__, self.__members__ = kind, kind.__name__, {}

    def __getattr__(self, name):
        return getattr(self._kind, name)

    def __getitem__(self, name):
        return self.__members__[name]

    def __iter__(self):
        return iter([member for name, member in self.__members__.items() if member.name == name])

    def __len__(self):
        return len(list(iter(self)))

    def __call__(self, value):
        for member in self:
            if member is value or member.value == value:
                return member
        raise ValueError("%r is not a valid %s" % (value, self.__name__))

    def __repr__(self):
        return "<enum %r>" % self.__name__


class Enum:
    _is_its_value = False

    @staticmethod
    def _finish(kind, bases):
        names = [name for name in kind._declared if not name.startswith("_")]
        if not names:
            return kind
        made, last = _Enumeration(kind), 0
        kind._is_its_value = kind._is_its_value or str in bases or int in bases
        for name in names:
            value = getattr(kind, name)
            if _isinstance(value, auto):
                value = name.lower() if issubclass(kind, StrEnum) else last + 1
            last = value if _isinstance(value, int) else last
            same = [member for member in made if member.value == value]
            member = same[0] if same else object.__new__(kind)
            if not same:
                member.name, member.value = name, value
                if "__init__" in kind.__dict__:
                    member.__init__(*(value if _isinstance(value, tuple) else (value,)))
            made.__members__[name] = member
            setattr(kind, name, member)
        return made

    def __eq__(self, other):
        return self is other or (self._is_its_value and self.value == getattr(other, "value", other))

    def __hash__(self):
        return hash(self.value)

    def __repr__(self):
        return "<%s.%s: %r>" % (type(self).__name__, self.name, self.value)

    def __str__(self):
        return "%s.%s" % (type(self).__name__, self.name)


class StrEnum(Enum):
    _is_its_value = True

    def __str__(self):
        return str(self.value)


class IntEnum(Enum):
    _is_its_value = True
    __str__ = StrEnum.__str__

    def __int__(self):
        return self.value

    def __bool__(self):
        return self.value != 0


for _name, _operate in dict(
    lt=lambda a, b: a < b, le=lambda a, b: a <= b, gt=lambda a, b: a > b, ge=lambda a, b: a >= b, add=lambda a, b: a + b, sub=lambda a, b: a - b
).items():
    setattr(IntEnum, "__%s__" % _name, lambda self, other, operate=_operate: operate(self.value, int(other)))


def unique(enumeration):
    if len(enumeration) < len(enumeration.__members__):
        raise ValueError("duplicate values found in %r" % enumeration)
    return enumeration


_isinstance = isinstance


def _is_instance(value, kind):
    if type(kind) is tuple:
        return any([_is_instance(value, one) for one in kind])
    return _isinstance(value, kind._kind if type(kind) is _Enumeration else kind)


builtins.isinstance = _is_instance
