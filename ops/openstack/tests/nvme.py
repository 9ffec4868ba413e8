"""Just enough of an NVMe/TCP host to read and write blocks by the driver's connection data."""

import socket
import struct
import uuid

BLOCK = 4096
GIB = 1 << 30
_FABRICS, _WRITE, _READ, _IDENTIFY = 0x7F, 1, 2, 6
_COMMAND, _RESPONSE, _DATA = 4, 5, 7


def connector(host, **more):
    nqn = f"nqn.2014-08.org.nvmexpress:uuid:{uuid.uuid5(uuid.NAMESPACE_DNS, host)}"
    return {"host": host, "nqn": nqn, "ip": "127.0.0.1", **more}


class Disk:
    """Whatever the gateway refuses is a ConnectionError."""

    def __init__(self, data, host):
        self._sockets = []
        self._admin, controller = self._connect(data, host, queue=0, controller=0xFFFF)
        # Enables the controller.
        self._ask(self._admin, _FABRICS, 0, struct.pack("<IIQ", 0, 0x14, 0x460001))
        self._io, _ = self._connect(data, host, queue=1, controller=controller)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for each in self._sockets:
            each.close()

    def size(self):
        return 512 * struct.unpack_from("<Q", self._ask(self._admin, _IDENTIFY, 1, b"", wanted=4096)[1])[0]

    def identify_controller(self):
        return self._ask(self._admin, _IDENTIFY, 0, struct.pack("<I", 1), wanted=4096)[1]

    def write(self, offset, text):
        self._ask(self._io, _WRITE, 1, struct.pack("<QI", offset // 512, 7), text.encode().ljust(BLOCK, b"\0"))

    def read(self, offset):
        block = self._ask(self._io, _READ, 1, struct.pack("<QI", offset // 512, 7), wanted=BLOCK)[1]
        assert len(block) == BLOCK
        return block.rstrip(b"\0").decode()

    def _connect(self, data, host, queue, controller):
        address, port, _ = data["portals"][0]
        connection = socket.create_connection((address, port), timeout=120)
        self._sockets.append(connection)
        connection.sendall(struct.pack("<BBBBI120x", 0, 0, 128, 0, 128))
        _receive(connection, 128)
        names = struct.pack("<16sH238x256s256s256x", b"h", controller, *map(str.encode, (data["target_nqn"], host)))
        result, _ = self._ask(connection, _FABRICS, 1, struct.pack("<HHH", 0, queue, 31), names)
        return connection, result & 0xFFFF

    @staticmethod
    def _ask(connection, opcode, namespace, words, data=b"", *, wanted=0):  # noqa: PLR0913
        entry = struct.pack(
            "<BBHI24xI3xB24s", opcode, 0x40, 1, namespace, wanted or len(data), 1 if data else 0x5A, words
        )
        connection.sendall(struct.pack("<BBBBI", _COMMAND, 0, 72, 72 if data else 0, 72 + len(data)) + entry + data)
        read = b""
        while True:
            kind, flags, _, data_at, length = struct.unpack("<BBBBI", _receive(connection, 8))
            rest = _receive(connection, length - 8)
            if kind == _DATA:
                read += rest[data_at - 8 :]
                if flags & 8:
                    return 0, read
                continue
            result, status = struct.unpack_from("<I10xH", rest)
            if kind != _RESPONSE or status >> 1:
                raise ConnectionError(f"PDU {kind}, status {status >> 1:#x}")
            return result, read


def _receive(connection, count):
    data = b""
    while len(data) < count:
        more = connection.recv(count - len(data))
        if not more:
            raise ConnectionError("the gateway has closed the connection")
        data += more
    return data
