package io.mirach.server.alert;

import io.mirach.model.alert.AlertTarget;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.alert.AlertState;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Keeps this node's copy of the targets current, and runs an {@link AlertFeed} for each. A node
 * without targets has no thread for alerts. Thread-safe.
 */
public final class AlertFeeds implements AutoCloseable {
    private final Member member;
    private final Courier courier;
    private final Executor files;
    private final KeptTargets kept;
    private final AtomicBoolean copying = new AtomicBoolean();
    // Guarded by this.
    private final Map<String, ScheduledExecutorService> threads = new TreeMap<>();
    private boolean closed;

    /**
     * Blocks.
     *
     * @param files where the copy is written
     */
    public AlertFeeds(Member member, Courier courier, Optional<Path> stateDir, Executor files) {
        this.member = member;
        this.courier = courier;
        this.files = files;
        this.kept = new KeptTargets(stateDir, replicated().orElse(List.of()));
    }

    /** Empty if this member has no replica that could tell. */
    private Optional<List<AlertTarget>> replicated() {
        if (!member.isInMetaGroup()) {
            return Optional.of(List.of());
        }
        MetaState state = member.state();
        return state.image()
                .map(any -> state.alerts().values().stream().map(AlertState::target).toList());
    }

    /** Call it for each answer of a meta leader: only then is the replica current. Never blocks. */
    public void leaderAnswered() {
        if (replicated().filter(targets -> !targets.equals(kept.targets())).isPresent()
                && copying.compareAndSet(false, true)) {
            Scheduler.executeUnlessStopped(
                    files,
                    () -> {
                        copying.set(false);
                        replicated().ifPresent(kept::keep);
                        start();
                    });
        }
    }

    /** Starts and stops feeds until they match the copy. */
    public synchronized void start() {
        List<String> names =
                closed ? List.of() : kept.targets().stream().map(AlertTarget::name).toList();
        threads.forEach(
                (name, thread) -> {
                    if (!names.contains(name)) {
                        thread.shutdownNow();
                    }
                });
        threads.keySet().retainAll(names);
        names.forEach(name -> threads.computeIfAbsent(name, this::startFeed));
    }

    private ScheduledExecutorService startFeed(String name) {
        ScheduledExecutorService thread = Scheduler.timer("mirach-alert-" + name);
        AlertFeed feed = new AlertFeed(name, member, kept, courier);
        thread.scheduleWithFixedDelay(feed::tick, 0, 1, TimeUnit.SECONDS);
        return thread;
    }

    @Override
    public synchronized void close() {
        closed = true;
        start();
    }
}
