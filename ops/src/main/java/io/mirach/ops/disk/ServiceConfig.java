package io.mirach.ops.disk;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The configuration file that the packaged unit gives the node. */
record ServiceConfig(NodeHost host) {
    static final String FILE = "/etc/mirach/node.yaml";
    private static final YAMLMapper YAML = new YAMLMapper();
    // Each ends after the last entry. The group is what stands before an entry of a block list.
    private static final Pattern BLOCK_LIST =
            Pattern.compile("(?m)^data-dirs:.*(?:(?:\\R *(?:#.*)?$)*(\\R *- ).*)+");
    private static final Pattern FLOW_LIST =
            Pattern.compile("(?m)^data-dirs: *\\[[^\\]]*[^\\],\\s]");

    /** Whether this file configures the node with that admin socket. */
    boolean hasSocket(Path socket) {
        try {
            JsonNode stateDir = YAML.readTree(host.file(FILE).toFile()).path("state-dir");
            return stateDir.isTextual()
                    && Files.isSameFile(
                            Path.of(stateDir.asText()), NodeHost.parent(socket.toAbsolutePath()));
        } catch (IOException unreadable) {
            return false;
        }
    }

    /** Empty if the file cannot be read. */
    List<Path> dataDirs() {
        try {
            return YAML.readTree(host.file(FILE).toFile())
                    .path("data-dirs")
                    .valueStream()
                    .map(entry -> Path.of(entry.asText()))
                    .toList();
        } catch (IOException unreadable) {
            return List.of();
        }
    }

    /**
     * Appends to data-dirs, and keeps the file's comments and layout.
     *
     * @return false if that was not possible; the file is then unchanged
     */
    boolean addDataDir(Path dataDir) {
        try (FileChannel lock = host.openLock()) {
            lock.lock();
            String text = Files.readString(host.file(FILE));
            JsonNode wanted = YAML.readTree(text);
            if (!(wanted.path("data-dirs") instanceof ArrayNode listed)) {
                return false;
            }
            for (JsonNode entry : listed) {
                if (Path.of(entry.asText()).normalize().equals(dataDir)) {
                    return true;
                }
            }
            listed.add(dataDir.toString());
            String entry = Matcher.quoteReplacement(dataDir.toString());
            Matcher flow = FLOW_LIST.matcher(text);
            String edited =
                    flow.find()
                            ? flow.replaceFirst("$0, " + entry)
                            : BLOCK_LIST.matcher(text).replaceFirst("$0$1" + entry);
            return write(text, edited, wanted);
        } catch (IOException notEditable) {
            return false;
        }
    }

    /** The reverse of {@link #addDataDir}. */
    boolean removeDataDir(Path dataDir) {
        try (FileChannel lock = host.openLock()) {
            lock.lock();
            String text = Files.readString(host.file(FILE));
            JsonNode wanted = YAML.readTree(text);
            if (!(wanted.path("data-dirs") instanceof ArrayNode listed)) {
                return false;
            }
            int before = listed.size();
            listed.removeIf(entry -> entry.asText().equals(dataDir.toString()));
            if (listed.size() == before) {
                return true;
            }
            String entry = "[\"']?" + Pattern.quote(dataDir.toString()) + "[\"']?";
            String edited =
                    text.replaceFirst(
                            "(?m)^ *- +%1$s *(#.*)?$\\R?|%1$s *, *|, *%1$s(?= *])".formatted(entry),
                            "");
            return !listed.isEmpty() && write(text, edited, wanted);
        } catch (IOException notEditable) {
            return false;
        }
    }

    /** A generated file stays one, so that setup may still rewrite it. */
    private boolean write(String before, String edited, JsonNode wanted) throws IOException {
        if (!YAML.readTree(edited).equals(wanted)) {
            return false;
        }
        String text = GeneratedText.isUnedited(before) ? GeneratedText.renewed(edited) : edited;
        host.replace(host.file(FILE), text.getBytes(StandardCharsets.UTF_8));
        return true;
    }
}
