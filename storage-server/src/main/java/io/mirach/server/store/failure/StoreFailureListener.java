package io.mirach.server.store.failure;

/**
 * Told when the disk fails the store: its data dir must end. May be called more than once, by any
 * thread; must not block.
 */
public interface StoreFailureListener {
    StoreFailureListener NONE = (what, cause) -> {};

    void failed(String what, Throwable cause);
}
