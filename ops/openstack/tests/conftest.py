import contextlib
import shutil

import pytest

from cloud import Cloud
from cluster import Cluster


@pytest.fixture(scope="session")
def cluster(tmp_path_factory):
    folder = tmp_path_factory.mktemp("cluster")
    with contextlib.closing(Cluster(folder)) as started:
        started.found()
        yield started
    # The logs stay.
    for disk in folder.glob("*-disk"):
        shutil.rmtree(disk)


@pytest.fixture(scope="session")
def cloud(tmp_path_factory, cluster):
    return Cloud(tmp_path_factory.mktemp("cinder"), cluster.backend())


@pytest.fixture
def driver(cloud):
    return cloud.driver


@pytest.fixture
def shown(cluster):
    """Return what Mirach says of a volume of Cinder's, or None."""
    return lambda volume: next((v for v in cluster.admin("GET", "/v1/volumes") if v["name"] == volume.name), None)


@pytest.fixture
def ordered(cluster):
    """Return the NQNs of the hosts that may use a volume."""
    return lambda volume: {order["host"] for order in cluster.admin("GET", f"/v1/volumes/{volume.name}")["hosts"]}
