#!/usr/bin/python3
"""Restores a Mirach backup from a directory to a raw image, without Mirach. See docs/internals/backup-format.md."""

import argparse
import base64
import hashlib
import hmac
import io
import json
import os
import struct
import sys
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any, BinaryIO

import zstandard
from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

FORMAT = 1
BLOCK = 4096
ZEROES = bytes(BLOCK)


class UnreadableError(Exception):
    """The backup is damaged, or is not for this reader or this key."""


def numbers(folder: Path) -> list[int]:
    return sorted(int(file.name) for file in folder.iterdir() if file.name.isdecimal())


def require_format(name: str, version: int) -> None:
    if version != FORMAT:
        raise UnreadableError(f"{name} has backup format {version}, and this reads format {FORMAT}")


def chain_key(chain: Path, key_file: Path) -> bytes:
    versions = key_file.read_text().split()
    for number in reversed(numbers(chain / "keys")):
        name = f"{chain.name}/keys/{number}"
        for version in versions:
            with suppress(InvalidTag, KeyError, ValueError):
                stored = json.loads((chain.parent / name).read_bytes())
                require_format(name, stored["format"])
                wrapped = base64.b64decode(stored["wrapped"])
                key = AESGCM(bytes.fromhex(version)).decrypt(wrapped[:12], wrapped[12:], stored["key"].encode())
                if hmac.digest(key, name.encode(), "sha256").hex() == stored["proof"]:
                    return key
    raise UnreadableError(f"{key_file} unwraps none of {chain / 'keys'}")


def frames(chain: Path, key: bytes, path: str, top: str = "") -> Iterator[bytes]:
    name = f"{top}{chain.name}/{path}"
    sealed = (chain.parent / name).read_bytes()
    try:
        magic, version, salt = struct.unpack_from(">8sI32s", sealed)
        if magic != b"MIRACHOB":
            raise UnreadableError(f"{name} is damaged")
        require_format(name, version)
        cipher = AESGCM(hmac.digest(key, salt + name.encode(), "sha256"))
        end, number, last = 44, 0, False
        while not last:
            start = end + 4
            end = start + struct.unpack_from(">I", sealed, end)[0]
            last = end == len(sealed)
            yield zstandard.decompress(cipher.decrypt(struct.pack(">QI", number, last), sealed[start:end], None))
            number += 1
    except (InvalidTag, struct.error) as failure:
        raise UnreadableError(f"{name} is damaged") from failure


def blocks(chain: Path, key: bytes, region: dict[str, Any]) -> Iterator[tuple[int, bytes]]:
    for piece in region["pieces"]:
        for part in range(piece["parts"]):
            ranges, *rest = frames(chain, key, f"data/{piece['number']}-{piece['attempt']}-{region['index']}-{part}")
            data = io.BytesIO(b"".join(rest))
            for first, count, has_data in struct.iter_unpack(">QI?", ranges):
                for block in range(first, first + count):
                    yield block, data.read(BLOCK) if has_data else ZEROES


def lanes(block: int, content: bytes) -> tuple[int, ...]:
    if content == ZEROES:
        return (0, 0, 0, 0)
    return struct.unpack(">4Q", hashlib.sha256(struct.pack(">Q", block) + content).digest())


def restore(chain: Path, key: bytes, manifest: dict[str, Any], image: BinaryIO) -> None:
    image.truncate(manifest["backup"]["volume"]["sizeBytes"])
    for region in manifest["regions"]:
        sums = [0, 0, 0, 0]
        for block, content in blocks(chain, key, region):
            image.seek(block * BLOCK)
            old, new = lanes(block, image.read(BLOCK)), lanes(block, content)
            sums = [(sums[i] - old[i] + new[i]) % 2**64 for i in range(4)]
            image.seek(block * BLOCK)
            image.write(content)
        if struct.pack(">4Q", *sums).hex() != region["digest"]:
            raise UnreadableError(f"region {region['index']} has another digest than the manifest says")
    image.flush()
    os.fsync(image.fileno())


def newest_number(chain: Path) -> int:
    """A lost manifest counts, so that an older backup does not pass for the newest."""
    receipts = chain / "published"
    return max(numbers(chain / "backups") + (numbers(receipts) if receipts.is_dir() else []), default=1)


def newest_record(chain: Path, key: bytes) -> dict[str, Any]:
    names = [file.name for file in chain.parent.glob(f"records/{chain.name}/[0-9]*-*")]
    try:
        if names:
            newest = max(names, key=lambda name: (len(name), name))
            return dict(json.loads(b"".join(frames(chain, key, newest, "records/"))))
    except (UnreadableError, OSError) as error:
        print(f"warning: the volume's last name is unknown: {error}", file=sys.stderr)
    return {}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("chain", type=Path, help="the chain's folder in the store")
    parser.add_argument("key_file", type=Path, help="the wrapping key")
    parser.add_argument("image", type=Path, nargs="?", help="a new file; without it, the manifest is printed")
    parser.add_argument("--number", type=int, help="of the backup; default: the newest")
    args = parser.parse_args()
    chain = args.chain.resolve()
    key = chain_key(chain, args.key_file)
    number = newest_number(chain) if args.number is None else args.number
    manifest = json.loads(b"".join(frames(chain, key, f"backups/{number}")))
    record = newest_record(chain, key)
    for link in sorted(chain.parent.glob(f"records/*/after-*-{chain.name}")):
        print(f"warning: chain {link.parent.name} continues this volume, or took its name", file=sys.stderr)
    if args.image is None:
        print(json.dumps({**manifest, "record": record}, indent=2))
        return
    os.umask(0o077)
    with args.image.open("x+b") as image:
        try:
            restore(chain, key, manifest, image)
        except BaseException:
            args.image.unlink()
            raise
    name = record.get("status", manifest["backup"]["volume"])["name"]
    print(f"restored backup {number} of volume {name}")


if __name__ == "__main__":
    try:
        main()
    except (UnreadableError, OSError, UnicodeDecodeError) as error:
        sys.exit(f"error: {error}")
