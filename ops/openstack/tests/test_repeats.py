"""Calls that are cut off, and requests that come late. The cluster is real, the network is not."""

import itertools

import pytest

from mirach_cinder import api
from nvme import GIB, Disk, connector

ONE, TWO = connector("compute-1"), connector("compute-2")
send = api.Api._attempt


class Killed(BaseException):
    pass


@pytest.fixture
def stalled(monkeypatch):
    """Let each change wait in a node, so that the driver tries the next. Return what lets the waiting ones go on."""
    waiting = {}

    def attempt(*request):
        key = request[-1].get("Idempotency-Key")
        if key and key not in waiting:
            waiting[key] = request
            raise api._PassingError("no answer")
        return send(*request)

    def go_on():
        assert waiting
        for request in waiting.values():
            with api.tolerating("NO_SUCH_VOLUME", "NO_SUCH_SNAPSHOT", "CONFLICT"):
                send(*request)

    monkeypatch.setattr(api.Api, "_attempt", attempt)
    return go_on


def test_every_call_may_be_cut_off_after_each_request_and_be_repeated(cloud, driver, shown, cluster, monkeypatch):
    def insist(call, *arguments):
        for allowed in itertools.count():
            sent = itertools.count()

            def attempt(*request, sent=sent, allowed=allowed):
                answer = send(*request)
                if next(sent) == allowed:
                    raise Killed
                return answer

            with monkeypatch.context() as patch:
                patch.setattr(api.Api, "_attempt", attempt)
                try:
                    return call(*arguments)
                except Killed:
                    driver.do_setup(cloud.context)

    volume = cloud.volume_record(volume_type_id=cloud.type(read_iops_sec_per_gb="1000").id)
    snapshot = cloud.snapshot_record(volume)
    of_snapshot, of_volume = cloud.volume_record(), cloud.volume_record()
    insist(driver.create_volume, volume)
    with Disk(insist(driver.initialize_connection, volume, ONE)["data"], ONE["nqn"]) as disk:
        disk.write(0, "old")
        insist(driver.create_snapshot, snapshot)
        disk.write(0, "new")
        insist(driver.create_cloned_volume, of_volume, volume)
    insist(driver.terminate_connection, volume, ONE)
    insist(driver.create_volume_from_snapshot, of_snapshot, snapshot)
    insist(driver.extend_volume, volume, 2)
    insist(driver.revert_to_snapshot, cloud.context, volume, snapshot)
    assert [cloud.read(each) for each in (volume, of_snapshot, of_volume)] == ["old", "old", "new"]
    assert (shown(volume)["sizeBytes"], shown(volume)["limits"]["readIops"]) == (2 * GIB, 2000)
    insist(driver.delete_snapshot, snapshot)
    assert not cluster.admin("GET", f"/v1/volumes/{volume.name}/snapshots")
    driver.initialize_connection(volume, ONE)
    insist(driver.delete_volume, volume)
    assert shown(volume) is None


def test_a_late_revert_loses_no_write(cloud, driver, stalled):
    volume = cloud.volume()
    driver.revert_to_snapshot(cloud.context, volume, cloud.snapshot(volume))
    cloud.write(volume, "newer")
    stalled()
    assert cloud.read(volume) == "newer"


def test_a_late_withdrawal_fences_no_newer_attachment(cloud, stalled):
    volume = cloud.volume("first")
    with cloud.disk(volume) as disk:
        stalled()
        disk.write(0, "still served")


def test_a_late_order_gives_no_right_back(cloud, driver, ordered, monkeypatch, stalled):
    volume = cloud.volume()
    data = cloud.attach(volume, TWO)
    monkeypatch.undo()
    cloud.detach(volume, data)
    stalled()
    assert not ordered(volume)


def test_a_late_creation_brings_nothing_back(cloud, driver, shown, monkeypatch, stalled):
    volume = cloud.volume()
    monkeypatch.undo()
    driver.delete_volume(volume)
    stalled()
    assert shown(volume) is None


def given_up(call, *arguments):
    """Kill Cinder while the call's change waits in a node. Return the request that waits."""

    def attempt(*request):
        if request[2] != "GET":
            raise Killed(*request)
        return send(*request)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(api.Api, "_attempt", attempt)
        with pytest.raises(Killed) as killed:
            call(*arguments)
    return killed.value.args


def test_a_deletion_that_was_given_up_spares_a_successor(cloud, driver, shown):
    volume = cloud.volume()
    waiting = given_up(driver.delete_volume, volume)
    driver.delete_volume(volume)
    driver.create_volume(volume)
    with pytest.raises(api.MirachError, match="STALE_REVISION"):
        send(*waiting)
    assert shown(volume)


@pytest.mark.parametrize("repeated", [True, False])
@pytest.mark.parametrize("had_order", [True, False])
def test_a_withdrawal_that_was_given_up_spares_the_next_use(cloud, driver, had_order, repeated):
    volume = cloud.volume()
    if had_order:
        driver.initialize_connection(volume, ONE)
    waiting = given_up(driver.terminate_connection, volume, ONE)
    if repeated:
        driver.terminate_connection(volume, ONE)
    with cloud.disk(volume) as disk:
        with pytest.raises(api.MirachError, match="STALE_REVISION"):
            send(*waiting)
        disk.write(0, "still served")


def test_an_order_that_was_given_up_gives_no_right_after_its_withdrawal(cloud, driver, ordered):
    volume = cloud.volume()
    waiting = given_up(driver.initialize_connection, volume, ONE)
    driver.terminate_connection(volume, ONE)
    with pytest.raises(api.MirachError, match="STALE_REVISION"):
        send(*waiting)
    assert not ordered(volume)


@pytest.mark.parametrize("change", ["revert", "delete"])
def test_what_was_given_up_loses_no_newer_write(cloud, driver, change):
    volume = cloud.volume("old")
    if change == "revert":
        waiting = given_up(driver.revert_to_snapshot, cloud.context, volume, cloud.snapshot(volume))
    else:
        waiting = given_up(driver.delete_volume, volume)
    cloud.write(volume, "newer")
    with pytest.raises(api.MirachError, match="STALE_REVISION"):
        send(*waiting)
    assert cloud.read(volume) == "newer"


def test_a_change_is_made_again_if_a_late_one_comes_first(cloud, driver, ordered, monkeypatch):
    volume = cloud.volume()
    waiting = given_up(driver.initialize_connection, volume, ONE)

    def attempt(*request):
        if request[2] == "DELETE":
            monkeypatch.undo()
            send(*waiting)
            assert ordered(volume)
        return send(*request)

    monkeypatch.setattr(api.Api, "_attempt", attempt)
    driver.terminate_connection(volume, ONE)
    assert not ordered(volume)


def test_a_half_made_clone_that_is_given_up_is_made_again(cloud, driver, cluster, monkeypatch):
    source, clone = cloud.volume("content"), cloud.volume_record()
    driver.create_cloned_volume(clone, source)

    def attempt(*request):
        answer = send(*request)
        if f"/v1/volumes/{clone.name}" not in request:
            return answer
        monkeypatch.undo()
        cluster.admin("DELETE", f"/v1/volumes/{clone.name}?now=true")
        return {**answer, "state": "CREATING"}

    monkeypatch.setattr(api.Api, "_attempt", attempt)
    driver.create_cloned_volume(clone, source)
    assert cloud.read(clone) == "content"


def test_the_order_of_a_failed_attach_is_withdrawn(cloud, driver, ordered, monkeypatch):
    def attempt(*request):
        answer = send(*request)
        if request[2] == "POST":
            raise api.MirachError("no answer", "UNKNOWN_OUTCOME")
        return answer

    volume = cloud.volume()
    monkeypatch.setattr(api.Api, "_attempt", attempt)
    with pytest.raises(api.MirachError):
        driver.initialize_connection(volume, ONE)
    monkeypatch.undo()
    assert ordered(volume)
    driver.get_volume_stats(refresh=True)
    assert not ordered(volume)
