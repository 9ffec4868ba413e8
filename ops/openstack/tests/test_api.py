import contextlib
import http.server
import socket
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from cinder import exception

from cluster import await_true
from mirach_cinder.api import Api, MirachError


@pytest.fixture
def closed_port():
    with socket.socket() as held:
        held.bind(("127.0.0.1", 0))
        yield f"127.0.0.1:{held.getsockname()[1]}"


@contextlib.contextmanager
def proxy(*answers):
    """Give those answers, one for each request. Yield the endpoint and the keys that came."""
    keys = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_DELETE(self):
            keys.append(self.headers["Idempotency-Key"])
            status, body = answers[len(keys) - 1]
            self.send_response(status)
            self.end_headers()
            self.wfile.write(body)

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        try:
            yield f"127.0.0.1:{server.server_port}", keys
        finally:
            server.shutdown()


def test_what_passes_is_repeated_under_one_key():
    answers = [(503, b'{"code": "NOT_LEADER"}'), (504, b'{"code": "UNKNOWN_OUTCOME"}'), (502, b"<html>"), (204, b"")]
    with proxy(*answers) as (endpoint, keys):
        assert Api([endpoint], None, None, 60).call("DELETE", "/v1/volumes/a") == {}
    assert keys == [keys[0]] * 4


def test_a_proxys_404_does_not_say_that_a_volume_is_gone():
    with proxy((404, b"<html>")) as (endpoint, _), pytest.raises(MirachError, match="not Mirach's") as raised:
        Api([endpoint], None, None, 60).call("DELETE", "/v1/volumes/a")
    assert not raised.value.error


def test_a_dead_endpoint_is_passed_over(cluster, closed_port):
    api = Api([closed_port, *cluster.endpoints], cluster.ca_file, cluster.token_file, 60)
    assert api.call("GET", "/v1/capacity")["totalBytes"]


def test_a_silent_endpoint_gets_one_probe_and_no_request():
    with socket.create_server(("127.0.0.1", 0)) as silent, proxy((204, b""), (204, b"")) as (endpoint, _):
        api = Api([f"127.0.0.1:{silent.getsockname()[1]}", endpoint], None, None, 60)
        for _ in range(2):
            api.call("DELETE", "/v1/volumes/a")
        with silent.accept()[0] as first:
            assert first.recv(4096).startswith(b"GET /healthz")
        silent.settimeout(0)
        with pytest.raises(BlockingIOError):
            silent.accept()


def test_without_a_node_the_outcome_is_unknown_and_the_back_end_is_down(driver, closed_port, monkeypatch):
    monkeypatch.setattr(driver, "_api", Api([closed_port], None, None, 0.2))
    monkeypatch.setattr("mirach_cinder.driver._STATS_PATIENCE_S", 0.2)
    with pytest.raises(MirachError, match="no node answered") as raised:
        driver.check_for_setup_error()
    assert raised.value.error == "UNKNOWN_OUTCOME"
    (stats,) = driver.get_volume_stats(refresh=True)["pools"]
    assert (stats["backend_state"], stats["free_capacity_gb"]) == ("down", 0)


@pytest.mark.parametrize("endpoints", [[], ["node-1"], ["https://node-1:7480"], ["node-1:74800"]])
def test_wrong_endpoints_are_refused(endpoints):
    with pytest.raises(exception.InvalidConfigurationValue, match="mirach_endpoints"):
        Api(endpoints, None, None, 60)


def test_a_node_of_an_unknown_ca_is_refused_at_once(cluster):
    with pytest.raises(MirachError, match="mirach_ca_file") as raised:
        Api(cluster.endpoints, None, cluster.token_file, 600).call("GET", "/v1/capacity")
    assert raised.value.error != "UNKNOWN_OUTCOME"


def test_a_new_token_counts_without_a_restart(cluster, tmp_path):
    token = cluster.token_file.read_text().strip()
    file = tmp_path / "token"
    api = Api(cluster.endpoints, cluster.ca_file, file, 600)
    for content, said in ((token[:-6] + "AAAAAA", "UNAUTHENTICATED"), (f"{token}\n{token}", "must hold the line")):
        file.write_text(content)
        with pytest.raises(MirachError, match=said) as raised:
            api.call("GET", "/v1/capacity")
        assert token[:-6] not in str(raised.value)
    file.write_text(token)
    assert api.call("GET", "/v1/capacity")


def test_the_token_is_renewed_when_it_is_due_and_no_sooner(driver, cluster):
    def end():
        return next(each for each in cluster.admin("GET", "/v1/access") if each["name"] == "cinder")["expiresAtMs"]

    first = end()
    driver._renewal_due = 0
    driver.get_volume_stats(refresh=True)
    second = end()
    driver.get_volume_stats(refresh=True)
    assert first < second == end()


def test_calls_go_on_when_the_meta_leader_is_killed(cloud, driver, cluster):
    volume = cloud.volume()
    snapshots = [cloud.snapshot_record(volume) for _ in range(8)]
    with ThreadPoolExecutor(2) as pool:
        calls = [pool.submit(driver.create_snapshot, snapshot) for snapshot in snapshots]
        calls[0].result()
        killed = cluster.kill_meta_leader()
    cluster.start(killed)
    for call in calls:
        call.result()
    listed = await_true(lambda: cluster.admin("GET", f"/v1/volumes/{volume.name}/snapshots"))
    assert sorted((each["name"], each["state"]) for each in listed) == sorted((s.name, "READY") for s in snapshots)
