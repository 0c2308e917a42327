from os import urandom as token_bytes
from random import choice, randrange as randbelow


def token_hex(size=32):
    return token_bytes(size).hex()
