package io.mirach.server.admin.openapi;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.mirach.model.trust.Permission;
import io.mirach.protocol.Json;
import io.mirach.server.admin.ApiDescription;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The console's types against the description. It reads as much TypeScript as they use. */
class ConsoleViewsTest {
    private static final JsonNode DOCUMENT = OpenApi.of(ApiDescription.routes());

    // Whole answers and their schemas. The other types are reached through their fields.
    private static final Map<String, String> ANSWERS =
            Map.ofEntries(
                    entry("Access", "AccessView"),
                    entry("Backup", "BackupView"),
                    entry("BackupStore", "BackupStore"),
                    entry("BackupSummary", "BackupSummaryView"),
                    entry("Chain", "ChainView"),
                    entry("Condition", "VolumeHealthView"),
                    entry("Explanation", "ExplanationView"),
                    entry("FoundRecords", "FoundRecords"),
                    entry("FoundVolumes", "FoundVolumes"),
                    entry("Gateway", "GatewayView"),
                    entry("HostOrder", "HostOrderView"),
                    entry("LoadHistory", "HistoryView"),
                    entry("Members", "ClusterView"),
                    entry("Overview", "OverviewView"),
                    entry("Pool", "PoolView"),
                    entry("Project", "ProjectView"),
                    entry("Promotion", "PromotionView"),
                    entry("Restore", "RestoreView"),
                    entry("Session", "SessionView"),
                    entry("Standby", "StandbyView"),
                    entry("Topology", "TopologyView"),
                    entry("Trashed", "TrashedView"),
                    entry("Tree", "TreeView"),
                    entry("Unprotected", "UnprotectedView"),
                    entry("Volume", "VolumeView"),
                    entry("VolumeBackups", "VolumeBackupsView"));

    private final Map<String, String> types = new HashMap<>();
    private final Set<String> reached = new HashSet<>();
    private final List<String> faults = new ArrayList<>();

    @BeforeEach
    void readTypes() throws IOException {
        String source =
                Files.readString(Path.of("src/main/resources/console/api/views.d.ts"))
                        .replaceAll("//.*|/\\*.*\\*/|export type|\\s", "");
        for (String declaration : split(source, ';')) {
            List<String> sides = split(declaration, '=');
            types.put(sides.get(0), sides.get(1));
        }
    }

    @Test
    void everyFieldThatTheConsoleReadsIsDescribedWithThatType() {
        ANSWERS.forEach((type, schema) -> compare(type, type, schemaNamed(schema)));
        // A session has them as plain strings.
        compare("Permission", "Permission", Schemas.object().set("enum", permissions()));

        assertThat(faults).isEmpty();
        assertThat(reached).containsAll(types.keySet());
    }

    @Test
    void aWrongNameTypeOrConstantAndAForgottenNullAreFound() {
        compare(
                "",
                "{count:number;total:string;allocatedAgeMs:number;volumes:{health:\"FINE\"}[]}",
                schemaNamed("FoundVolumes"));

        assertThat(faults)
                .map(fault -> fault.split(" ", 2)[0])
                .containsExactly(".count", ".total", ".allocatedAgeMs", ".volumes.health");
    }

    private static JsonNode permissions() {
        return Json.mapper().valueToTree(Stream.of(Permission.values()).map(Enum::name).toList());
    }

    private static JsonNode schemaNamed(String name) {
        return DOCUMENT.at("/components/schemas/" + name);
    }

    private void compare(String where, String type, JsonNode declared) {
        List<String> choices = split(type, '|');
        boolean nullable = declared.has("anyOf") || declared.path("type").isArray();
        if (declared.isMissingNode()) {
            faults.add(where + " is not described");
            return;
        }
        if (nullable && !choices.contains("null")) {
            faults.add(where + " may be null");
        }
        JsonNode value = declared.has("anyOf") ? declared.at("/anyOf/0") : declared;
        JsonNode schema =
                value.has("$ref") ? DOCUMENT.at(value.get("$ref").asText().substring(1)) : value;
        choices.stream()
                .filter(choice -> !choice.equals("null"))
                .flatMap(choice -> split(choice, '&').stream())
                .forEach(part -> comparePart(where, part, schema));
    }

    private void comparePart(String where, String type, JsonNode schema) {
        if (types.containsKey(type)) {
            reached.add(type);
            split(types.get(type), '|').stream()
                    .flatMap(choice -> split(choice, '&').stream())
                    .forEach(part -> comparePart(where, part, schema));
        } else if (type.endsWith("[]")) {
            compare(where, type.replaceAll("^\\(|\\)?\\[]$", ""), schema.path("items"));
        } else if (type.startsWith("{")) {
            for (String field : split(type.substring(1, type.length() - 1), ';')) {
                List<String> sides = split(field, ':');
                String name = sides.get(0).replace("?", "");
                String orNull = sides.get(0).endsWith("?") ? "|null" : "";
                compare(
                        where + "." + name,
                        sides.get(1) + orNull,
                        schema.at("/properties/" + name));
            }
        } else if (type.startsWith("Record<")) {
            List<String> sides = split(type.replaceAll("^Record<|>$", ""), ',');
            keysOf(sides.get(0)).forEach(key -> compare(where + key, sides.get(1), schema.at(key)));
        } else if (!admits(schema, type)) {
            faults.add(where + " is not " + type);
        }
    }

    /** As pointers into the schema of an object. */
    private Stream<String> keysOf(String type) {
        if (types.containsKey(type)) {
            reached.add(type);
            return keysOf(types.get(type));
        }
        if (type.contains("|")) {
            return split(type, '|').stream().flatMap(this::keysOf);
        }
        return Stream.of(
                type.equals("string")
                        ? "/additionalProperties"
                        : "/properties/" + type.replace("\"", ""));
    }

    private static boolean admits(JsonNode schema, String scalar) {
        return scalar.startsWith("\"")
                ? schema.path("enum").toString().contains(scalar)
                : schema.path("type")
                        .toString()
                        .replace("integer", "number")
                        .contains('"' + scalar + '"');
    }

    /** At the separators outside of all brackets, and without empty parts. */
    private static List<String> split(String text, char separator) {
        List<String> parts = new ArrayList<>();
        int depth = 0;
        int start = 0;
        for (int at = 0; at <= text.length(); at++) {
            char next = at < text.length() ? text.charAt(at) : separator;
            if ("{(<".indexOf(next) >= 0) {
                depth++;
            } else if ("})>".indexOf(next) >= 0) {
                depth--;
            } else if (next == separator && depth == 0) {
                parts.add(text.substring(start, at));
                start = at + 1;
            }
        }
        parts.removeIf(String::isEmpty);
        return parts;
    }
}
