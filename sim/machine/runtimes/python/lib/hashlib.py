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
