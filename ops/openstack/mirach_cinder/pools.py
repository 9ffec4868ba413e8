"""A volume's type alone chooses its pool and its stripes."""

import re
from typing import Optional

from cinder import exception, objects
from cinder.volume import volume_types, volume_utils

DEFAULT_POOL = "default"
_MAX_STRIPES = 64


def pool_of(volume_type_id: Optional[str]) -> str:
    """Return the pool that the type names, in either spelling of Cinder's CapabilitiesFilter."""
    specs: dict[str, str] = volume_types.get_volume_type_extra_specs(volume_type_id) if volume_type_id else {}
    return specs.get("pool_name", specs.get("capabilities:pool_name", DEFAULT_POOL))


def stripes_of(volume_type_id: Optional[str]) -> dict[str, int]:
    """Return the field by which a request asks for the type's stripes, if it has any."""
    specs: dict[str, str] = volume_types.get_volume_type_extra_specs(volume_type_id) if volume_type_id else {}
    text = specs.get("mirach:stripes", "auto")
    if text == "auto":
        return {}
    if not re.fullmatch(r"[1-9][0-9]?", text) or int(text) > _MAX_STRIPES:
        raise exception.InvalidVolumeType(reason=f"mirach:stripes must be from 1 to 64, or auto, not {text!r}")
    return {"stripes": int(text)}


def host_in(volume: objects.Volume, pool: str) -> str:
    """Return what Cinder records of a volume in that pool."""
    return str(volume_utils.append_host(volume_utils.extract_host(volume.host), pool))


def settle_pool(volume: objects.Volume) -> str:
    """Return the pool of a new volume, and correct Cinder's record of it.

    For a type that names no pool the scheduler takes any. A filter function cannot prevent that: DriverFilter is off
    by default, and it would also refuse snapshots, which come without a type.
    """
    pool = pool_of(volume.volume_type_id)
    if volume_utils.extract_host(volume.host, "pool") != pool:
        volume.host = host_in(volume, pool)
        volume.save()
    return pool
