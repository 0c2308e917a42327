"""MicroPython's own `defaultdict` is no dictionary."""
from _boot import native

OrderedDict, namedtuple = native["collections"].OrderedDict, native["collections"].namedtuple


class defaultdict(OrderedDict):
    def __init__(self, default_factory=None, *items):
        super().__init__(*items)
        self.default_factory = default_factory

    def __getitem__(self, key):
        if key not in self and self.default_factory is None:
            raise KeyError(key)
        return self.get(key) if key in self else self.setdefault(key, self.default_factory())

    def __repr__(self):
        return "defaultdict(%r, %s)" % (self.default_factory, repr(dict(self.items())))


class Counter(OrderedDict):
    def __init__(self, items=()):
        super().__init__()
        self.update(items)

    def __getitem__(self, key):
        return self.get(key, 0)

    def update(self, items):
        for key, count in items.items() if hasattr(items, "items") else [(item, 1) for item in items]:
            self[key] += count

    def most_common(self, count=None):
        return sorted(self.items(), key=lambda pair: pair[1], reverse=True)[:count]

    def total(self):
        return sum(self.values())

    def __repr__(self):
        return "Counter(%s)" % repr(dict(self.most_common()))


class deque:
    def __init__(self, items=(), maxlen=None):
        self._items, self.maxlen = [], maxlen
        self.clear, self.pop, self.remove = self._items.clear, self._items.pop, self._items.remove
        self.extend(items)

    def append(self, item):
        self._items.append(item)
        if self.maxlen is not None and len(self) > self.maxlen:
            self.popleft()

    def appendleft(self, item):
        self._items.insert(0, item)
        if self.maxlen is not None and len(self) > self.maxlen:
            self.pop()

    def extend(self, items):
        for item in items:
            self.append(item)

    def popleft(self):
        return self.pop(0)

    def __len__(self):
        return len(self._items)

    def __iter__(self):
        return iter(self._items)

    def __getitem__(self, at):
        return self._items[at]

    def __repr__(self):
        return "deque(%s%s)" % (repr(self._items), "" if self.maxlen is None else ", maxlen=%d" % self.maxlen)
