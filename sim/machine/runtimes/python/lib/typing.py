"""MicroPython does not evaluate annotations: these names only have to exist."""
TYPE_CHECKING = False
Any = Callable = Dict = Iterable = Iterator = List = Literal = Mapping = Optional = Sequence = Set = Tuple = Union = object
