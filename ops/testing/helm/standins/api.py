"""Calls the API server of ops/testing/helm/check, from its working directory."""

import json
import ssl
import urllib.error
import urllib.request
from http import HTTPStatus
from pathlib import Path
from typing import Any

SERVER = "192.0.2.1"
TLS = ssl.create_default_context(cafile="api.pem")


def call(path: str, method: str = "GET", body: Any = None) -> Any:
    """Returns an empty object for one that does not exist."""
    headers = {
        "Authorization": "Bearer " + Path("tokens").read_text().split(",")[0],
        "Content-Type": "application/merge-patch+json" if method == "PATCH" else "application/json",
    }
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(f"https://{SERVER}/{path}", data, headers, method=method)
    try:
        with urllib.request.urlopen(request, context=TLS) as response:
            return json.load(response)
    except urllib.error.HTTPError as error:
        if error.code == HTTPStatus.NOT_FOUND:
            return {}
        raise
