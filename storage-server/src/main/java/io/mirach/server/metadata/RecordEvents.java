package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.server.metadata.event.EventLog;
import java.util.List;

/** Adds to the event history. It leaves the cluster map and its version unchanged. */
public record RecordEvents(List<EventLog.Change> changes, long nowMs) implements MetaCommand {
    @Override
    public MetaTransition apply(MetaState state, ClusterImage image) {
        EventLog log = state.events();
        for (EventLog.Change change : changes) {
            log = log.with(change, nowMs);
        }
        return MetaTransition.unchanged(state.with(log));
    }
}
