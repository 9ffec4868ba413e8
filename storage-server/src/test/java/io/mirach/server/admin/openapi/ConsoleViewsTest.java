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
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Generates the console's types from the API's description. They are checked in, so that editors
 * and tsc need no Java build.
 */
class ConsoleViewsTest {
    private static final Path FILE = Path.of("src/main/resources/console/api/views.d.ts");
    private static final JsonNode SCHEMAS =
            OpenApi.of(ApiDescription.routes()).at("/components/schemas");
    private static final int PRETTIER_WIDTH = 120;
    private static final String HEAD =
            """
            // Generated from /v1/openapi.json by ConsoleViewsTest with -Dmirach.generate=true. Do not edit.

            export * from "./parts.js";

            """;

    // The answers that the console reads. Other schemas are reached through their fields.
    private static final List<String> ANSWERS =
            List.of(
                    "AccessView",
                    "BackupPolicyView",
                    "BackupStore",
                    "BackupSummaryView",
                    "BackupView",
                    "ChainView",
                    "ClusterView",
                    "ExplanationView",
                    "FoundEvents",
                    "FoundRecords",
                    "FoundVolumes",
                    "GatewayView",
                    "HistoryView",
                    "HostOrderView",
                    "OverviewView",
                    "PgView",
                    "PoolView",
                    "ProjectView",
                    "PromotionView",
                    "RestoreView",
                    "SchedulePreview",
                    "SessionView",
                    "SlotMovesView",
                    "SsoLoginView",
                    "SsoOfferView",
                    "SsoTokenView",
                    "StandbyView",
                    "TopologyView",
                    "TrashedView",
                    "TreeView",
                    "UnprotectedView",
                    "VolumeBackupsView",
                    "VolumeHealthView",
                    "VolumeMoveView",
                    "VolumeView");

    // Any other type has its schema's name, without "View".
    private static final Map<String, String> NAMES =
            Map.ofEntries(
                    entry("BackupPolicyView", "PolicyState"),
                    entry("ClusterView", "Members"),
                    entry("ExportView", "NbdExport"),
                    entry("FoundVolumesRow", "FoundVolume"),
                    entry("HistoryView", "LoadHistory"),
                    entry("HostOrderPathView", "HostPath"),
                    entry("IoLimits", "Limits"),
                    entry("NodeSummary", "StorageNode"),
                    entry("OverviewCluster", "Cluster"),
                    entry("OverviewWork", "Work"),
                    entry("SlotMovesSlots", "SlotMove"),
                    entry("SnapshotSchedule", "Schedule"),
                    entry("StatusHealth", "Health"),
                    entry("TopologyDisk", "PlacedDisk"),
                    entry("TopologyNode", "PlacedNode"),
                    entry("VolumeLabels", "Labels"));

    private final Set<String> reached = new HashSet<>();
    private final Map<String, String> declarations = new TreeMap<>();

    @Test
    void theConsoleHasTheTypesThatTheApiDescribes() throws IOException {
        ANSWERS.forEach(this::reference);
        // A session lists them as plain strings.
        declare(
                "Permission",
                Schemas.object()
                        .set(
                                "enum",
                                Json.mapper()
                                        .valueToTree(
                                                Stream.of(Permission.values())
                                                        .map(Enum::name)
                                                        .toList())));
        String generated = HEAD + String.join("", declarations.values());
        if (Boolean.getBoolean("mirach.generate")) {
            Files.writeString(FILE, generated);
        }

        assertThat(FILE).as("run this test with -Dmirach.generate=true").hasContent(generated);
    }

    private String reference(String schema) {
        String name = NAMES.getOrDefault(schema, schema.replaceAll("View$", ""));
        if (reached.add(schema)) {
            declare(name, SCHEMAS.required(schema));
        }
        return name;
    }

    private void declare(String name, JsonNode schema) {
        String start = "export type " + name + " =";
        String text = schema.has("enum") ? constants(start, schema) : start + fields(schema);
        assertThat(declarations.put(name, text + ";\n")).as("another type named " + name).isNull();
    }

    private static String constants(String start, JsonNode schema) {
        List<String> all = schema.get("enum").valueStream().map(JsonNode::toString).toList();
        String line = start + " " + String.join(" | ", all);
        return line.length() < PRETTIER_WIDTH
                ? line
                : start + "\n  | " + String.join("\n  | ", all);
    }

    private String fields(JsonNode schema) {
        List<String> required =
                schema.path("required").valueStream().map(JsonNode::asText).toList();
        StringBuilder text = new StringBuilder(" {\n");
        for (Map.Entry<String, JsonNode> field : schema.path("properties").properties()) {
            String mark = required.contains(field.getKey()) ? ": " : "?: ";
            text.append("  " + field.getKey() + mark + typeOf(field.getValue()) + ";\n");
        }
        return text + "}";
    }

    private String typeOf(JsonNode schema) {
        if (schema.has("$ref")) {
            return reference(schema.get("$ref").asText().replaceAll(".*/", ""));
        }
        if (schema.has("anyOf")) {
            return schema.get("anyOf")
                    .valueStream()
                    .map(this::typeOf)
                    .collect(Collectors.joining(" | "));
        }
        JsonNode type = schema.required("type");
        return (type.isArray() ? type.valueStream() : Stream.of(type))
                .map(each -> typeOf(each.asText(), schema))
                .collect(Collectors.joining(" | "));
    }

    private String typeOf(String type, JsonNode schema) {
        return switch (type) {
            case "integer" -> "number";
            case "object" ->
                    "Record<string, " + typeOf(schema.required("additionalProperties")) + ">";
            case "array" -> {
                String item = typeOf(schema.required("items"));
                yield (item.contains("|") ? "(" + item + ")" : item) + "[]";
            }
            default -> type;
        };
    }
}
