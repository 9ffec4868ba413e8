package io.mirach.server.node;

import io.mirach.admin.OutageView;
import io.mirach.admin.StatusView;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.admin.ClusterAdmin;
import io.mirach.server.admin.health.RollCall;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.alert.Member;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.metadata.AlertCommand;
import io.mirach.server.metadata.MetaState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** A cluster member as its alerts see it. Wiring only. */
@NullMarked
record AlertingMember(
        String name,
        ClusterLinks links,
        MetaGroup meta,
        Heartbeats heartbeats,
        ClusterAdmin admin,
        RollCall rollCall)
        implements Member {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    @Override
    public UUID clusterId() {
        return links.clusterId();
    }

    @Override
    public MetaState state() {
        return meta.secrets().withOpenAlerts();
    }

    @Override
    public boolean isInMetaGroup() {
        return links.map().topology().metaReplicas().replicas().stream()
                .anyMatch(replica -> replica.node().equals(name));
    }

    @Override
    public boolean leads() {
        return meta.leads();
    }

    @Override
    public boolean isUnanswered() {
        return heartbeats.isUnanswered();
    }

    @Override
    public Optional<List<StatusView.Reason>> problems() {
        return admin.health().map(StatusView::reasons);
    }

    @Override
    public Optional<OutageView> outage() {
        return rollCall.correct(admin.cluster(), Caller.local("alerts", name)).outage();
    }

    @Override
    public void log(AlertCommand command) {
        MetaLeader.join(meta.change(command, TIMEOUT), TIMEOUT.toMillis());
    }

    @Override
    public long nowMs() {
        return links.security().clock().millis();
    }

    @Override
    public long uptimeMs() {
        return TimeUnit.NANOSECONDS.toMillis(Scheduler.nanoTime());
    }
}
