package io.mirach.server.simulation;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import io.mirach.server.chunk.SimulatedChunks;
import io.mirach.server.metadata.MetaCommand;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Which replicated commands the simulation gives. A new command joins it, and {@link #SIMULATED}.
 */
final class Commands {
    /**
     * Those of placement groups by their classes, and those of the meta group by their names in the
     * log.
     */
    static final Set<String> SIMULATED =
            words(
                    """
                    Write Zero OpenVolume DropVolume Admit SealLayer ResizeVolume KeepSnapshots
                    TakeDigest DeleteLayer DropCovered MergeLayers Flatten CopyParents
                    form-cluster add-node node-joined set-duty drain-disk remove-disk set-pool
                    set-levelling add-groups resize-meta-group move-replica end-move prefer-leader
                    activate-group recover-group group-recovered discard-replaced order-scrub
                    scrubbed replica-rebuilt note-proof create-volume set-volume-options
                    set-io-limits set-labels set-schedule resize-volume volume-resized
                    volume-opened trash-volume trash-volume-keeping-snapshots about-volume
                    restore-volume purge-volume delete-volume delete-volume-and-snapshots
                    create-snapshot create-snapshot-set snapshot-set-sealed layer-sealed
                    abort-snapshot volume-dropped roll-back delete-snapshot snapshots-forgotten
                    protect-snapshot clone-volume clone-head flatten-volume volume-flattened
                    attach admission-installed release revoke raising raised rename-volume clone-on-twin
                    trash-volume-deferred delete-snapshot-deferred create-once all-of adopt-volume
                    recovery-checked secure checked-order refused add-token renew-token
                    revoke-access confirm-access set-sso remove-sso sso-login set-recovery-key
                    set-project-limits enrol-gateway add-gateway remove-gateway
                    evict-gateway order-host withdraw-host record-events unless-recovered
                    order-host-with-secrets take-over reserve migrate-host arrive
                    add-alert remove-alert test-alert alert-tested alert-begun alert-attempted
                    OpenWhole BeginMove Freeze Place StopMoves PutPage PutWindows Open Purge
                    begin-move advance-move change-pool retire-groups remove-pool remove-group
                    add-master-key add-master-key-version check-master-key encrypt-project
                    disable-master-key enable-master-key shred-project release-data-key
                    recover-and-mark take-stock-and-mark mark-volumes accept-volume
                    """);

    /** They need HTTP, keys, a gateway process, or a backup store, or are only replayed. */
    static final Set<String> NOT_SIMULATED =
            words(
                    """
                    update-node relocate-node remove-node add-disk set-project remove-project
                    record-digest confirm-digest end-migration set-export set-export-keeping-mode
                    remove-export backups guarded set-closed invite redeem add-client rotate-ca
                    share-sealing-key seal-secrets add-sealed-alert
                    certified ordered noted audit-delivered set-strict-reads repair-volume stock-taken
                    accept-lost-writes
                    """);

    private static final Pattern NAME = Pattern.compile("\"command\":\"([^\"]+)\"");

    private Commands() {}

    private static Set<String> words(String text) {
        return Set.of(text.strip().split("\\s+", -1));
    }

    static List<String> all() {
        return Stream.concat(
                        SimulatedChunks.commandNames(),
                        Stream.of(MetaCommand.class.getAnnotation(JsonSubTypes.class).value())
                                .map(JsonSubTypes.Type::name))
                .toList();
    }

    /** The names of a command and of those that it wraps. */
    static Stream<String> namesIn(String json) {
        return NAME.matcher(json).results().map(found -> found.group(1));
    }
}
