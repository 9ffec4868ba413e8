package io.mirach.server.metadata;

import static io.mirach.server.TestRecords.grantOf;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mirach.model.Epoch;
import io.mirach.model.HostSecrets;
import io.mirach.model.LayerId;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.Slot;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeOption;
import io.mirach.model.VolumeOptions;
import io.mirach.model.alert.AlertTarget;
import io.mirach.model.backup.WrappedKey;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.protocol.Json;
import io.mirach.server.metadata.trust.Sso;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;

/**
 * Commands of every kind as JSON, made of values at their limits, of those of {@link MetaFixtures},
 * and of ones that are missing.
 */
final class RandomCommands {
    private static final JsonNodeFactory JSON = JsonNodeFactory.instance;
    private static final long[] NUMBERS = {
        1,
        1,
        1,
        2,
        3,
        0,
        -1,
        4096,
        4 << 20,
        1 << 30,
        1000,
        Integer.MAX_VALUE,
        Long.MAX_VALUE,
        Long.MIN_VALUE
    };
    private static final String SECRET_OF_ZEROES =
            "DHHC-1:00:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAACtVQoZ:";
    private static final String[] TEXTS = {
        "vm1",
        "vm2",
        "node-1",
        "node-2",
        "gw1",
        "s1",
        "",
        "/",
        "\u0000",
        "a b",
        "x".repeat(300),
        "nqn.h1",
        "nvme://127.0.0.1:4420"
    };

    private final Random random;
    private final int nullsIn;

    /**
     * @param nullsIn one of so many elements of lists is missing; 0: none
     */
    RandomCommands(Random random, int nullsIn) {
        this.random = random;
        this.nullsIn = nullsIn;
    }

    static List<JsonSubTypes.Type> kinds() {
        return List.of(MetaCommand.class.getAnnotation(JsonSubTypes.class).value());
    }

    ObjectNode next(JsonSubTypes.Type kind) {
        ObjectNode command = record(kind.value());
        ObjectNode named = JSON.objectNode();
        named.put("command", kind.name());
        named.setAll(command);
        return named;
    }

    private ObjectNode record(Class<?> type) {
        ObjectNode json = JSON.objectNode();
        for (RecordComponent component : type.getRecordComponents()) {
            if (component.getType() == VolumeOptions.class) {
                json.setAll(options());
            } else {
                json.set(component.getName(), value(component.getGenericType()));
            }
        }
        return json;
    }

    private ObjectNode options() {
        ObjectNode json = JSON.objectNode();
        VolumeOption.ALL.forEach(option -> json.set(option.name(), value(option.type())));
        // Half of the numbers are out of its range.
        if (random.nextInt(8) > 0) {
            json.put(VolumeOption.STRIPES.name(), random.nextInt(3));
        }
        return json;
    }

    private JsonNode value(Type type) {
        if (type instanceof ParameterizedType generic) {
            Type[] arguments = generic.getActualTypeArguments();
            if (generic.getRawType() == Optional.class) {
                return random.nextInt(3) == 0 ? JSON.nullNode() : value(arguments[0]);
            }
            if (generic.getRawType() == Map.class) {
                String key = arguments[0] == UUID.class ? value(UUID.class).asText() : "1";
                return JSON.objectNode().set(key, value(arguments[1]));
            }
            ArrayNode all = JSON.arrayNode();
            int size = random.nextInt(8) == 0 ? Slot.COUNT : random.nextInt(4);
            JsonNode one = value(arguments[0]);
            for (int i = 0; i < size; i++) {
                boolean missing = nullsIn > 0 && random.nextInt(nullsIn) == 0;
                all.add(missing ? JSON.nullNode() : size == Slot.COUNT ? one : value(arguments[0]));
            }
            return all;
        }
        return value((Class<?>) type);
    }

    private JsonNode value(Class<?> type) {
        if (type == String.class) {
            return JSON.textNode(TEXTS[random.nextInt(TEXTS.length)]);
        } else if (type == boolean.class || type == Boolean.class) {
            return JSON.booleanNode(random.nextBoolean());
        } else if (type == UUID.class) {
            return JSON.textNode(new UUID(random.nextInt(4), random.nextInt(4)).toString());
        } else if (type.isEnum()) {
            Object[] all = type.getEnumConstants();
            return Json.mapper().valueToTree(all[random.nextInt(all.length)]);
        } else if (List.of(VolumeId.class, LayerId.class, Epoch.class, PlacementGroupId.class)
                .contains(type)) {
            return JSON.numberNode(1 + random.nextInt(4));
        } else if (type == int.class || type == Integer.class) {
            return JSON.numberNode((int) NUMBERS[random.nextInt(NUMBERS.length)]);
        } else if (type == Grant.class && random.nextInt(8) > 0) {
            // Hardly any that is drawn field by field is one.
            Role role =
                    List.of(Role.NODE, Role.GATEWAY, Role.ADMIN, Role.AUDITOR)
                            .get(random.nextInt(4));
            return Json.mapper()
                    .valueToTree(
                            grantOf(
                                    role,
                                    TEXTS[random.nextInt(4)],
                                    List.of(),
                                    List.of(),
                                    NUMBERS[random.nextInt(NUMBERS.length)]));
        } else if (type == WrappedKey.class && random.nextInt(8) > 0) {
            String key =
                    (random.nextBoolean() ? WrappedKey.MASTER : "transit") + "-" + "a".repeat(32);
            return Json.mapper()
                    .valueToTree(new WrappedKey(key, "vault:v1:a", TEXTS[random.nextInt(2)]));
        } else if (type == Sso.class && random.nextInt(8) > 0) {
            return Json.mapper()
                    .valueToTree(SsoRightsTest.sso(random.nextInt(4), SsoRightsTest.ADMINS));
        } else if (type == HostSecrets.class && random.nextInt(8) > 0) {
            return Json.mapper().valueToTree(HostSecrets.parse(SECRET_OF_ZEROES, Optional.empty()));
        } else if (type == AlertTarget.class && random.nextInt(8) > 0) {
            return Json.mapper()
                    .valueToTree(AlertCommandTest.webhook(TEXTS[random.nextInt(2)], ""));
        } else if (type == Pool.class && random.nextInt(8) > 0) {
            return Json.mapper()
                    .valueToTree(MetaFixtures.pool(TEXTS[random.nextInt(2)], Optional.empty()));
        } else if (MetaCommand.class.isAssignableFrom(type)) {
            List<JsonSubTypes.Type> fitting =
                    kinds().stream().filter(kind -> type.isAssignableFrom(kind.value())).toList();
            return next(fitting.get(random.nextInt(fitting.size())));
        } else if (type.isAnnotationPresent(JsonSubTypes.class)) {
            JsonSubTypes.Type[] all = type.getAnnotation(JsonSubTypes.class).value();
            JsonSubTypes.Type kind = all[random.nextInt(all.length)];
            return record(kind.value())
                    .put(type.getAnnotation(JsonTypeInfo.class).property(), kind.name());
        } else if (type == VolumeOptions.Change.class) {
            return options();
        } else if (type.isRecord()) {
            return record(type);
        }
        return JSON.numberNode(NUMBERS[random.nextInt(NUMBERS.length)]);
    }
}
