"""Runs in a guest, and calls os-brick as Nova does. A call comes as JSON by the pipe /calls, its result by /results."""

import json
import logging
import sys
import traceback
from pathlib import Path
from types import SimpleNamespace

import os_brick
from castellan.common.objects.symmetric_key import SymmetricKey
from os_brick import encryptors, privileged
from os_brick.encryptors import luks  # noqa: F401 (compiled before a guest needs it)
from os_brick.initiator import connector
from oslo_config import cfg


def call_encryptor(data, key, encryption, method, *arguments):
    keys = SimpleNamespace(get=lambda *_: SymmetricKey("AES", 4 * len(key), bytes.fromhex(key)))
    encryptor = encryptors.get_volume_encryptor("", {"data": data}, keys, **encryption)
    return getattr(encryptor, method)(*arguments, **encryption)


def serve(host, multipath):
    logging.basicConfig(level=logging.DEBUG)
    cfg.CONF([])
    cfg.CONF.set_override("lock_path", "/run", "oslo_concurrency")
    os_brick.setup(cfg.CONF)
    # This is root, and needs no helper.
    privileged.default.set_client_mode(False)
    nvme = connector.InitiatorConnector.factory("nvmeof", "", use_multipath=multipath)
    while True:
        method, *arguments = json.loads(Path("/calls").read_text())
        try:
            if method == "properties":
                result = {"value": connector.get_connector_properties("", "127.0.0.1", multipath, False, host)}
            elif method == "encryptor":
                result = {"value": call_encryptor(*arguments)}
            else:
                result = {"value": getattr(nvme, method)(*arguments)}
        except Exception:  # noqa: BLE001
            result = {"failure": traceback.format_exc()}
        Path("/results").write_text(json.dumps(result))


if sys.argv[1:]:
    serve(sys.argv[1], sys.argv[2] == "True")
