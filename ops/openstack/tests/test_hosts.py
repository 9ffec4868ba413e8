import contextlib
import types
import uuid

import pytest
from cinder import db, exception, objects

from cluster import await_true
from mirach_cinder import api
from nvme import Disk, connector

ONE, TWO = connector("compute-1"), connector("compute-2")
NOVA = {**ONE, "mountpoint": "/dev/vdb"}


def test_two_hosts_share_a_volume_and_are_fenced_one_by_one(cloud):
    volume = cloud.volume(multiattach=True)
    first, second = cloud.attach(volume, ONE), cloud.attach(volume, TWO)
    assert first["vol_uuid"] == second["vol_uuid"]
    with Disk(first, ONE["nqn"]) as source, Disk(second, TWO["nqn"]) as target:
        target.write(0, "first")
        source.write(0, "before")
        cloud.detach(volume, first)
        with pytest.raises(ConnectionError):
            source.write(0, "after")
        assert target.read(0) == "before"


def modes(cluster, volume):
    return [order["mode"] for order in cluster.admin("GET", f"/v1/volumes/{volume.name}")["hosts"]]


def test_without_multiattach_the_second_hosts_first_write_fences_the_first(cloud, ordered):
    volume = cloud.volume()
    first, second = cloud.attach(volume, ONE), cloud.attach(volume, TWO)
    with Disk(first, ONE["nqn"]) as source, Disk(second, TWO["nqn"]) as target:
        source.write(0, "before")
        assert target.read(0) == "before"
        target.write(0, "arrived")
        with pytest.raises(ConnectionError):
            source.write(0, "after")
        cloud.detach(volume, first)
        assert target.read(0) == "arrived"
    assert ordered(volume) == {TWO["nqn"]}


def test_a_failed_migration_leaves_the_source_its_volume(cloud, cluster):
    volume = cloud.volume()
    with Disk(cloud.attach(volume, ONE), ONE["nqn"]) as source:
        cloud.detach(volume, cloud.attach(volume, TWO))
        source.write(0, "still served")
    assert modes(cluster, volume) == ["READ_WRITE"]


@pytest.mark.parametrize("connected", [False, True])
def test_an_attach_ends_an_order_that_a_crash_has_left_unless_its_host_uses_it(cloud, cluster, ordered, connected):
    volume = cloud.volume()
    left = cloud.driver.initialize_connection(volume, TWO)["data"]

    def is_reported():
        path = cluster.admin("GET", f"/v1/volumes/{volume.name}")["hosts"][0]["paths"][0]
        return path["state"] and path["connected"] == connected

    with Disk(left, TWO["nqn"]) if connected else contextlib.nullcontext():
        await_true(is_reported)
        cloud.attach(volume, NOVA)
    assert ordered(volume) == ({ONE["nqn"], TWO["nqn"]} if connected else {ONE["nqn"]})


@pytest.mark.parametrize("refusal", ["UNSUPPORTED_VERSION", "INVALID_ARGUMENT"])
def test_orders_are_shared_below_level_7_and_exclusive_from_the_next_migration(cloud, cluster, monkeypatch, refusal):
    send = api.Api._attempt

    def at_level_6(*request):
        if "migrate" in (request[4] or ""):
            raise api.MirachError("not yet", refusal)
        return send(*request)

    volume = cloud.volume()
    monkeypatch.setattr(api.Api, "_attempt", at_level_6)
    first, second = cloud.attach(volume, ONE), cloud.attach(volume, TWO)
    monkeypatch.undo()
    with Disk(first, ONE["nqn"]) as source:
        cloud.driver.initialize_connection(volume, TWO)
        assert modes(cluster, volume) == ["SHARED"] * 2
        cloud.detach(volume, second)
        cloud.attach(volume, TWO)
        assert modes(cluster, volume) == ["READ_WRITE"] * 2
        source.write(0, "still served")


@pytest.mark.parametrize("neighbour", [False, True])
def test_an_evacuation_fences_the_source_of_a_migration_that_was_cut_off(cloud, ordered, neighbour):
    volume, instance, third = cloud.volume(multiattach=True), uuid.uuid4(), connector("small", mountpoint="/dev/vdb")
    cloud.attach(volume, NOVA, instance)
    other = neighbour and cloud.attach(volume, NOVA)
    target = cloud.attach(volume, {**TWO, "mountpoint": "/dev/vdb"}, instance)
    reserved = cloud.reserve(volume, instance)
    cloud.detach(volume, target)
    cloud.manager.attachment_update(cloud.context, volume, third, reserved.id)
    if other:
        assert ONE["nqn"] in ordered(volume)
        cloud.detach(volume, other)
    assert ordered(volume) == {third["nqn"]}


def test_a_migration_after_failed_ones_spares_its_source(cloud, ordered):
    volume, instance, target = cloud.volume(multiattach=True), uuid.uuid4(), {**TWO, "mountpoint": "/dev/vdb"}
    cloud.attach(volume, NOVA, instance)
    failed = cloud.attach(volume, target, instance)
    cloud.reserve(volume, instance)
    cloud.detach(volume, failed)
    cloud.attach(volume, target, instance)
    assert ordered(volume) == {ONE["nqn"], TWO["nqn"]}


def test_a_host_that_is_not_listed_gets_no_gateway_of_another(cloud, ordered):
    volume = cloud.volume()
    with pytest.raises(exception.VolumeBackendAPIException, match="mirach_unencrypted_hosts"):
        cloud.attach(volume, connector("compute-1.example.org"))
    assert not ordered(volume)


def test_a_listed_host_without_a_gateway_gets_the_configured_pair(cloud):
    host = connector("Small.example.org")
    data = cloud.attach(cloud.volume("far"), host)
    assert len(set(data["portals"])) == 2
    with Disk(data, host["nqn"]) as disk:
        assert disk.read(0) == "far"


def test_a_second_attachment_stays_at_the_gateways_of_the_first(cloud, monkeypatch):
    volume, host = cloud.volume(), connector("small")
    first = cloud.attach(volume, host)
    monkeypatch.setattr(cloud.driver._hosts, "_shared_gateways", ["compute-1"])
    assert cloud.attach(volume, host)["portals"] == first["portals"]


def test_a_host_keeps_the_volume_until_its_last_attachment_ends(cloud, ordered):
    volume = cloud.volume()
    first, second = cloud.attach(volume, ONE), cloud.attach(volume, ONE)
    with Disk(first, ONE["nqn"]) as disk:
        cloud.detach(volume, first)
        cloud.driver.get_volume_stats(refresh=True)
        disk.write(0, "still served")
    cloud.detach(volume, second)
    assert not ordered(volume)


def test_the_end_of_an_unlisted_connection_leaves_the_hosts_attachment(cloud, driver, ordered):
    volume = cloud.volume()
    cloud.attach(volume, NOVA)
    driver.initialize_connection(volume, ONE)
    driver.terminate_connection(volume, ONE, force=True)
    assert ordered(volume) == {ONE["nqn"]}


def test_statistics_do_not_end_an_unlisted_connection(cloud, driver, ordered):
    volume = cloud.volume()
    unrelated = cloud.reserve(volume)
    driver.initialize_connection(volume, ONE)
    volume.finish_detach(unrelated.id)
    driver.get_volume_stats(refresh=True)
    assert ordered(volume) == {ONE["nqn"]}


def test_an_attach_that_succeeds_after_nova_gave_up_leaves_no_order(cloud, driver, ordered, monkeypatch):
    volume = cloud.volume()
    reserved, order = cloud.reserve(volume), driver._hosts._order

    def late(*arguments, **options):
        # As Cinder's API deletes a reserved attachment.
        volume.finish_detach(reserved.id)
        return order(*arguments, **options)

    monkeypatch.setattr(driver._hosts, "_order", late)
    with pytest.raises(exception.VolumeAttachmentNotFound):
        cloud.manager.attachment_update(cloud.context, volume, dict(NOVA), reserved.id)
    assert ordered(volume)
    driver.get_volume_stats(refresh=True)
    assert not ordered(volume)


def test_an_order_stays_while_cinder_records_it_and_is_then_beyond_doubt(cloud, driver, ordered):
    volume = cloud.volume()
    reserved = cloud.reserve(volume)
    driver.initialize_connection(volume, NOVA)
    cloud.attach(volume, TWO)
    driver.get_volume_stats(refresh=True)
    reserved.connector = NOVA
    reserved.save()
    driver.get_volume_stats(refresh=True)
    assert ordered(volume) == {ONE["nqn"], TWO["nqn"]}
    assert (volume.id, ONE["nqn"]) not in driver._hosts._doubtful


def test_an_instance_keeps_the_copy_to_which_it_has_just_migrated(cloud, driver, ordered):
    volume, copy = cloud.volume(), cloud.volume()
    attachment = cloud.attach(copy, NOVA)["attachment_id"]
    # As in migrate_volume_completion, which has records of its own.
    copy = objects.Volume.get_by_id(cloud.context, copy.id)
    cloud.manager.update_migrated_volume(cloud.context, volume, copy, "in-use")
    volume.finish_volume_migration(copy)
    db.volume_attachment_update(cloud.context, attachment, {"volume_id": volume.id})
    driver.get_volume_stats(refresh=True)
    assert ordered(volume) == {ONE["nqn"]}


@pytest.mark.parametrize("next_call", ["statistics", "attach"])
def test_two_attachments_that_end_at_once_leave_no_order(cloud, ordered, next_call):
    volume = cloud.volume()
    ids = [cloud.attach(volume, ONE)["attachment_id"] for _ in range(2)]
    for each in ids:
        cloud.manager.attachment_delete(cloud.context, each, volume)
    for each in ids:
        volume.finish_detach(each)
    if next_call == "attach":
        cloud.attach(volume, TWO)
    else:
        cloud.driver.get_volume_stats(refresh=True)
    assert ONE["nqn"] not in ordered(volume)


def test_an_attachment_that_cinder_is_still_recording_keeps_the_order(cloud, driver, ordered, monkeypatch):
    volume = cloud.volume()
    first, second = cloud.attach(volume, ONE), cloud.reserve(volume)
    driver.initialize_connection(volume, ONE)

    def record(_pause_s):
        second.connector = ONE
        second.save()

    monkeypatch.setattr("mirach_cinder.hosts.time", types.SimpleNamespace(sleep=record))
    cloud.detach(volume, first)
    assert ordered(volume) == {ONE["nqn"]}


def test_an_evacuation_fences_a_host_whose_gateway_is_dead(cloud, cluster, ordered):
    volume = cloud.volume("kept")
    old = cloud.attach(volume, TWO)
    cluster.kill("compute-2")
    cloud.reserve(volume)
    cloud.detach(volume, old)
    assert not ordered(volume)
    cluster.start("compute-2")
    assert cloud.read(volume) == "kept"
    assert cloud.attach(volume, TWO)["target_nqn"] != old["target_nqn"]


def test_without_a_connector_all_hosts_are_fenced_as_by_a_deletion(cloud, driver, ordered, shown):
    volume = cloud.volume()
    cloud.attach(volume, ONE)
    cloud.attach(volume, TWO)
    driver.terminate_connection(volume, None, force=True)
    assert not ordered(volume)
    cloud.attach(volume, ONE)
    driver.delete_volume(volume)
    assert shown(volume) is None


def test_two_hosts_with_one_nqn_are_refused(cloud):
    volume = cloud.volume()
    cloud.attach(volume, ONE)
    with pytest.raises(exception.VolumeBackendAPIException, match="same NQN"):
        cloud.attach(volume, {**TWO, "nqn": ONE["nqn"]})


@pytest.mark.parametrize("wrong", [{"nqn": None}, {"nqn": "nqn.a/../.."}, {"host": 7}, {"host": "small", "ip": None}])
def test_a_wrong_connector_is_refused_and_can_be_ended(cloud, driver, ordered, wrong):
    volume = cloud.volume()
    with pytest.raises(exception.InvalidConnectorException):
        driver.initialize_connection(volume, {**ONE, **wrong})
    assert driver.terminate_connection(volume, {**ONE, **wrong}) is False
    assert not ordered(volume)
