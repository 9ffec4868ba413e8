import pytest
from cinder import db
from cinder.scheduler.filters.capabilities_filter import CapabilitiesFilter
from cinder.scheduler.filters.capacity_filter import CapacityFilter
from cinder.scheduler.host_manager import BackendState

from cloud import HOST
from cluster import await_true
from mirach_cinder.api import MirachError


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


def test_no_clone_and_no_retype_crosses_pools(cloud, driver, shown):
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
    assert driver.retype(cloud.context, source, cloud.type(read_iops_sec="7"), {}, {}) == (False, None)
    assert shown(source)["limits"]["readIops"] == 0
    assert driver.retype(cloud.context, source, fast, {}, {}) == (True, {"host": HOST + "#fast"})


def test_the_backup_tag_follows_the_type(cloud, driver, shown):
    gold = type_with(cloud, **{"mirach:backup": "gold"})
    source, clone = cloud.volume(volume_type_id=gold.id), cloud.volume_record()
    driver.create_cloned_volume(clone, source)
    assert [shown(each)["labels"]["tags"].get("backup") for each in (source, clone)] == ["gold", None]
    driver.retype(cloud.context, source, cloud.type(), {}, {})
    driver.retype(cloud.context, clone, gold, {}, {})
    assert [shown(each)["labels"]["tags"].get("backup") for each in (source, clone)] == [None, "gold"]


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
