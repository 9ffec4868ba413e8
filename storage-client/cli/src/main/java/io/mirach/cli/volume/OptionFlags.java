package io.mirach.cli.volume;

import io.mirach.cli.StripeCount;
import io.mirach.model.VolumeOption;
import io.mirach.model.VolumeOptions;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The {@link VolumeOption}s of {@code volume create} and {@code volume set}. */
final class OptionFlags {
    @Option(
            names = "--stripes",
            paramLabel = "N|auto",
            converter = StripeCount.class,
            description =
                    "Spread the volume over at least N placement groups, from 1 to 64. With auto, the"
                            + " default, its pool decides.")
    Optional<Integer> stripes = Optional.empty();

    VolumeOptions.Change change() {
        return VolumeOptions.Change.NONE.withIfPresent(VolumeOption.STRIPES, stripes);
    }

    /** Such as "stripes 8", if that is set. The name is padded to that width. */
    static Optional<String> worded(VolumeOptions options, int width) {
        return options.asChange()
                .find(VolumeOption.STRIPES)
                .map(count -> ("%-" + Math.max(width, 8) + "s%d").formatted("stripes", count));
    }
}
