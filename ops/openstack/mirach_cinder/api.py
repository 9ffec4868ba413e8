"""Mirach's HTTP API, at whichever node answers."""

import contextlib
import http.client
import json
import re
import ssl
import time
import urllib.parse
import uuid
from collections.abc import Iterator, Sequence
from http import HTTPStatus
from pathlib import Path
from typing import Any, Optional

from cinder import exception
from oslo_log import log

LOG = log.getLogger(__name__)

Json = dict[str, Any]

_CONNECT_S = 5
# Less than the 60 s after which a node answers 200 for work that is still under way.
_ANSWER_S = 40
_ENDPOINT = re.compile(r"(?:\[([0-9A-Fa-f:.]+)]|([\w.-]+)):([0-9]{1,5})")
_PASSING_STATUSES = (429, 502, 503, 504)


class MirachError(exception.VolumeBackendAPIException):  # type: ignore[misc]
    """`error` is a code of Mirach's docs/errors.md, or empty."""

    def __init__(self, text: str, error: str = "") -> None:
        super().__init__(data=text)
        self.text = text
        self.error = error


class _NodeError(MirachError):
    """May be this node's fault alone, but waiting will not mend it."""


class _PassingError(MirachError):
    """The request may or may not have taken effect."""


def route(*parts: str) -> str:
    """Return the path of those parts, each of which stays one part."""
    return "/v1/" + "/".join(urllib.parse.quote(part, safe="") for part in parts)


@contextlib.contextmanager
def tolerating(*errors: str) -> Iterator[None]:
    """Leave the block at one of those errors."""
    try:
        yield
    except MirachError as e:
        if e.error not in errors:
            raise


class Api:
    """Repeats each request until a node answers it for good. Thread-safe."""

    def __init__(
        self, endpoints: Sequence[str], ca_file: Optional[str], token_file: Optional[str], patience_s: float
    ) -> None:
        if not endpoints:
            raise exception.InvalidConfigurationValue(option="mirach_endpoints", value="")
        self._endpoints = [_parse(endpoint) for endpoint in endpoints]
        self._ca_file = ca_file
        self._token_file = token_file
        self._patience_s = patience_s
        self._preferred = 0

    def rounds(self, patience_s: Optional[float] = None) -> Iterator[None]:
        """Yield at once, and again after growing pauses while there is time."""
        end = time.monotonic() + (patience_s or self._patience_s)
        pause_s = 0.05
        yield
        while time.monotonic() + pause_s < end:
            time.sleep(pause_s)
            pause_s = min(2 * pause_s, 1)
            yield

    def call(
        self,
        method: str,
        path: str,
        body: Optional[Json] = None,
        *,
        patience_s: Optional[float] = None,
        only_id: Optional[int] = None,
    ) -> Json:
        """Return the answer, or raise a MirachError. A list comes under the key `items`."""
        headers = {"Content-Type": "application/json"}
        if only_id is not None:
            headers["If-Match"] = str(only_id)
        if method != "GET":
            # An attempt that was given up may still wait in a stalled node. Under one key it changes nothing once
            # another has succeeded. The key is not derived from names: Cinder may want the same change again.
            headers["Idempotency-Key"] = str(uuid.uuid4())
        payload = None if body is None else json.dumps(body)
        count = len(self._endpoints)
        for _ in self.rounds(patience_s):
            failures: list[MirachError] = []
            first = self._preferred
            for index in [(first + step) % count for step in range(count)]:
                try:
                    answer = self._attempt(self._endpoints[index], method, path, payload, headers)
                except (_NodeError, _PassingError) as failure:
                    LOG.debug("%s", failure.text)
                    failures.append(failure)
                    self._preferred = (index + 1) % count
                else:
                    self._preferred = index
                    return answer
            if all(isinstance(failure, _NodeError) for failure in failures):
                raise MirachError(failures[-1].text, failures[-1].error)
        reasons = "; ".join(failure.text for failure in failures)
        raise MirachError(f"no node answered in time, see 'mirach status': {reasons}", "UNKNOWN_OUTCOME")

    def call_as_of_now(self, volume: str, method: str, path: str, body: Optional[Json] = None) -> Json:
        """Make a change that has no effect if Cinder dies or gives up, and it comes after the volume's next use."""
        revision = self.call("GET", route("volumes", volume)).get("revision")
        if not revision:
            raise MirachError("the cluster tells no revision of the volume")
        query = urllib.parse.urlencode({"revision": revision})
        return self.call(method, path + ("&" if "?" in path else "?") + query, body)

    def _attempt(
        self, endpoint: tuple[str, int], method: str, path: str, payload: Optional[str], headers: dict[str, str]
    ) -> Json:
        what = f"{method} {path} at {endpoint[0]}:{endpoint[1]}"
        headers = {**headers, **self._credentials()}
        connection = self._connection(*endpoint)
        try:
            if len(self._endpoints) > 1:
                # A proxy or a kernel accepts connections for a node that hangs. This answer never waits for work.
                connection.request("GET", "/healthz")
                connection.getresponse().read()
            if connection.sock is None:
                connection.connect()
            connection.sock.settimeout(_ANSWER_S)
            connection.request(method, path, payload, headers)
            response = connection.getresponse()
            content = response.read()
        except ssl.SSLCertVerificationError as e:
            raise _NodeError(f"{what}: {e}; check mirach_ca_file, and name nodes as their certificates do") from e
        except (OSError, http.client.HTTPException) as e:
            raise _PassingError(f"{what}: {e!r}") from e
        finally:
            connection.close()
        return _understand(what, response.status, content)

    # Both files are read for each attempt, so either can be replaced at any time.

    def _credentials(self) -> dict[str, str]:
        if not self._token_file:
            return {}
        try:
            token = Path(self._token_file).read_bytes().strip()
        except OSError as e:
            raise MirachError(f"cannot read mirach_token_file: {e}") from e
        if not re.fullmatch(rb"[!-~]+", token):
            raise MirachError(f"{self._token_file} must hold the line that 'mirach token create' prints")
        return {"Authorization": "Bearer " + token.decode()}

    def _connection(self, host: str, port: int) -> http.client.HTTPConnection:
        if not self._ca_file and not self._token_file:
            return http.client.HTTPConnection(host, port, timeout=_CONNECT_S)
        try:
            context = ssl.create_default_context(cafile=self._ca_file)
        except OSError as e:
            raise MirachError(f"cannot read mirach_ca_file: {e}; 'mirach ca show --pem' prints the CA") from e
        return http.client.HTTPSConnection(host, port, timeout=_CONNECT_S, context=context)


def _parse(endpoint: str) -> tuple[str, int]:
    parts = _ENDPOINT.fullmatch(endpoint)
    if not parts or int(parts[3]) >= 1 << 16:
        raise exception.InvalidConfigurationValue(option="mirach_endpoints (HOST:PORT)", value=endpoint)
    return parts[1] or parts[2], int(parts[3])


def _understand(what: str, status: int, content: bytes) -> Json:
    if status == HTTPStatus.NO_CONTENT:
        return {}
    try:
        answer = json.loads(content)
    except ValueError:
        answer = None
    if isinstance(answer, list):
        answer = {"items": answer}
    if not isinstance(answer, dict) or (status != HTTPStatus.OK and "code" not in answer):
        # A proxy's 404 says nothing about a volume.
        foreign = _PassingError if status in _PASSING_STATUSES else _NodeError
        raise foreign(f"{what}: status {status}, and the answer is not Mirach's")
    if status == HTTPStatus.OK:
        return answer
    error = answer["code"]
    text = f"{what}: {error}: {answer.get('detail')}" + (f"; {answer['remedy']}" if answer.get("remedy") else "")
    if status in _PASSING_STATUSES or error == "SNAPSHOT_ABORTED":
        raise _PassingError(text, error)
    if error in ("UNAUTHENTICATED", "NOT_INITIALISED"):
        raise _NodeError(text, error)
    raise MirachError(text, error)
