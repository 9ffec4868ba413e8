package io.mirach.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * What a volume's snapshots and its head rest on. Each rests on the snapshot before it, unless
 * there was a rollback in between; the oldest carries all others.
 *
 * @param snapshots the oldest first
 * @param headBase of the head, as {@link Snapshot#base} is of a snapshot
 */
public record SnapshotTree(List<Snapshot> snapshots, Optional<Base> headBase) {
    public SnapshotTree {
        snapshots = List.copyOf(snapshots);
    }

    /** What the oldest rests on, which is of use to who missed the rollback before it. */
    public Optional<Base> lowestBase() {
        return base(0);
    }

    /** The snapshot that one rests on; empty for the oldest. */
    public Optional<Long> under(long snapshot) {
        return under(indexOf(snapshot));
    }

    /** The snapshot that the head rests on; empty if there is none. */
    public Optional<Long> underHead() {
        return under(snapshots.size());
    }

    /** How many snapshots rest on that one, the head counted as one. */
    public int restingOn(long snapshot) {
        int count = 0;
        for (int i = 0; i <= snapshots.size(); i++) {
            if (under(i).filter(base -> base == snapshot).isPresent()) {
                count++;
            }
        }
        return count;
    }

    /**
     * Without those of which it holds, but for those on which several rest: there the layers part,
     * and a placement group that had to be told of all anew could not be told where.
     */
    public SnapshotTree without(Predicate<Snapshot> which) {
        SnapshotTree tree = this;
        boolean again = true;
        while (again) {
            again = false;
            for (Snapshot snapshot : tree.snapshots) {
                if (which.test(snapshot) && tree.restingOn(snapshot.id()) <= 1) {
                    tree = tree.without(tree.indexOf(snapshot.id()));
                    // One that carried it may carry one less now.
                    again = true;
                }
            }
        }
        return tree;
    }

    /** What rested on it rests on its base. */
    private SnapshotTree without(int index) {
        long snapshot = snapshots.get(index).id();
        List<Snapshot> left = new ArrayList<>();
        for (int i = 0; i < snapshots.size(); i++) {
            if (i != index) {
                left.add(snapshots.get(i).on(baseWithout(i, snapshot, index)));
            }
        }
        return new SnapshotTree(left, baseWithout(snapshots.size(), snapshot, index));
    }

    private Optional<Base> baseWithout(int i, long snapshot, int index) {
        Optional<Base> base = base(i);
        if (under(i).filter(id -> id == snapshot).isEmpty()) {
            return base;
        }
        if (base.isEmpty()) {
            return base(index);
        }
        // Under the oldest there is nothing: then the one that leaves goes on being named.
        return base(index)
                .map(Base::snapshot)
                .or(() -> under(index))
                .map(lower -> new Base(lower, base.get().since()))
                .or(() -> base);
    }

    private int indexOf(long snapshot) {
        for (int i = 0; i < snapshots.size(); i++) {
            if (snapshots.get(i).id() == snapshot) {
                return i;
            }
        }
        throw new IllegalArgumentException("no snapshot " + snapshot);
    }

    /** Behind the last snapshot comes the head. */
    private Optional<Base> base(int index) {
        return index < snapshots.size() ? snapshots.get(index).base() : headBase;
    }

    private Optional<Long> under(int index) {
        Optional<Base> base = base(index);
        if (base.isPresent()) {
            return base.map(Base::snapshot)
                    .filter(id -> snapshots.stream().anyMatch(s -> s.id() == id));
        }
        return index == 0 ? Optional.empty() : Optional.of(snapshots.get(index - 1).id());
    }
}
