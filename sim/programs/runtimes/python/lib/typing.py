"""MicroPython does not evaluate annotations: these names only have to exist."""
from collections import namedtuple

TYPE_CHECKING = False


class _Form:
    def __getitem__(self, _):
        return self


Annotated = Any = Callable = ClassVar = Dict = Final = Generator = Iterable = Iterator = List = _Form()
Literal = Mapping = Optional = Sequence = Set = Tuple = Type = Union = Any


def TypeVar(*_, **__):
    return Any


def cast(_, value):
    return value


class NamedTuple:
    @staticmethod
    def _finish(kind, _):
        if [name for name in kind.__dict__ if not name.startswith("_")]:
            raise NotImplementedError("a NamedTuple with defaults or methods is not simulated")
        return namedtuple(kind.__name__, kind._declared)
