import http.client
import re

import pytest
from cinder import exception

from cloud import TENANT
from cluster import PROJECT
from mirach_cinder.api import MirachError
from nvme import GIB, connector

NO_LIMITS = {"readIops": 0, "writeIops": 0, "readBytesPerSecond": 0, "writeBytesPerSecond": 0, "burstMs": 1000}


def test_tags_name_the_tenant_and_follow_a_transfer(cloud, driver, shown):
    volume = cloud.volume(display_name="a\nb" + "😀" * 200)
    tags = {"cinder/id": volume.id, "cinder/project": TENANT, "cinder/name": "a b" + "😀" * 126, "cinder/source": ""}
    assert shown(volume)["labels"] == {"project": "openstack", "tags": tags}
    driver.accept_transfer(cloud.context, volume, "bob", "other")
    assert shown(volume)["labels"]["tags"] == {**tags, "cinder/project": "other"}


def test_clones_outlive_their_sources_and_may_be_larger(cloud, driver, shown):
    source = cloud.volume("old")
    snapshot = cloud.snapshot(source)
    cloud.write(source, "new")
    of_snapshot, of_volume = cloud.volume_record(size=2), cloud.volume_record()
    driver.create_volume_from_snapshot(of_snapshot, snapshot)
    driver.create_cloned_volume(of_volume, source)
    driver.delete_snapshot(snapshot)
    driver.delete_volume(source)
    assert shown(source) is None
    assert cloud.read(of_volume) == "new"
    with cloud.disk(of_snapshot) as disk:
        assert (disk.read(0), disk.size()) == ("old", 2 * GIB)


def test_a_clone_is_not_taken_for_an_empty_volume_of_its_name(cloud, driver):
    clone = cloud.volume_record()
    driver.create_cloned_volume(clone, cloud.volume())
    with pytest.raises(MirachError, match="another source"):
        driver.create_volume(clone)


def test_a_volume_grows_in_use_and_never_shrinks(cloud, driver):
    volume = cloud.volume()
    with cloud.disk(volume) as disk:
        driver.extend_volume(volume, 3)
        with pytest.raises(MirachError, match="WOULD_SHRINK"):
            driver.extend_volume(volume, 2)
        assert disk.size() == 3 * GIB


def test_a_revert_after_an_extension_keeps_the_size_and_can_be_done_again(cloud, driver):
    volume = cloud.volume("old")
    snapshot = cloud.snapshot(volume)
    driver.extend_volume(volume, 2)
    for _ in range(2):
        with cloud.disk(volume) as disk:
            disk.write(0, "new")
            disk.write(GIB, "beyond")
        driver.revert_to_snapshot(cloud.context, volume, snapshot)
        with cloud.disk(volume) as disk:
            assert (disk.read(0), disk.read(GIB), disk.size()) == ("old", "", 2 * GIB)


def test_a_revert_ends_a_forgotten_order_but_no_attachment(cloud, driver, ordered):
    volume = cloud.volume()
    snapshot = cloud.snapshot(volume)
    driver.initialize_connection(volume, connector("compute-2"))
    with cloud.disk(volume) as disk:
        with pytest.raises(MirachError, match="VOLUME_IN_USE"):
            driver.revert_to_snapshot(cloud.context, volume, snapshot)
        disk.write(0, "still served")
    driver.revert_to_snapshot(cloud.context, volume, snapshot)
    assert not ordered(volume)


def test_after_a_migration_all_calls_reach_the_copy(cloud, driver, shown):
    volume, copy = cloud.volume("source"), cloud.volume("copy")
    old_name = volume.name
    cloud.manager.update_migrated_volume(cloud.context, volume, copy, "available")
    rest = volume.finish_volume_migration(copy)
    assert rest.name == old_name != volume.name
    driver.delete_volume(rest)
    clone = cloud.volume_record()
    driver.create_volume_from_snapshot(clone, cloud.snapshot(volume))
    assert (cloud.read(volume), cloud.read(clone)) == ("copy", "copy")
    assert shown(volume)["labels"]["tags"]["cinder/id"] == volume.id
    assert shown(rest) is None


def test_a_protected_snapshot_is_busy_and_so_is_its_volume(cloud, driver, cluster):
    volume = cloud.volume()
    snapshot = cloud.snapshot(volume)
    cluster.admin("POST", f"/v1/volumes/{volume.name}/snapshots/{snapshot.name}/protection", {"on": True})
    with pytest.raises(exception.SnapshotIsBusy):
        driver.delete_snapshot(snapshot)
    with pytest.raises(exception.VolumeIsBusy):
        driver.delete_volume(volume)


def restorable(cluster, name):
    try:
        return bool(cluster.admin("POST", f"/v1/trash/{name}/restore", {}))
    except http.client.HTTPException as e:
        if not re.search("NO_SUCH_VOLUME|deleted permanently", str(e)):
            raise
        return False


def test_a_deleted_volume_returns_from_the_trash_as_a_new_one(cloud, driver, cluster):
    volume = cloud.volume("kept")
    cloud.snapshot(volume)
    driver.create_cloned_volume(cloud.volume_record(), volume)
    for _ in range(2):
        driver.delete_volume(volume)
    new = cloud.volume()
    cluster.admin("DELETE", f"/v1/volumes/{new.name}?now=true")
    cluster.admin("POST", f"/v1/trash/{volume.name}/restore", {"as": new.name})
    assert cloud.read(new) == "kept"


def test_a_full_trash_keeps_what_it_has_and_takes_no_more(cloud, driver, cluster, shown):
    first, second = cloud.volume(), cloud.volume()
    driver.delete_volume(first)
    cluster.mirach("project", "set", PROJECT, "--max-trash", "1GiB")
    try:
        driver.delete_volume(second)
    finally:
        cluster.mirach("project", "set", PROJECT, "--max-trash", "none")
    assert shown(second) is None
    assert [restorable(cluster, each.name) for each in (first, second)] == [True, False]


@pytest.mark.parametrize(("migration", "kept"), [(None, False), ("deleting", True)])
def test_a_temporary_clone_skips_the_trash_but_not_the_source_of_a_migration(cloud, driver, cluster, migration, kept):
    volume = cloud.volume(use_quota=False, migration_status=migration)
    driver.delete_volume(volume)
    assert restorable(cluster, volume.name) == kept


def test_a_volume_without_its_key_ends_under_a_name_that_says_so(cloud, driver, cluster, shown):
    volume = cloud.volume(encryption_key_id="00000000-0000-0000-0000-000000000001")
    snapshot, last_name = cloud.snapshot(volume), volume.name + ".key-deleted"
    cluster.admin("POST", f"/v1/volumes/{volume.name}/snapshots/{snapshot.name}/protection", {"on": True})
    with pytest.raises(exception.VolumeIsBusy):
        driver.delete_volume(volume)
    cluster.admin("POST", f"/v1/volumes/{last_name}/snapshots/{snapshot.name}/protection", {"on": False})
    driver.delete_volume(volume)
    assert shown(volume) is None
    assert last_name not in [each["name"] for each in cluster.admin("GET", "/v1/volumes")]
    assert not restorable(cluster, volume.name)
    assert not restorable(cluster, last_name)


def test_limits_follow_the_type_and_the_size_but_not_the_parent(cloud, driver, shown):
    specs = {"read_iops_sec": "250", "total_iops_sec_per_gb": "100", "total_iops_sec_per_gb_min": "150"}
    volume = cloud.volume(volume_type_id=cloud.type(**specs).id)
    assert shown(volume)["limits"] == {**NO_LIMITS, "readIops": 150, "writeIops": 150}
    driver.extend_volume(volume, 3)
    assert shown(volume)["limits"] == {**NO_LIMITS, "readIops": 250, "writeIops": 300}
    clone = cloud.volume_record(size=3, volume_type_id=cloud.type("front-end", read_iops_sec="7").id)
    driver.create_cloned_volume(clone, volume)
    assert shown(clone)["limits"] == NO_LIMITS
    driver.retype(cloud.context, volume, cloud.type("both", write_bytes_sec="1048576", size_iops_sec="4096"), {}, {})
    assert shown(volume)["limits"] == {**NO_LIMITS, "writeBytesPerSecond": 1 << 20}


@pytest.mark.parametrize(
    ("specs", "said"),
    [({"read_iops": "1"}, "knows no"), ({"read_iops_sec": "-1"}, "whole number"), ({"read_bytes_sec": "1"}, "64 KiB")],
)
def test_wrong_specs_make_no_volume(cloud, driver, shown, specs, said):
    volume = cloud.volume_record(volume_type_id=cloud.type(**specs).id)
    with pytest.raises(exception.CinderException, match=said):
        driver.create_volume(volume)
    assert shown(volume) is None


def test_statistics_count_a_new_volume(cloud, driver):
    def stats():
        return next(each for each in driver.get_volume_stats(refresh=True)["pools"] if each["pool_name"] == "default")

    before = stats()
    cloud.volume(size=5)
    after = stats()
    assert after["provisioned_capacity_gb"] == before["provisioned_capacity_gb"] + 5
    assert 0 < after["free_capacity_gb"] <= after["total_capacity_gb"]
    assert after["backend_state"] == "up"
