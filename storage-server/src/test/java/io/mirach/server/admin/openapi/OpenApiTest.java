package io.mirach.server.admin.openapi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mirach.admin.Routes;
import io.mirach.admin.alert.AlertCalls;
import io.mirach.admin.backup.BackupPaths;
import io.mirach.admin.disk.DiskEncryptionCalls;
import io.mirach.admin.doubt.DoubtCalls;
import io.mirach.admin.key.MasterKeyCalls;
import io.mirach.admin.move.MoveClient;
import io.mirach.admin.pool.PoolClient;
import io.mirach.admin.sso.SsoCalls;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.AuditRecord;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.server.admin.ApiDescription;
import io.mirach.server.admin.http.Route;
import io.mirach.server.security.RecoveryKeys;
import io.mirach.tls.Pem;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The description against what it is not made of: Jackson, the client's paths, the manual. */
class OpenApiTest {
    private static final List<Route> TABLE = ApiDescription.routes();
    private static final JsonNode DOCUMENT = OpenApi.of(TABLE);

    private static final String KEY = "file-" + "0".repeat(32);
    private static final String HOOK = "{\"name\":\"a\",\"webhookUrl\":\"https://a.test\"}";
    // Records that need one of their optional fields or a special value, with a body for each
    // choice.
    private static final Map<String, List<String>> CHOICES =
            Map.of(
                    "Audience",
                    List.of("{\"owner\":\"qemu\"}", "{\"clients\":[\"a\"]}"),
                    "AddKeyRequest",
                    List.of(
                            "{\"name\":\"" + KEY + "\",\"project\":\"a\"}",
                            "{\"name\":\"" + KEY + "\",\"volume\":\"a\"}"),
                    "AddMasterKeyRequest",
                    List.of("{\"name\":\"master-" + "0".repeat(32) + "\",\"project\":\"a\"}"),
                    "ErasureRequest",
                    List.of("{\"project\":\"a\"}", "{\"volume\":\"a\"}"),
                    "AddAlertRequest",
                    List.of("{\"target\":" + HOOK + "}"),
                    "AlertTarget",
                    List.of(HOOK),
                    "MailSettings",
                    List.of(
                            "{\"host\":\"a\",\"port\":25,\"tls\":\"STARTTLS\",\"from\":\"a@b\",\"to\":[\"a@b\"]}"),
                    "RecoveryKeyRequest",
                    List.of(
                            Schemas.object()
                                    .put("publicKey", RecoveryKeys.publicHalf(1).pem())
                                    .toString()),
                    "SessionRequest",
                    List.of("{\"token\":\"a\"}", "{\"code\":\"a\"}"));

    @Test
    void itHasThePathsThatClientsKnow() throws IllegalAccessException {
        List<String> paths = new ArrayList<>(List.of("/healthz", "/metrics"));
        for (Class<?> table :
                List.of(
                        Routes.class,
                        BackupPaths.class,
                        SsoCalls.class,
                        PoolClient.class,
                        MoveClient.class,
                        MasterKeyCalls.class,
                        DiskEncryptionCalls.class,
                        DoubtCalls.class,
                        AlertCalls.class)) {
            for (Field field : table.getFields()) {
                paths.add((String) field.get(null));
            }
        }
        assertThat(DOCUMENT.get("paths").fieldNames()).toIterable().hasSameElementsAs(paths);
    }

    @Test
    void everyOperationHasItsOwnIdAndSummary() {
        JsonNode paths = DOCUMENT.get("paths");
        assertThat(paths.findValuesAsText("operationId"))
                .hasSameSizeAs(TABLE)
                .doesNotHaveDuplicates()
                .allMatch(id -> id.matches("[a-z]+([A-Z][a-z]+)+"));
        assertThat(paths.findValuesAsText("summary")).doesNotHaveDuplicates().doesNotContain("");
    }

    @Test
    void javadocExplainsFieldsAndEveryParameter() {
        assertThat(
                        DOCUMENT.at(
                                        "/components/schemas/ResizeRequest/properties/sizeBytes/description")
                                .asText())
                .isEqualTo("a multiple of 4 KiB");
        assertThat(DOCUMENT.get("paths").findParents("in"))
                .isNotEmpty()
                .allMatch(parameter -> parameter.get("description").asText().matches("\\S.*"));
    }

    @Test
    void everyErrorCodeHasTheStatusThatTheManualGives() throws IOException {
        List<String[]> rows = rowsOf("../docs/errors.md", "[A-Z_]+");
        assertThat(rows).hasSize(ErrorCode.values().length - 1);
        for (String[] row : rows) {
            assertThat(
                            texts(
                                    DOCUMENT.at(
                                            "/components/responses/Error"
                                                    + row[3]
                                                    + "/x-error-codes")))
                    .contains(row[1]);
        }
    }

    @Test
    void rolesAreThoseThatAClusterWasSeenToLetIn() throws IOException {
        List<String> columns =
                List.of(
                        "viewer operator admin project-user project-admin platform auditor gateway node client local stranger"
                                .split(" "));
        List<String[]> rows = rowsOf("src/test/resources/api/permissions.md", "[A-Z]+ /\\S+");
        assertThat(rows).hasSameSizeAs(TABLE);
        for (String[] row : rows) {
            String[] call = row[1].toLowerCase(Locale.ROOT).split(" ", 2);
            assertThat(texts(DOCUMENT.get("paths").get(call[1]).get(call[0]).get("x-roles")))
                    .as(row[1])
                    .filteredOn(columns::contains)
                    .hasSameElementsAs(
                            columns.stream()
                                    .filter(role -> row[2 + columns.indexOf(role)].equals("yes"))
                                    .toList());
        }
    }

    @Test
    void everyOperationSaysHowItsCallersProveThemselves() {
        // An empty list would mean that nobody has to.
        assertThat(DOCUMENT.get("paths").findValues("security"))
                .hasSameSizeAs(TABLE)
                .noneMatch(JsonNode::isEmpty)
                .flatMap(
                        ways ->
                                ways.valueStream()
                                        .flatMap(JsonNode::propertyStream)
                                        .map(Map.Entry::getKey)
                                        .toList())
                .hasSameElementsAs(
                        DOCUMENT.at("/components/securitySchemes")
                                .propertyStream()
                                .map(Map.Entry::getKey)
                                .toList());
        assertThat(DOCUMENT.get("paths").get(Routes.SESSION).at("/get/security").toString())
                .contains("{\"sessionCookie\":[],\"sessionHeader\":[]}");
        assertThat(DOCUMENT.get("paths").get(Routes.SESSION_LINKS).at("/post/security"))
                .hasToString("[{\"token\":[]}]");
    }

    @Test
    void aFieldThatAGetterAddsIsDescribed() {
        assertThat(schemaOf(AuditRecord.class).at("/properties/intact/type").asText())
                .isEqualTo("boolean");
    }

    @Test
    void aBodyNeedsItsRequiredFieldsAndNoOthers() throws Exception {
        for (Class<?> type :
                records(TABLE.stream().flatMap(route -> route.input().body().stream()))) {
            var least = (ObjectNode) Json.mapper().valueToTree(sample("", schemaOf(type)));
            for (String body :
                    CHOICES.getOrDefault(Schemas.nameOf(type), List.of(least.toString()))) {
                assertThat(Json.mapper().readValue(body, type)).isNotNull();
            }
            for (String field : texts(schemaOf(type).path("required"))) {
                JsonNode lacking = least.deepCopy().without(field);
                assertThat(catchThrowable(() -> Json.mapper().treeToValue(lacking, type)))
                        .as("%s does without '%s', which lacks @HasDefault", type, field)
                        .isNotNull();
            }
        }
    }

    @Test
    void anUnknownTypeIsNotGuessedAt() {
        record Late(Duration by) {}
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new Schemas(new Comments()).of(Late.class))
                .withMessageContaining("Duration");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new Schemas(new Comments()).of(VolumeId.class));
    }

    /** The least that the schema asks for. */
    private static Object sample(String name, JsonNode schema) throws Exception {
        if (schema.has("$ref")) {
            return sample(name, DOCUMENT.at(schema.get("$ref").asText().substring(1)));
        }
        if (schema.has("enum")) {
            return schema.get("enum").get(0);
        }
        return switch (schema.path("format").asText(schema.get("type").asText())) {
            case "boolean" -> true;
            case "int32" -> 3;
            case "int64" -> 1 << 20;
            case "uuid" -> new UUID(1, 1);
            case "string" -> sampleText(name);
            case "array" -> List.of(sample(name, schema.get("items")));
            default -> {
                ObjectNode object = Schemas.object();
                for (String field : texts(schema.path("required"))) {
                    object.putPOJO(field, sample(field, schema.get("properties").get(field)));
                }
                yield Json.mapper().readTree(object.toString());
            }
        };
    }

    private static String sampleText(String field) throws Exception {
        return switch (field) {
            case "path" -> "/disks/4";
            case "host" -> "nqn.2026-01.com.example:host7";
            case "issuer" -> "https://id.example.com";
            case "verifier" -> "f".repeat(64);
            case "snapshots" -> "db@monday";
            case "digest", "keySha256" -> "0".repeat(64);
            case "publicKey" -> {
                var keys = KeyPairGenerator.getInstance("EC");
                keys.initialize(256);
                yield Pem.of(keys.generateKeyPair().getPublic());
            }
            default -> "db";
        };
    }

    private static List<Class<?>> records(Stream<Class<?>> roots) {
        return roots.flatMap(OpenApiTest::recordsIn).distinct().toList();
    }

    private static Stream<Class<?>> recordsIn(Type declared) {
        JavaType type = Json.mapper().constructType(declared);
        if (!type.isRecordType()) {
            return Stream.ofNullable(type.getContentType()).flatMap(OpenApiTest::recordsIn);
        }
        return Stream.concat(
                Stream.of(type.getRawClass()),
                Arrays.stream(type.getRawClass().getRecordComponents())
                        .flatMap(field -> recordsIn(field.getGenericType())));
    }

    private static JsonNode schemaOf(Class<?> type) {
        return DOCUMENT.at("/components/schemas/" + Schemas.nameOf(type));
    }

    private static List<String> texts(JsonNode array) {
        return array.valueStream().map(JsonNode::asText).toList();
    }

    private static List<String[]> rowsOf(String page, String firstCell) throws IOException {
        return Files.readAllLines(Path.of(page)).stream()
                .filter(line -> line.matches("\\| `" + firstCell + "` \\|.*"))
                .map(line -> line.split("[ `]*\\|[ `]*", -1))
                .toList();
    }
}
