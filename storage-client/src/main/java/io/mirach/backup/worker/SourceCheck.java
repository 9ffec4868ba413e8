package io.mirach.backup.worker;

import io.mirach.admin.backup.work.Problems;
import io.mirach.admin.backup.work.SourceState;
import io.mirach.backup.chain.Marks;
import io.mirach.backup.chain.StoredChain;
import io.mirach.backup.store.ObjectStore;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.Successor;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** Looks in the store for data of a standby's source that the standby lacks. For one job. */
final class SourceCheck {
    private final ObjectStore store;
    private final Map<UUID, List<Long>> listed = new HashMap<>();
    private final List<String> doubts = new ArrayList<>();

    SourceCheck(ObjectStore store) {
        this.store = store;
    }

    /**
     * Each chain is listed once, so a backup that arrives later is not taken for an incomplete one.
     */
    List<Long> numbers(UUID chain) {
        return listed.computeIfAbsent(chain, same -> StoredChain.numbers(store, chain));
    }

    /** Fails if the volumes' newest data is where the standby cannot follow. */
    SourceState check(List<BackupId> held) {
        held.forEach(this::checkMarks);
        boolean incomplete =
                held.stream()
                        .anyMatch(
                                id ->
                                        numbers(id.chain()).stream()
                                                .anyMatch(number -> number > id.number()));
        if (incomplete) {
            doubts.add("the store has a newer backup of only some of the volumes");
        }
        return new SourceState(held, incomplete, doubts.stream().distinct().toList());
    }

    private void checkMarks(BackupId held) {
        Marks marks = new Marks(store, held.chain());
        if (marks.reopenedAfter(held.number())) {
            doubts.add("the source's demotion was undone after this backup");
        }
        Optional<Successor> successor = marks.successor(List.of());
        if (successor.isPresent()) {
            String promoted =
                    "another standby was promoted, and writes chain " + successor.get().chain();
            if (successor.get().ofNumber() >= held.number()) {
                throw Problems.thrown(Problems.stalled(promoted));
            }
            doubts.add(promoted);
        }
    }
}
