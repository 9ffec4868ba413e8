package io.mirach.ops.csi.rpc;

import io.grpc.Status;
import io.mirach.model.VolumeName;

/** Checks of fields that many requests have. */
public final class Fields {
    private Fields() {}

    /** Returns the value; fails with an IllegalArgumentException if it is empty. */
    public static String required(String field, String value) {
        if (value.isEmpty()) {
            throw new IllegalArgumentException(field + " is missing");
        }
        return value;
    }

    /** A volume's id is its name. Fails with NOT_FOUND if no volume can have it. */
    public static String volume(String id) {
        if (!VolumeName.isValid(required("the volume's id", id))) {
            throw Rpc.failure(Status.NOT_FOUND, "there is no volume '" + id + "'");
        }
        return id;
    }
}
