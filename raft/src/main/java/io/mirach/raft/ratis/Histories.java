package io.mirach.raft.ratis;

import io.mirach.raft.ratis.peer.TermHistory;
import java.io.IOException;
import java.util.UUID;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The histories of one host's replicas; finds those that were outvoted. Thread-safe. */
final class Histories implements TermHistory.Source {
    private static final Logger LOG = LoggerFactory.getLogger(Histories.class);
    private static final long TEND_SECONDS = 1;

    private final RatisGroups groups;
    private final LongSupplier nanoTime;
    private final Consumer<RatisGroup<?>> outvoted;

    /**
     * @param outvoted told, maybe more than once, of a replica that has to give way
     */
    Histories(RatisGroups groups, LongSupplier nanoTime, Consumer<RatisGroup<?>> outvoted) {
        this.groups = groups;
        this.nanoTime = nanoTime;
        this.outvoted = outvoted;
    }

    void start(ScheduledExecutorService thread) {
        thread.scheduleWithFixedDelay(this::tend, TEND_SECONDS, TEND_SECONDS, TimeUnit.SECONDS);
    }

    private void tend() {
        for (RatisGroup<?> group : groups.all()) {
            try {
                if (group.alive()) {
                    group.history().tend();
                }
            } catch (RuntimeException e) {
                if (group.alive()) {
                    LOG.warn("The history of {} was not noted: {}", group.groupId(), e.toString());
                }
            }
        }
    }

    @Override
    public TermHistory of(UUID id) throws IOException {
        RatisGroup<?> group =
                groups.find(id).orElseThrow(() -> new IOException("no replica of " + id + " here"));
        try {
            return group.history().read();
        } catch (RuntimeException e) {
            throw new IOException("the log of " + id + " is not open", e);
        }
    }

    @Override
    public void compared(UUID id, UUID voter, TermHistory voters, boolean contradicts) {
        groups.find(id)
                .ifPresent(
                        group -> {
                            if (!contradicts) {
                                group.dissent().agrees(voter);
                            } else if (group.dissent()
                                    .contradicts(
                                            voter,
                                            voters,
                                            group.status().members().voters().size(),
                                            nanoTime.getAsLong())) {
                                outvoted.accept(group);
                            }
                        });
    }
}
