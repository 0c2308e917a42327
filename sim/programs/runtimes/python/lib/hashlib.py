from _boot import send


class new:
    def __init__(self, name, data=b""):
        self.name, self.data, self.block_size = name, bytes(data), 128 if name == "sha512" else 64
        self.digest_size = len(self.digest())

    def update(self, data):
        self.data += data

    def digest(self):
        return send(self.data, "hash", self.name)

    def hexdigest(self):
        return self.digest().hex()


md5, sha1, sha256, sha512 = [lambda data=b"", name=name: new(name, data) for name in ("md5", "sha1", "sha256", "sha512")]


def pbkdf2_hmac(name, password, salt, iterations, dklen=None):
    """RFC 8018"""
    size, key = len(new(name).digest()), b""
    while len(key) < (dklen or size):
        last, block = salt + (len(key) // size + 1).to_bytes(4, "big"), 0
        for left in range(iterations, 0, -32):
            both = send(password + last, "keyRounds", name, len(password), left)
            last, block = both[size:], block ^ int.from_bytes(both[:size], "big")
        key += block.to_bytes(size, "big")
    return key[: dklen or size]
