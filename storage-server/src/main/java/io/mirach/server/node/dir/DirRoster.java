package io.mirach.server.node.dir;

import io.mirach.client.transport.NodeAddress;
import io.mirach.model.DataDir;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Which data dirs a node has, in the order of the cluster map, with their ports and where they were
 * last seen. Each data dir has a copy, unless it was just migrated from below level 4.
 *
 * @param version of two copies the higher one counts; 0 while this is a guess by the configuration
 * @param prepared folders that have an identity, and that the map does not list yet
 */
public record DirRoster(int format, long version, List<Entry> dirs, List<Entry> prepared) {
    static final int FORMAT = 1;
    static final String FILE = "disks.json";
    static final DirRoster EMPTY = guessed(List.of());

    /**
     * @param portOffset from the port of {@code raft-address}
     * @param path empty if it is not known; so is {@code device}
     */
    record Entry(UUID id, int portOffset, String path, String device) {
        Entry {
            Objects.requireNonNull(id, "id");
            Objects.requireNonNull(path, "path");
            Objects.requireNonNull(device, "device");
        }
    }

    public DirRoster {
        dirs = List.copyOf(dirs);
        prepared = List.copyOf(prepared);
    }

    static DirRoster guessed(List<Entry> dirs) {
        return new DirRoster(FORMAT, 0, dirs, List.of());
    }

    static DirRoster of(List<Entry> dirs) {
        return new DirRoster(FORMAT, 1, dirs, List.of());
    }

    /** Without a stored roster the map tells the ports: they begin at {@code raft-address}. */
    static DirRoster ofMap(List<DataDir> listed) {
        return EMPTY.following(
                listed, 1, listed.stream().mapToInt(DirRoster::port).min().orElseThrow());
    }

    private static int port(DataDir dir) {
        return NodeAddress.parse(dir.raftAddress()).port();
    }

    boolean lists(UUID id) {
        return dirs.stream().anyMatch(dir -> dir.id().equals(id));
    }

    Stream<Entry> all() {
        return Stream.concat(dirs.stream(), prepared.stream());
    }

    Optional<Entry> find(UUID id) {
        return all().filter(dir -> dir.id().equals(id)).findFirst();
    }

    /**
     * With the dirs that a map lists. Those that are known keep their ports.
     *
     * @param firstPort of {@code raft-address}; the map may still have an older one
     */
    DirRoster following(List<DataDir> listed, long mapVersion, int firstPort) {
        int firstInMap =
                listed.stream()
                        .flatMap(
                                dir ->
                                        find(dir.id())
                                                .map(known -> port(dir) - known.portOffset())
                                                .stream())
                        .findFirst()
                        .orElse(firstPort);
        List<Entry> next = new ArrayList<>();
        for (DataDir dir : listed) {
            next.add(
                    find(dir.id())
                            .orElseGet(() -> new Entry(dir.id(), port(dir) - firstInMap, "", "")));
        }
        return next.equals(dirs) && version > 0
                ? this
                : new DirRoster(
                        FORMAT,
                        Math.max(version + 1, mapVersion),
                        next,
                        prepared.stream().filter(dir -> !next.contains(dir)).toList());
    }

    /** Takes the place of what was prepared at its path, or under its id. */
    DirRoster preparing(Entry entry) {
        List<Entry> next = new ArrayList<>(prepared);
        next.removeIf(dir -> dir.path().equals(entry.path()) || dir.id().equals(entry.id()));
        next.add(entry);
        return new DirRoster(FORMAT, version + 1, dirs, next);
    }

    DirRoster seen(UUID id, String path, String device) {
        List<Entry> next =
                dirs.stream()
                        .map(
                                dir ->
                                        dir.id().equals(id)
                                                ? new Entry(id, dir.portOffset(), path, device)
                                                : dir)
                        .toList();
        return next.equals(dirs)
                ? this
                : new DirRoster(FORMAT, version == 0 ? 0 : version + 1, next, prepared);
    }

    /** Ascending, without end. */
    IntStream freeOffsets() {
        return IntStream.iterate(0, offset -> offset + 1)
                .filter(offset -> all().noneMatch(dir -> dir.portOffset() == offset));
    }
}
