"""Stands in for CoreDNS: resolves the pods of headless services, and caches its answers too."""

import socket
import struct
import time

from api import SERVER, call

CACHE_SECONDS = 5


def records() -> dict[str, str]:
    found = {}
    for each in call("apis/discovery.k8s.io/v1/endpointslices")["items"]:
        service = each["metadata"]["labels"]["kubernetes.io/service-name"] + "." + each["metadata"]["namespace"]
        for endpoint in each["endpoints"] or []:
            if "hostname" in endpoint and endpoint["conditions"]["ready"]:
                found[f"{endpoint['hostname']}.{service}.svc.cluster.local"] = endpoint["addresses"][0]
    return found


def answer(query: bytes, known: dict[str, str]) -> bytes:
    labels, at = [], 12
    while query[at]:
        labels.append(query[at + 1 : at + 1 + query[at]].decode())
        at += 1 + query[at]
    address = known.get(".".join(labels))
    record = b""
    if address and query[at + 1 : at + 3] == b"\0\1":
        record = struct.pack(">HHHIH", 0xC00C, 1, 1, CACHE_SECONDS, 4) + socket.inet_aton(address)
    header = struct.pack(">5H", 0x8580 if address else 0x8583, 1, bool(record), 0, 0)
    return query[:2] + header + query[12 : at + 5] + record


def main() -> None:
    server = socket.socket(type=socket.SOCK_DGRAM)
    server.bind((SERVER, 53))
    expiry = 0.0
    while True:
        query, client = server.recvfrom(512)
        if time.monotonic() > expiry:
            known, expiry = records(), time.monotonic() + CACHE_SECONDS
        server.sendto(answer(query, known), client)


main()
