package io.mirach.server.chunk;

import io.mirach.raft.EntryPlace;
import io.mirach.raft.LogPosition;
import io.mirach.raft.LogSegment;
import io.mirach.raft.ratis.disk.NamedSegment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The files of a replica's log, as far as a state machine gets to know them. */
public final class LogFolder {
    private static final int SEGMENT_BYTES = 200 << 10;
    // Of some entries a majority has it on disk before this replica does.
    private static final int UNFLUSHED_EACH = 7;

    private record Place(LogSegment segment, List<Long> offsets) implements EntryPlace {
        @Override
        public long offsetBytes(int command) {
            return offsets.get(command);
        }
    }

    private final Path folder;
    private final int segmentBytes;
    private final Map<Long, Place> places = new TreeMap<>();
    private long segment = -1;

    LogFolder(Path storageDir) {
        this(storageDir, SEGMENT_BYTES);
    }

    public LogFolder(Path storageDir, int segmentBytes) {
        this.segmentBytes = segmentBytes;
        // As deep as a real log: recycled segments go two folders up.
        this.folder = storageDir.resolve("group/current");
        try {
            Files.createDirectories(folder);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Writes an entry, unless it is there already. */
    public Optional<EntryPlace> put(LogPosition position, List<byte[]> commands) {
        Place place = places.get(position.index());
        if (place == null) {
            try {
                place = append(position.index(), commands);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            places.put(position.index(), place);
        }
        return position.index() % UNFLUSHED_EACH == 0 ? Optional.empty() : Optional.of(place);
    }

    private Place append(long index, List<byte[]> commands) throws IOException {
        if (segment >= 0 && Files.size(open()) >= segmentBytes) {
            Files.move(open(), folder.resolve("log_" + segment + "-" + end(segment)));
            segment = -1;
        }
        if (segment < 0) {
            segment = index;
            Files.write(open(), "a header".getBytes());
        }
        List<Long> offsets = new ArrayList<>();
        for (byte[] command : commands) {
            offsets.add(Files.size(open()));
            Files.write(open(), command, StandardOpenOption.APPEND);
        }
        return new Place(new NamedSegment(folder, segment), offsets);
    }

    private Path open() {
        return folder.resolve("log_inprogress_" + segment);
    }

    /** Drops the closed segments that nobody replays. */
    public void purge(long durableIndex) {
        Iterator<Map.Entry<Long, Place>> entries = places.entrySet().iterator();
        while (entries.hasNext()) {
            Map.Entry<Long, Place> oldest = entries.next();
            long number = oldest.getValue().segment().number();
            // First what is cheap: this runs before every entry, and end() reads all places.
            if (number == segment || oldest.getKey() > durableIndex) {
                return;
            }
            long end = end(number);
            if (end > durableIndex) {
                return;
            }
            entries.remove();
            try {
                Files.deleteIfExists(folder.resolve("log_" + number + "-" + end));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** Drops all segments, as a log that begins anew does. */
    public void clear() {
        purge(Long.MAX_VALUE);
        try {
            Files.deleteIfExists(open());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        places.clear();
        segment = -1;
    }

    private long end(long number) {
        return places.entrySet().stream()
                .filter(entry -> entry.getValue().segment().number() == number)
                .mapToLong(Map.Entry::getKey)
                .max()
                .orElseThrow();
    }

    public List<LogSegment> segments() {
        return places.values().stream().map(Place::segment).distinct().toList();
    }

    /** The power fails: names that the store gave to segments may not have come to the disk. */
    void loseNames(Path store) {
        try (Stream<Path> files = Files.walk(store.resolve("segments"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if ((int) Files.getAttribute(file, "unix:nlink") > 1) {
                    Files.delete(file);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
