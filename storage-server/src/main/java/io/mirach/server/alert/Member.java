package io.mirach.server.alert;

import io.mirach.admin.OutageView;
import io.mirach.admin.StatusView.Reason;
import io.mirach.server.metadata.AlertCommand;
import io.mirach.server.metadata.MetaState;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** The node that sends alerts, and what it knows of its cluster. Thread-safe. */
public interface Member {
    String name();

    UUID clusterId();

    /** As this node's replica has it. */
    MetaState state();

    boolean isInMetaGroup();

    boolean leads();

    /** Whether no meta leader answers this node's heartbeats. */
    boolean isUnanswered();

    /** Empty unless this node leads, and has heard the others. Blocks. */
    Optional<List<Reason>> problems();

    /** Who still answers; empty if a leader does. Blocks. */
    Optional<OutageView> outage();

    /** Blocks. Fails with MirachException if the outcome is unknown; a refusal is no failure. */
    void log(AlertCommand command);

    /** The cluster's time. */
    long nowMs();

    /** A monotonic clock. */
    long uptimeMs();
}
