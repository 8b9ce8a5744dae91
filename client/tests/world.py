"""Builds signed worlds and map objects, independently of the C code."""

import ctypes
import hashlib
import random
import struct
import zlib

SODIUM = ctypes.CDLL("libsodium.so")
assert SODIUM.sodium_init() >= 0


def blake(data):
    return hashlib.blake2b(data, digest_size=32).digest()


def count(number):
    return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + count(number >> 7)


def text(value):
    return bytes([len(value.encode())]) + value.encode()


def verify(key, message, signature):
    return SODIUM.crypto_sign_verify_detached(signature, message, ctypes.c_ulonglong(len(message)), key) == 0


class Operator:
    def __init__(self, seed):
        public, self.secret = ctypes.create_string_buffer(32), ctypes.create_string_buffer(64)
        SODIUM.crypto_sign_seed_keypair(public, self.secret, blake(seed))
        self.key = public.raw

    def sign(self, body):
        message, signature = b"mesh-world/1" + body, ctypes.create_string_buffer(64)
        SODIUM.crypto_sign_detached(signature, None, message, ctypes.c_ulonglong(len(message)), self.secret)
        return body + blake(b"mesh-operator/1" + self.key)[:4] + signature.raw


OPERATOR = Operator(b"operator")
NEIGHBOURS = {"prontera": ["prt_fild08", "prt_in"], "prt_fild08": ["prontera", "izlude"], "prt_in": [], "izlude": []}
NEIGHBOURS["large"] = []


def map_object(name):
    """Returns the map's address and its object."""
    width, height = (1024, 1024) if name == "large" else (200, 150)
    size = struct.pack("<HH", width, height)
    cells = bytes(random.Random(name).choices(b"\0\0\0\1", k=width * height))
    stream = zlib.compress(cells)
    start = size + struct.pack("<I", len(stream)) + stream
    return blake(b"map/1" + size + cells), start + blake(b"map-object/1" + start)[:8]


MAPS = {name: map_object(name) for name in NEIGHBOURS}


class World:
    """`files` maps a path to its content, or to its size and hash."""

    def __init__(self, version=7, files=None, contact="help@example.org", operator=OPERATOR, catalogue=True):
        body = b"MW2\0" + operator.key[:8] + struct.pack("<Q", version) + bytes(70)
        table = len(body)
        body += count(len(MAPS))
        for name, (address, data) in MAPS.items():
            body += text(name) + data[:4] + address
        if catalogue:
            start = len(body)
            body += text(contact) + count(len(files or {}))
            for path, content in (files or {}).items():
                size, digest = content if isinstance(content, tuple) else (len(content), blake(content))
                body += text(path) + struct.pack("<Q", size) + digest
            for others in NEIGHBOURS.values():
                body += count(len(others)) + b"".join(count(list(MAPS).index(other)) for other in others)
            body += struct.pack("<II", table, start) + b"MCC1"
        self.version, self.root, self.document = version, blake(b"world/1" + body), operator.sign(body)
        self.objects = {(1, self.root): self.document} | {(2, address): data for address, data in MAPS.values()}
