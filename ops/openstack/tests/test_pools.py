import contextlib
import itertools

import pytest
from cinder import db, exception, objects
from cinder.scheduler.filters.capabilities_filter import CapabilitiesFilter
from cinder.scheduler.filters.capacity_filter import CapacityFilter
from cinder.scheduler.host_manager import BackendState

from cloud import HOST
from cluster import await_true
from mirach_cinder import moves
from mirach_cinder.api import MirachError
from nvme import Disk, connector


@pytest.fixture(scope="module", autouse=True)
def _second_pool(cluster):
    cluster.admin("POST", "/v1/pools", {"name": "fast", "settings": {"placementGroups": 1}})
    await_true(lambda: cluster.admin("GET", "/v1/pools/fast")["ready"])


def type_with(cloud, **specs):
    made = cloud.type()
    db.volume_type_extra_specs_update_or_create(cloud.context, made.id, specs)
    return made


def scheduled(driver, **specs):
    """Return the pools that the scheduler's filters leave."""
    backend = BackendState(HOST, None)
    backend.update_from_volume_capability({**driver.get_volume_stats(refresh=True), "timestamp": None})
    request = {"size": 1, "resource_type": {"extra_specs": specs}, "request_spec": {}}
    filters = (CapabilitiesFilter(), CapacityFilter())
    return {name for name, pool in backend.pools.items() if all(f.backend_passes(pool, request) for f in filters)}


@pytest.mark.parametrize("key", ["pool_name", "capabilities:pool_name"])
def test_scheduler_and_driver_agree_on_the_pool_of_a_type(cloud, driver, shown, key):
    specs = {key: "fast", "volume_backend_name": "mirach", "multiattach": "<is> True"}
    assert scheduled(driver, **specs) == {"fast"}
    assert not scheduled(driver, **{key: "none"})
    assert shown(cloud.volume(volume_type_id=type_with(cloud, **specs).id))["pool"] == "fast"


def test_a_type_without_a_pool_gets_the_default_wherever_it_was_scheduled(cloud, driver, shown):
    assert scheduled(driver) == {"default", "fast"}
    empty, of_image = (cloud.volume_record(host=HOST + "#fast", status="creating") for _ in range(2))
    cloud.manager.create_volume(cloud.context, empty)
    assert shown(empty)["pool"] == "default"
    assert driver.clone_image(cloud.context, of_image, None, {}, None) == (None, False)
    assert {db.volume_get(cloud.context, each.id).host for each in (empty, of_image)} == {HOST + "#default"}


def test_a_type_sets_the_stripes(cloud, driver, shown):
    striped, wrong = (type_with(cloud, **{"mirach:stripes": text}) for text in ("1", "65"))
    assert shown(cloud.volume(volume_type_id=striped.id))["stripes"] == 1
    with pytest.raises(exception.InvalidVolumeType, match="from 1 to 64"):
        driver.create_volume(cloud.volume_record(volume_type_id=wrong.id))


def test_no_clone_crosses_pools(cloud, driver, shown):
    fast = type_with(cloud, pool_name="fast")
    source, stray = cloud.volume(volume_type_id=fast.id), cloud.volume_record()
    with pytest.raises(MirachError, match="pool fast"):
        driver.create_cloned_volume(stray, source)
    with pytest.raises(MirachError, match="pool fast"):
        driver.create_volume_from_snapshot(stray, cloud.snapshot(source))
    assert shown(stray) is None
    clone = cloud.volume_record(volume_type_id=fast.id)
    driver.create_cloned_volume(clone, source)
    assert shown(clone)["pool"] == "fast"
    assert driver.retype(cloud.context, source, fast, {}, {}) == (True, {"host": HOST + "#fast"})


def retype(cloud, volume, new_type, scheduled_to):
    """Do what Cinder's API and scheduler do, and return the record afterwards."""
    record = objects.Volume.get_by_id(cloud.context, volume.id)
    record.update({"status": "retyping", "previous_status": record.status})
    record.save()
    cloud.manager.retype(cloud.context, record, new_type.id, {"host": f"{HOST}#{scheduled_to}"}, "on-demand")
    return objects.Volume.get_by_id(cloud.context, volume.id)


@contextlib.contextmanager
def paused(cluster):
    cluster.admin("POST", "/v1/levelling", {"state": "PAUSED"})
    try:
        yield
    finally:
        cluster.admin("POST", "/v1/levelling", {"state": "ON"})


@pytest.fixture
def meanwhile(monkeypatch):
    """Return what has the driver's next looks at a move each run a step first."""
    look = moves._progress

    def plan(*steps):
        # Its first look comes before its order.
        left = itertools.chain([None], steps)

        def progress(*arguments):
            if step := next(left, None):
                step()
            return look(*arguments)

        monkeypatch.setattr(moves, "_progress", progress)

    return plan


def provisioned(driver):
    return [pool["provisioned_capacity_gb"] for pool in driver.get_volume_stats(refresh=True)["pools"]]


def test_a_retype_moves_an_attached_clone_with_its_snapshot(cloud, driver, shown, meanwhile):
    volume, host = cloud.volume_record(), connector("compute-1")
    driver.create_cloned_volume(volume, cloud.volume("inherited"))
    snapshot = cloud.snapshot(volume)
    fast = cloud.type(read_iops_sec="7000")
    db.volume_type_extra_specs_update_or_create(cloud.context, fast.id, {"pool_name": "fast"})
    in_default, in_fast = provisioned(driver)
    data = cloud.attach(volume, host)
    db.volume_update(cloud.context, volume.id, {"status": "in-use"})

    def outage():
        raise MirachError("no node answered in time", "UNKNOWN_OUTCOME")

    with Disk(data, host["nqn"]) as disk:
        meanwhile(lambda: disk.write(4096, "during"), outage)
        record = retype(cloud, volume, fast, "fast")
        assert (disk.read(0), disk.read(4096)) == ("inherited", "during")
    assert (record.host, record.status, record.volume_type_id) == (HOST + "#fast", "in-use", fast.id)
    now = shown(record)
    assert (now["pool"], now.get("parent"), now["limits"]["readIops"]) == ("fast", None, 7000)
    assert provisioned(driver) == [in_default - 1, in_fast + 1]
    snapshot.refresh()
    restored = cloud.volume_record(volume_type_id=snapshot.volume_type_id)
    driver.create_volume_from_snapshot(restored, snapshot)
    assert (cloud.read(restored), cloud.read(restored, 4096)) == ("inherited", "")


def test_a_volume_that_is_detached_during_its_move_ends_available(cloud, shown, meanwhile):
    volume = cloud.volume(volume_type_id=type_with(cloud, pool_name="fast").id)
    data = cloud.attach(volume, connector("compute-1"))
    db.volume_update(cloud.context, volume.id, {"status": "in-use"})
    meanwhile(lambda: cloud.detach(objects.Volume.get_by_id(cloud.context, volume.id), data))
    # The scheduler keeps the pool for a type that names none.
    record = retype(cloud, volume, cloud.type(), "fast")
    assert (record.host, record.status, shown(record)["pool"]) == (HOST + "#default", "available", "default")


def test_a_retype_that_was_cut_off_is_continued_or_taken_back(cloud, driver, cluster, shown, meanwhile):
    fast, volume, stray = type_with(cloud, pool_name="fast"), cloud.volume("kept"), cloud.volume_record()
    snapshot = cloud.snapshot(volume)

    def kill():
        raise SystemExit

    def cut_off():
        meanwhile(kill)
        with pytest.raises(SystemExit):
            driver.retype(cloud.context, volume, fast, {}, {})

    with paused(cluster):
        cut_off()
        with pytest.raises(MirachError, match="is moving to pool fast"):
            driver.create_volume_from_snapshot(stray, snapshot)
        assert driver.retype(cloud.context, volume, cloud.type(), {}, {}) == (True, {"host": HOST + "#default"})
        assert not cluster.admin("GET", "/v1/moves")
        meanwhile(lambda: cluster.admin("DELETE", f"/v1/volumes/{volume.name}/move"))
        assert driver.retype(cloud.context, volume, fast, {}, {}) == (False, None)
        cut_off()
    for _ in range(2):
        assert driver.retype(cloud.context, volume, fast, {}, {}) == (True, {"host": HOST + "#fast"})
    assert (shown(volume)["pool"], cloud.read(volume), shown(stray)) == ("fast", "kept", None)


def test_what_mirach_does_not_move_is_left_to_cinder(cloud, driver, cluster, monkeypatch, caplog):
    fast, parent, large = type_with(cloud, pool_name="fast"), cloud.volume(), cloud.volume(size=1024)
    driver.create_cloned_volume(cloud.volume_record(), parent)
    copied = []
    monkeypatch.setattr(cloud.manager, "migrate_volume", lambda _, volume, *__, **___: copied.append(volume.id))
    retype(cloud, parent, fast, "fast")
    assert copied == [parent.id]
    assert "HAS_CLONES" in caplog.text

    cluster.admin("POST", "/v1/pools/fast", {"maxBytes": 1000 << 30})
    cloud.snapshot(large)
    with pytest.raises(exception.InvalidVolume, match="snapshots"):
        retype(cloud, large, fast, "fast")
    assert "OVER_QUOTA" in caplog.text
    large.refresh()
    assert (large.host, large.status) == (HOST + "#default", "available")
    driver.delete_volume(large)


def test_the_backup_tag_follows_the_type(cloud, driver, shown):
    gold = type_with(cloud, **{"mirach:backup": "gold"})
    source, clone = cloud.volume(volume_type_id=gold.id), cloud.volume_record()
    driver.create_cloned_volume(clone, source)
    assert [shown(each)["labels"]["tags"].get("backup") for each in (source, clone)] == ["gold", None]
    driver.retype(cloud.context, source, cloud.type(), {}, {})
    driver.retype(cloud.context, clone, gold, {}, {})
    assert [shown(each)["labels"]["tags"].get("backup") for each in (source, clone)] == [None, "gold"]


def test_backups_that_would_lose_their_key_are_refused(cloud, driver, shown):
    gold = type_with(cloud, **{"mirach:backup": "gold"})
    key = "00000000-0000-0000-0000-000000000001"
    new, old = cloud.volume_record(volume_type_id=gold.id, encryption_key_id=key), cloud.volume(encryption_key_id=key)
    with pytest.raises(exception.InvalidVolumeType, match="mirach:backup"):
        driver.create_volume(new)
    with pytest.raises(exception.InvalidVolumeType, match="mirach:backup"):
        driver.retype(cloud.context, old, gold, {}, {})
    assert shown(new) is None
    assert "backup" not in shown(old)["labels"]["tags"]


@pytest.mark.parametrize(
    ("fields", "tag"),
    [
        ({"project_id": "internal"}, None),
        ({"use_quota": False}, None),
        ({"use_quota": False, "migration_status": "target:1"}, "gold"),
        ({"use_quota": False, "migration_status": "target:1", "project_id": "internal"}, None),
    ],
)
def test_cached_images_and_temporary_clones_are_not_backed_up(cloud, driver, shown, fields, tag):
    gold = type_with(cloud, **{"mirach:backup": "gold"})
    clone = cloud.volume_record(volume_type_id=gold.id, **fields)
    driver.create_cloned_volume(clone, cloud.volume(volume_type_id=gold.id))
    assert shown(clone)["labels"]["tags"].get("backup") == tag
    driver.retype(cloud.context, clone, gold, {}, {})
    assert shown(clone)["labels"]["tags"].get("backup") == tag
