package io.mirach.ops.doctor;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Removes secrets that have strayed into logs, configuration or status. This is the second defence;
 * the first is that the bundle reads no file that is meant for secrets. Confined to one thread.
 */
final class Redaction {
    private static final String MARK = "REDACTED";
    // Each pattern's first group is kept.
    private static final List<Pattern> SECRETS =
            Stream.of(
                            "(?s)()-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(?:-----END [A-Z ]*-----|\\z)",
                            "(M[JGU]1-)[\\w-]{40,}",
                            // Tokens, owner secrets and keys. Digests look the same.
                            "()[0-9a-f]{64,}",
                            "(://)[^/\\s]+(?=@)",
                            "()\\b(?:A[KS]IA[A-Z0-9]{16}|hv[sbr]\\.[\\w-]{20,})",
                            "(?i)((?:authorization|cookie): |bearer )[^\r\n]+",
                            "(?i)((?:password|passphrase|secret|token|credential|signature|(?:access|secret|api)[_-]?key(?:[_-]?id)?)[\"']? ?[=:] ?)(?:\"[^\"\n]*\"|'[^'\n]*'|[^\\s&]+)")
                    .map(Pattern::compile)
                    .toList();

    // Labels may hold a command with a password, and remedies quote such commands.
    private final Set<String> commands = new LinkedHashSet<>();

    String of(String text) {
        String clean = text;
        for (String command : commands) {
            clean = clean.replace(command, MARK);
        }
        for (Pattern secret : SECRETS) {
            clean = secret.matcher(clean).replaceAll("$1" + MARK);
        }
        return clean;
    }

    /** Changes the tree in place. From now on, the commands in its labels count as secrets. */
    JsonNode of(JsonNode tree) {
        for (JsonNode labels : tree.findValues("labels")) {
            for (Map.Entry<String, JsonNode> label : labels.properties()) {
                if (label.getKey().endsWith("-command")
                        && label.getValue().asText().strip().contains(" ")) {
                    commands.add(label.getValue().asText());
                }
                label.setValue(TextNode.valueOf(MARK));
            }
        }
        return ofTexts(tree);
    }

    private JsonNode ofTexts(JsonNode tree) {
        if (tree instanceof ArrayNode array) {
            for (int i = 0; i < array.size(); i++) {
                array.set(i, ofTexts(array.get(i)));
            }
        }
        // A proxy's URL may lack its scheme, or have a password that is not encoded.
        if (tree instanceof ObjectNode object && tree.path("proxy").isTextual()) {
            object.put("proxy", tree.path("proxy").asText().replaceFirst("(?s)^.*@", MARK + "@"));
        }
        tree.properties().forEach(field -> field.setValue(ofTexts(field.getValue())));
        return tree.isTextual() ? TextNode.valueOf(of(tree.asText())) : tree;
    }
}
