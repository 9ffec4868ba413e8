package io.mirach.key;

/**
 * A place of wrapping keys, as the key officer sees it. Workers get only the {@link KeyWrapper}.
 */
public interface KeyHolder extends KeyWrapper {
    /** Makes a key, and gives its random name. */
    String create();

    /** Adds a version. The older ones still unwrap. */
    void rotate(String key);

    /** Destroys all versions, and gives the {@link #absence} after that. May be repeated. */
    String destroy(String key);

    /** For people. */
    String placeOf(String key);
}
