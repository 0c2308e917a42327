from _boot import call, native

globals().update(native["random"].__dict__)
_bits = getrandbits
seed(int.from_bytes(call("random", 3), "big"))


def getrandbits(count):
    return _bits(count) if count <= 16 else getrandbits(count - 16) << 16 | _bits(16)


def shuffle(items):
    for at in range(len(items) - 1, 0, -1):
        other = randint(0, at)
        items[at], items[other] = items[other], items[at]


def sample(population, k):
    items = list(population)
    shuffle(items)
    return items[:k]


def choices(population, *, k=1):
    return [choice(population) for _ in range(k)]
