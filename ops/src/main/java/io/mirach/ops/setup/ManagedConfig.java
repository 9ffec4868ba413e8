package io.mirach.ops.setup;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLGenerator;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.mirach.config.ConfigText;
import io.mirach.ops.disk.GeneratedText;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;

/** A configuration file that setup may write until somebody edits it. */
record ManagedConfig(Path file, Path example) {
    private static final YAMLMapper YAML =
            YAMLMapper.builder()
                    .disable(YAMLGenerator.Feature.WRITE_DOC_START_MARKER)
                    .disable(YAMLGenerator.Feature.SPLIT_LINES)
                    .enable(YAMLGenerator.Feature.INDENT_ARRAYS_WITH_INDICATOR)
                    .build();

    /** Where the file's content comes from. */
    enum State {
        MISSING,
        EXAMPLE,
        GENERATED,
        EDITED
    }

    State state() throws IOException {
        Optional<String> text = PrivateFiles.read(file);
        if (Files.isSymbolicLink(file)) {
            return State.EDITED;
        }
        if (text.isEmpty()) {
            return State.MISSING;
        }
        if (text.equals(PrivateFiles.read(example))) {
            return State.EXAMPLE;
        }
        return GeneratedText.isUnedited(text.get()) ? State.GENERATED : State.EDITED;
    }

    /**
     * @param inUse whether a cluster may depend on the present content
     */
    boolean isKept(boolean inUse) throws IOException {
        State state = state();
        return state == State.EDITED || (inUse && state != State.MISSING);
    }

    ObjectNode settings() throws IOException {
        return YAML.readValue(ConfigText.read(file), ObjectNode.class);
    }

    static ObjectNode newSettings() {
        return YAML.createObjectNode();
    }

    static String text(ObjectNode settings) throws IOException {
        return GeneratedText.of(
                "# You may edit this file; setup then leaves it alone. All keys are in docs/configuration.md.\n"
                        + YAML.writeValueAsString(settings));
    }

    /** Has the service's own reader check the settings before anything is changed. */
    static <T> T parse(ObjectNode settings, Function<Path, T> reader) throws IOException {
        Path draft = Files.createTempFile("mirach-setup", ".yaml");
        try {
            return reader.apply(Files.writeString(draft, text(settings)));
        } catch (MirachException e) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT,
                    String.valueOf(e.getMessage())
                            .replaceFirst(Pattern.quote(draft + ": ") + "(line \\d+: )?", ""),
                    e);
        } finally {
            Files.delete(draft);
        }
    }
}
