package io.mirach.admin.backup;

import io.mirach.model.Printable;
import io.mirach.model.VolumeName;

/**
 * Has a worker try a backup store, and prepare it if it is new. Repeating it tries the store again.
 *
 * @param address {@code s3://HOST[:PORT]/BUCKET[/PREFIX]}, the same with {@code s3+http://}, or an
 *     absolute path on the workers
 */
public record AddStoreRequest(String name, String address) {
    public AddStoreRequest {
        VolumeName.check(name);
        Printable.check("a store's address", address, 1024);
    }
}
