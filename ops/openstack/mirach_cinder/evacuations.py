"""Attachments that Nova forgets when it evacuates an instance whose live migration was cut off."""

from cinder import context, objects


def abandoned(volume: objects.Volume) -> list[objects.VolumeAttachment]:
    """Return those of the instances that are now attaching anew, after Nova has ended their use elsewhere.

    Nova knows one attachment of an instance, and during a live migration that is the destination's. An evacuation
    reserves a new one, deletes the one it knows, and then connects the new one. A live migration deletes nothing
    between the reservation and the connection, so its source is never returned.
    """
    attachments = objects.VolumeAttachmentList
    present = attachments.get_all_by_volume_id(context.get_admin_context(), volume.id)
    reserved = [each for each in present if not each.connector]
    found = [
        each
        for each in present
        if each.instance_uuid
        and (each.connector or {}).get("nqn")
        and any(new.instance_uuid == each.instance_uuid and each.created_at <= new.created_at for new in reserved)
    ]
    if not found:
        return []
    deleted = attachments.get_all(context.get_admin_context(read_deleted="only"), {"volume_id": volume.id})

    def replaces(new: objects.VolumeAttachment) -> bool:
        return any(
            old.instance_uuid == new.instance_uuid
            and old.connector
            and old.created_at <= new.created_at < old.deleted_at
            for old in deleted
        )

    # The driver is not told which reservation is being connected. Any other may be left from a failed request.
    return found if all(map(replaces, reserved)) else []
