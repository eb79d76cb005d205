"""The names of keys, and the vouchers that lead from a known key to a new one: net/auth/voucher.h.

The standard library cannot check a signature, so ECDSA on P-256 is done here: nodes make such keys
themselves. Only public data is involved. A voucher signed by a key of another kind, which can come
from [tls], leads nowhere; trust.py then asks the other nodes.
"""

import hashlib
from collections.abc import Callable

VOUCHERS_MAX = 16
SIGNED_PREFIX = b"holdfast signature 1\0"
# A statement is b"V", the digest of a key, a node's id and the index of a command.
_AT_KEY, _AT_NODE, _AT_INDEX, _STATEMENT_BYTES = 1, 33, 37, 45

# The curve y^2 = x^3 - 3x + B modulo P, with the generator G of the order N.
_P = 0xffffffff00000001000000000000000000000000ffffffffffffffffffffffff
_B = 0x5ac635d8aa3a93e7b3ebbd55769886bc651d06b0cc53b0f63bce3c3e27d2604b
_N = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551
_G = (0x6b17d1f2e12c4247f8bce6e563a440f277037d812deb33a0f4a13945d898c296,
      0x4fe342e2fe1a7f9b8ee7eb4a7c0f9e162bce33576b315ececbb6406837bf51f5)
# A SubjectPublicKeyInfo on that curve, up to the point's two coordinates.
_P256_HEAD = bytes.fromhex("3059301306072a8648ce3d020106082a8648ce3d03010703420004")

_Point = tuple[int, int] | None  # None is the point at infinity.


def _name(public_key: bytes) -> str:
    return "sha256:" + hashlib.sha256(public_key).hexdigest()


def _der_items(data: bytes) -> list[tuple[bytes, bytes]]:
    """Splits DER into its items, each whole and as its contents. Malformed data has none."""
    items = []
    while data:
        if len(data) < 2 or data[1] == 0x80:
            return []
        begin = 2 + (data[1] & 0x7f if data[1] & 0x80 else 0)
        end = begin + (int.from_bytes(data[2:begin], "big") if data[1] & 0x80 else data[1])
        if end > len(data):
            return []
        items.append((data[:end], data[begin:end]))
        data = data[end:]
    return items


def name_in_certificate(certificate: bytes) -> str:
    """Returns the name of the key in a DER certificate; "" if that is malformed."""
    try:
        signed = _der_items(_der_items(certificate)[0][1])[0][1]
        # Before the key: the version, if tagged; serial, algorithm, issuer, validity, subject.
        return _name(_der_items(signed)[6 if signed[0] == 0xa0 else 5][0])
    except IndexError:
        return ""


def _add(a: _Point, b: _Point) -> _Point:
    if a is None or b is None:
        return a or b
    if a[0] != b[0]:
        slope = (b[1] - a[1]) * pow(b[0] - a[0], -1, _P)
    elif (a[1] + b[1]) % _P != 0:
        slope = 3 * (a[0] * a[0] - 1) * pow(2 * a[1], -1, _P)
    else:
        return None
    x = (slope * slope - a[0] - b[0]) % _P
    return x, (slope * (a[0] - x) - a[1]) % _P


def _times(factor: int, point: _Point) -> _Point:
    product: _Point = None
    for bit in f"{factor:b}":
        product = _add(_add(product, product), point if bit == "1" else None)
    return product


def is_signed(public_key: bytes, message: bytes, signature: bytes) -> bool:
    """Checks an ECDSA signature in DER over the SHA-256 of `message`."""
    outer = _der_items(signature)
    numbers = _der_items(outer[0][1]) if len(outer) == 1 else []
    if public_key[:-64] != _P256_HEAD or len(numbers) != 2:
        return False
    x, y = int.from_bytes(public_key[-64:-32], "big"), int.from_bytes(public_key[-32:], "big")
    r, s = (int.from_bytes(contents, "big", signed=True) for _, contents in numbers)
    if not (0 < r < _N and 0 < s < _N and x < _P and y < _P) or (y * y - x**3 + 3 * x - _B) % _P:
        return False
    digest, inverse = int.from_bytes(hashlib.sha256(message).digest(), "big"), pow(s, -1, _N)
    point = _add(_times(digest * inverse % _N, _G), _times(r * inverse % _N, (x, y)))
    return point is not None and point[0] % _N == r


def _cut(data: bytes) -> tuple[bytes, bytes]:
    """Splits off an item that has its length in two bytes before it."""
    end = 2 + int.from_bytes(data[:2], "big")
    return (data[2:end], data[end:]) if end <= len(data) else (b"", b"")


def vouchers_lead_to(chain: bytes, key: str, index: int, knows: Callable[[str], bool]) -> bool:
    """Returns whether `chain`, which may be anything, leads from a key that the reader `knows` to
    `key`. Vouchers up to `index` do not count: the reader's list knows better."""
    vouchers: list[bytes] = []
    while chain:
        voucher, chain = _cut(chain)
        if len(vouchers) == VOUCHERS_MAX or len(voucher) <= _STATEMENT_BYTES or voucher[:1] != b"V":
            return False
        vouchers.append(voucher)
    for voucher in reversed(vouchers):
        statement = voucher[:_STATEMENT_BYTES]
        if ("sha256:" + statement[_AT_KEY:_AT_NODE].hex() != key
                or int.from_bytes(statement[_AT_INDEX:], "big") <= index):
            continue
        signer, signature = _cut(voucher[_STATEMENT_BYTES:])
        if not is_signed(signer, SIGNED_PREFIX + statement, signature):
            return False
        key = _name(signer)
        if knows(key):
            return True
    return False
