package io.mirach.cli.volume;

import io.mirach.admin.VolumeView;
import io.mirach.model.VolumeLabels;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import picocli.CommandLine.Option;

/** By what volumes are sorted: options to set it, or to choose by it. */
final class LabelOptions {
    @Option(
            names = "--project",
            paramLabel = "PROJECT",
            description = "The volume's project, whose quota applies; see 'mirach project'.")
    Optional<String> project = Optional.empty();

    @Option(
            names = "--tag",
            paramLabel = "KEY=VALUE",
            description = "A tag; may be given several times.")
    List<String> tags = List.of();

    /** The tags as they are to be. */
    Map<String, String> values() {
        Map<String, String> values = new TreeMap<>();
        for (String tag : tags) {
            int at = tag.indexOf('=');
            if (at < 1) {
                throw new MirachException(
                                ErrorCode.INVALID_ARGUMENT, "--tag: '" + tag + "' is no KEY=VALUE")
                        .withRemedy("write e.g. --tag env=test");
            }
            values.put(tag.substring(0, at), tag.substring(at + 1));
        }
        return values;
    }

    /** Whether a volume has all that is named; a tag without a value stands for any. */
    boolean choose(VolumeView volume) {
        Map<String, String> has = volume.labels().tags();
        return (project.isEmpty() || project.get().equals(volume.labels().project()))
                && tags.stream()
                        .allMatch(
                                tag -> {
                                    int at = tag.indexOf('=');
                                    return at < 0
                                            ? has.containsKey(tag)
                                            : tag.substring(at + 1)
                                                    .equals(has.get(tag.substring(0, at)));
                                });
    }

    static String wording(VolumeLabels labels) {
        return new TreeMap<>(labels.tags())
                .entrySet().stream()
                        .map(tag -> tag.getKey() + "=" + tag.getValue())
                        .collect(Collectors.joining(" "));
    }
}
