import os


class UUID:
    def __init__(self, text):
        self.hex = text.replace("-", "")

    def __str__(self):
        return "-".join(self.hex[start:end] for start, end in ((0, 8), (8, 12), (12, 16), (16, 20), (20, 32)))


def uuid4():
    data = bytearray(os.urandom(16))
    data[6], data[8] = data[6] & 15 | 64, data[8] & 63 | 128
    return UUID(data.hex())
