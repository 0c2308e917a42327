class _Manager:
    def __init__(self, steps):
        self.steps = steps

    def __enter__(self):
        return next(self.steps)

    def __exit__(self, kind, error, _):
        try:
            self.steps.throw(error) if kind else next(self.steps)
        except StopIteration:
            return kind is not None


def contextmanager(steps):
    return lambda *args, **named: _Manager(steps(*args, **named))


@contextmanager
def closing(thing):
    try:
        yield thing
    finally:
        thing.close()


@contextmanager
def suppress(*kinds):
    try:
        yield
    except kinds:
        pass
