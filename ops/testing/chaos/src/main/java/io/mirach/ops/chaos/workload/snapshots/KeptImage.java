package io.mirach.ops.chaos.workload.snapshots;

import io.mirach.ops.chaos.history.PromiseBrokenException;
import java.util.Optional;

/**
 * What a snapshot or a new clone holds: what its volume held at some moment while it was made, the
 * same each time that it is read. Confined to one thread.
 */
final class KeptImage {
    private final String name;
    private final WrittenVolume source;
    private final long askedTick;
    private final long answeredTick;
    private Optional<VolumeImage> image = Optional.empty();
    private int clones;

    /**
     * @param name for people
     * @param source the volume that it is made of
     * @param askedTick the source's, before it was asked for
     * @param answeredTick likewise, when it was there
     */
    KeptImage(String name, WrittenVolume source, long askedTick, long answeredTick) {
        this.name = name;
        this.source = source;
        this.askedTick = askedTick;
        this.answeredTick = answeredTick;
    }

    String name() {
        return name;
    }

    /** Empty until it was read once. */
    Optional<VolumeImage> image() {
        return image;
    }

    /** Volumes that read from it. */
    int clones() {
        return clones;
    }

    void addClones(int count) {
        clones += count;
    }

    /** Judges what was read; fails with {@link PromiseBrokenException}. */
    void check(VolumeImage found) {
        if (image.isPresent()) {
            if (!found.equals(image.get())) {
                throw broken("changed; before and now, " + image.get().differences(found));
            }
            return;
        }
        source.whyNoMoment(found, askedTick, answeredTick)
                .ifPresent(
                        why -> {
                            throw broken("is not what its volume was at any moment: " + why);
                        });
        image = Optional.of(found);
    }

    private PromiseBrokenException broken(String what) {
        return new PromiseBrokenException(name + " " + what);
    }
}
