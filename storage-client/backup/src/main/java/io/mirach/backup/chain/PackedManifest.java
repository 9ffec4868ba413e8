package io.mirach.backup.chain;

import io.mirach.backup.format.Sealed;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.Manifest;

/** A manifest, compressed as in a store: a job on a set keeps one for each volume. Immutable. */
public final class PackedManifest {
    private final StoredChain chain;
    private final Backup backup;
    private final String name;
    private final byte[] sealed;

    public PackedManifest(StoredChain chain, Manifest manifest) {
        this.chain = chain;
        this.backup = manifest.backup();
        this.name = chain.names.manifest(backup.id().number());
        this.sealed = Sealed.ofJson(chain.key, name, manifest);
    }

    public StoredChain chain() {
        return chain;
    }

    public Backup backup() {
        return backup;
    }

    public Manifest unpack() {
        // Opening may change the array.
        return Sealed.open(chain.key, name, sealed.clone()).json(Manifest.class);
    }
}
