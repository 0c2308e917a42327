"""The names of a class's fields come from rewrite.ts."""
MISSING = object()
FrozenInstanceError = type("FrozenInstanceError", (AttributeError,), {})


class Field:
    def __init__(self, default=MISSING, default_factory=None, init=True, repr=True, compare=True, **_):
        self.default, self.default_factory, self.init, self.repr, self.compare = default, default_factory, init, repr, compare


field = Field


def fields(value):
    return tuple(value.__dataclass_fields__.values())


def is_dataclass(value):
    return hasattr(value, "__dataclass_fields__")


def _initialise(self, *values, **named):
    title, taken = type(self).__name__ + ".__init__()", [one.name for one in fields(self) if one.init]
    if len(values) > len(taken):
        raise TypeError("%s takes %d positional arguments but %d were given" % (title, len(taken) + 1, len(values) + 1))
    for name in named:
        if name not in taken[len(values) :]:
            raise TypeError("%s got an unexpected keyword argument %r" % (title, name))
    named.update(zip(taken, values))
    for one in fields(self):
        value = named[one.name] if one.name in named else one.default_factory() if one.default_factory else one.default
        if value is not MISSING:
            object.__setattr__(self, one.name, value)
        elif one.init:
            raise TypeError("%s missing 1 required positional argument: %r" % (title, one.name))
    if hasattr(self, "__post_init__"):
        self.__post_init__()


def _key(self):
    return tuple(getattr(self, one.name) for one in fields(self) if one.compare)


def _show(self):
    return "%s(%s)" % (type(self).__name__, ", ".join(one.name + "=" + repr(getattr(self, one.name)) for one in fields(self) if one.repr))


def _refuse(self, name, _):
    raise FrozenInstanceError("cannot assign to field %r" % name)


def dataclass(kind=None, frozen=False, order=False, **_):
    if kind is None:
        return lambda kind: dataclass(kind, frozen, order)
    found = dict(getattr(kind, "__dataclass_fields__", {}))
    for name in kind._declared:
        given = kind.__dict__.get(name, MISSING)
        found[name] = given if isinstance(given, Field) else Field(given)
        found[name].name = name
        if found[name].default is not MISSING:
            setattr(kind, name, found[name].default)
    made = dict(__init__=_initialise, __repr__=_show, __eq__=lambda a, b: type(a) is type(b) and _key(a) == _key(b))
    if frozen:
        made.update(__setattr__=_refuse, __hash__=lambda self: hash(_key(self)))
    if order:
        made.update(__lt__=lambda a, b: _key(a) < _key(b), __le__=lambda a, b: _key(a) <= _key(b))
        made.update(__gt__=lambda a, b: _key(a) > _key(b), __ge__=lambda a, b: _key(a) >= _key(b))
    made.update(kind.__dict__)
    made["__dataclass_fields__"] = found
    for name, value in made.items():
        if name not in kind.__dict__:
            setattr(kind, name, value)
    return kind


def asdict(value):
    if is_dataclass(value):
        return {one.name: asdict(getattr(value, one.name)) for one in fields(value)}
    if isinstance(value, dict):
        return {key: asdict(item) for key, item in value.items()}
    return type(value)(map(asdict, value)) if type(value) in (list, tuple) else value


def astuple(value):
    return tuple(asdict(value).values())


def replace(value, **changes):
    return type(value)(**{**{one.name: getattr(value, one.name) for one in fields(value) if one.init}, **changes})
