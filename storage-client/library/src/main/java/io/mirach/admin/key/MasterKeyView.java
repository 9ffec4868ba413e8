package io.mirach.admin.key;

import io.mirach.model.backup.WrappedKey;
import java.util.Optional;

/**
 * A project's master key. The cluster knows only its name.
 *
 * @param encrypts whether the project is encrypted with it
 * @param sample what a check must unwrap
 * @param volumes how many it protects, the trash included
 * @param version that wraps the data keys of new volumes
 * @param uncheckedVersion that does so once it is checked
 * @param oldestVersion that a volume needs. Retiring it loses that volume
 * @param problem why the metadata leader cannot use it
 */
public record MasterKeyView(
        String name,
        String project,
        State state,
        boolean encrypts,
        WrappedKey sample,
        long volumes,
        Optional<String> version,
        Optional<String> uncheckedVersion,
        Optional<String> oldestVersion,
        Optional<Long> disabledAtMs,
        Optional<String> problem) {
    public enum State {
        UNCHECKED,
        ENABLED,
        DISABLED,
        SHREDDING,
        SHREDDED
    }
}
