"""A volume type's QoS specs as Mirach's I/O limits."""

import re
from typing import Optional

from cinder import exception
from cinder.volume import volume_types

# Nova's names, so that specs can move between the front end and the back end.
_KEY = re.compile(r"(read|write|total)_(iops|bytes)_sec(_per_gb(_min)?)?")


def limits_of(volume_type_id: Optional[str], size_gib: int) -> dict[str, int]:
    """Return all four limits, with 0 for none: a clone would keep its parent's where one is left out."""
    specs = _back_end_specs(volume_type_id)

    def stated(key: str) -> list[int]:
        scaled = max(specs.get(f"{key}_per_gb", 0) * size_gib, specs.get(f"{key}_per_gb_min", 0))
        return [value for value in (specs.get(key, 0), scaled) if value]

    return {
        direction + field: min(stated(f"{direction}_{unit}_sec") + stated(f"total_{unit}_sec"), default=0)
        for direction in ("read", "write")
        for unit, field in (("iops", "Iops"), ("bytes", "BytesPerSecond"))
    }


def _back_end_specs(volume_type_id: Optional[str]) -> dict[str, int]:
    qos = volume_types.get_volume_type_qos_specs(volume_type_id)["qos_specs"] if volume_type_id else None
    if not qos or qos["consumer"] == "front-end":
        return {}
    specs = {}
    for key, value in qos["specs"].items():
        if _KEY.fullmatch(key):
            if not re.fullmatch(r"[0-9]{1,15}", value):
                raise exception.InvalidQoSSpecs(reason=f"{key} must be a whole number, not {value!r}")
            specs[key] = int(value)
        elif qos["consumer"] == "back-end":
            # With "both" it may be Nova's.
            raise exception.InvalidQoSSpecs(reason=f"Mirach knows no {key!r}; its keys match {_KEY.pattern}")
    return specs
