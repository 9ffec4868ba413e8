package io.mirach.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The mark of a volume that takes no writes and gets no backups until a person accepts it. It is
 * stored with the volume's options, so clones inherit it, but it is no {@link VolumeOption}.
 *
 * @param cause the worst one, if there are several
 * @param markedIn the version of the map that marked it last
 * @param writer the gateway that may write nevertheless, to repair the volume or to restore it
 */
@NullMarked
public record Doubt(
        Cause cause,
        long markedIn,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> writer) {
    /** Its name in the JSON of a volume. */
    public static final String FIELD = "doubt";

    /** Why a volume is marked; the mildest first. */
    public enum Cause {
        /** Its content is sound. */
        ONE_REPLICA("was opened while a recovered placement group had a single replica"),
        CLUSTER_RECOVERED("may have lost changes in 'cluster recover'"),
        PG_RECOVERED("may have lost writes in 'pg recover'"),
        HALF_RESTORED("may hold a partially applied backup"),
        PG_EMPTIED("reads zeroes where 'pg recover --empty' gave up its data");

        private final String finding;

        Cause(String finding) {
            this.finding = finding;
        }

        /** Continues a sentence that begins with the volume. */
        public String finding() {
            return finding;
        }
    }

    public static Optional<Doubt> of(Volume volume) {
        return of(volume.options());
    }

    public static Optional<Doubt> of(VolumeOptions options) {
        return options.doubt();
    }

    /** The same options, with that mark or with none. */
    public static VolumeOptions replace(VolumeOptions options, Optional<Doubt> doubt) {
        return options.withDoubt(doubt);
    }

    /** The volume with a new mark, which ends a repair. */
    public static Volume marked(Volume volume, Cause cause, long mapVersion) {
        Cause worst =
                of(volume).map(Doubt::cause).filter(old -> old.compareTo(cause) > 0).orElse(cause);
        return with(volume, Optional.of(new Doubt(worst, mapVersion, Optional.empty())));
    }

    public static Volume cleared(Volume volume) {
        return with(volume, Optional.empty());
    }

    /** The volume with another writer, or with none. No change if it has no mark. */
    public static Volume writtenBy(Volume volume, Optional<String> writer) {
        return with(volume, of(volume).map(old -> new Doubt(old.cause, old.markedIn, writer)));
    }

    private static Volume with(Volume volume, Optional<Doubt> doubt) {
        return volume.withOptions(volume.options().withDoubt(doubt));
    }

    /** Whether the volume's mark, if it has one, lets that attachment write. */
    public static boolean allowsWrites(Volume volume, Attachment attachment) {
        return of(volume)
                .map(doubt -> doubt.writer.filter(attachment::isOf).isPresent())
                .orElse(true);
    }

    /** Whether its content is in doubt, and not only its redundancy. */
    public boolean concernsContent() {
        return cause != Cause.ONE_REPLICA;
    }

    /** Says why a volume of that name is marked. */
    public String detail(String volume) {
        return "volume " + volume + " " + cause.finding + ", and is not accepted yet";
    }

    /** Says what ends the mark of a volume of that name. */
    public String remedy(String volume) {
        return (concernsContent()
                        ? "check it ('mirach attach "
                                + volume
                                + "' with --read-only or --repair), or restore it from a backup"
                        : "replace the lost nodes or disks")
                + "; then: mirach volume accept "
                + volume;
    }
}
