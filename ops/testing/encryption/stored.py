"""Searches files for a data key, and cuts 64 KiB of its volume's ciphertext out of them.

    stored.py KEY PLAINTEXT OUT PATH...

KEY is hexadecimal. PLAINTEXT is what was written to the volume; OUT gets its third 64 KiB, as a node has stored them.
"""

import base64
import sys
from pathlib import Path

from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes

LENGTH = 65536
OFFSET = 2 * LENGTH


def main(key: bytes, plaintext: Path, out: Path, paths: list[Path]) -> None:
    # The first 16 bytes only locate the ciphertext.
    tweak = (OFFSET // 512).to_bytes(16, "little")
    encryptor = Cipher(algorithms.AES(key), modes.XTS(tweak)).encryptor()
    begin = encryptor.update(plaintext.read_bytes()[OFFSET : OFFSET + 16])
    spellings = [key[:32], key[32:], key.hex().encode(), base64.b64encode(key)]
    for file in (each for path in paths for each in (path, *path.rglob("*")) if each.is_file()):
        try:
            content = file.read_bytes()
        except FileNotFoundError:
            continue
        if any(spelling in content for spelling in spellings):
            sys.exit(f"{file} holds the data key")
        at = content.find(begin)
        # A log holds a write in one piece.
        if at >= 0 and "log" in file.name:
            out.write_bytes(content[at : at + LENGTH])
    if not out.exists():
        sys.exit("no log holds the ciphertext")


if __name__ == "__main__":
    main(bytes.fromhex(sys.argv[1]), Path(sys.argv[2]), Path(sys.argv[3]), [Path(each) for each in sys.argv[4:]])
