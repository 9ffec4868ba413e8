package io.mirach.server.admin.openapi;

import com.fasterxml.jackson.annotation.JsonTypeName;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.ser.BeanSerializer;
import com.fasterxml.jackson.databind.ser.PropertyWriter;
import io.mirach.admin.VolumeView;
import io.mirach.model.Doubt;
import io.mirach.model.HasDefault;
import io.mirach.model.VolumeKey;
import io.mirach.model.VolumeOption;
import io.mirach.model.VolumeOptions;
import io.mirach.protocol.Json;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * JSON Schemas of Java's types, as {@link Json} writes them. Each record and enum is defined once,
 * under its name. Confined to one thread.
 */
final class Schemas {
    // The API's records box a value only to give it a default.
    private static final Set<Class<?>> BOXES =
            Set.of(Boolean.class, Integer.class, Long.class, Double.class);

    private final Comments comments;
    private final Map<String, Class<?>> types = new HashMap<>();
    private final Map<String, ObjectNode> definitions = new TreeMap<>();

    Schemas(Comments comments) {
        this.comments = comments;
    }

    static ObjectNode object() {
        return Json.mapper().createObjectNode();
    }

    static ObjectNode typed(String type) {
        return object().put("type", type);
    }

    static ObjectNode arrayOf(ObjectNode items) {
        return typed("array").set("items", items);
    }

    /** Of all that {@link #of} has referred to. */
    ObjectNode definitions() {
        return object().setAll(definitions);
    }

    /** Fails with IllegalArgumentException rather than guess at a type. */
    ObjectNode of(Type declared) {
        JavaType type = Json.mapper().constructType(declared);
        Class<?> raw = type.getRawClass();
        if (type.isReferenceType()) {
            return orNull(of(type.getReferencedType()));
        }
        if (type.isCollectionLikeType()) {
            return arrayOf(of(type.getContentType()));
        }
        if (type.isMapLikeType()) {
            return typed("object").set("additionalProperties", of(type.getContentType()));
        }
        if (raw.isInterface() && raw.isSealed()) {
            // Only backup workers are sent these.
            return typed("object");
        }
        return raw.isRecord() || raw.isEnum() ? reference(raw) : scalar(raw);
    }

    private static ObjectNode scalar(Class<?> type) {
        if (type == String.class) {
            return typed("string");
        }
        if (type == UUID.class) {
            return typed("string").put("format", "uuid");
        }
        if (type == boolean.class || type == Boolean.class) {
            return typed("boolean");
        }
        if (type == int.class || type == Integer.class) {
            return typed("integer").put("format", "int32");
        }
        if (type == long.class || type == Long.class) {
            return typed("integer").put("format", "int64");
        }
        if (type == double.class || type == Double.class) {
            return typed("number").put("format", "double");
        }
        throw new IllegalArgumentException("no schema for " + type);
    }

    private static ObjectNode orNull(ObjectNode schema) {
        if (schema.has("type")) {
            return schema.set("type", schema.arrayNode().add(schema.get("type")).add("null"));
        }
        return object().set("anyOf", schema.arrayNode().add(schema).add(typed("null")));
    }

    private ObjectNode reference(Class<?> type) {
        String name = nameOf(type);
        Class<?> known = types.putIfAbsent(name, type);
        if (known == null) {
            definitions.put(name, type.isEnum() ? ofEnum(type) : ofRecord(type));
        } else if (known != type) {
            throw new IllegalArgumentException(known + " and " + type + " have one name");
        }
        return object().put("$ref", "#/components/schemas/" + name);
    }

    /** {@code StatusView.Reason} is StatusReason. */
    static String nameOf(Class<?> type) {
        if (type.isAnnotationPresent(JsonTypeName.class)) {
            return type.getAnnotation(JsonTypeName.class).value();
        }
        Class<?> outer = type.getEnclosingClass();
        return (outer == null ? "" : nameOf(outer).replaceAll("View$", "")) + type.getSimpleName();
    }

    private ObjectNode ofEnum(Class<?> type) {
        ObjectNode schema = typed("string");
        StringBuilder text = new StringBuilder(comments.of(type).orElse(""));
        for (Object constant : type.getEnumConstants()) {
            String word = Json.mapper().convertValue(constant, String.class);
            schema.withArrayProperty("enum").add(word);
            comments.of(type, ((Enum<?>) constant).name())
                    .ifPresent(meaning -> text.append("\n- `" + word + "`: " + meaning));
        }
        return text.isEmpty() ? schema : schema.put("description", text.toString().strip());
    }

    private ObjectNode ofRecord(Class<?> type) {
        ObjectNode schema = typed("object");
        comments.of(type).ifPresent(text -> schema.put("description", text));
        for (Iterator<PropertyWriter> fields = fieldsOf(type); fields.hasNext(); ) {
            PropertyWriter field = fields.next();
            if (field.getAnnotation(JsonUnwrapped.class) != null) {
                addOptions(schema.withObjectProperty("properties"), type);
                continue;
            }
            ObjectNode value = of(field.getType());
            comments.of(type, field.getName()).ifPresent(text -> value.put("description", text));
            schema.withObjectProperty("properties").set(field.getName(), value);
        }
        Arrays.stream(type.getRecordComponents())
                .filter(Schemas::isRequired)
                .flatMap(Schemas::requiredNames)
                .forEach(name -> schema.withArrayProperty("required").add(name));
        return schema;
    }

    private void addOptions(ObjectNode properties, Class<?> holder) {
        boolean partial =
                Arrays.stream(holder.getRecordComponents())
                        .anyMatch(
                                field ->
                                        field.getType() == VolumeOptions.Change.class
                                                && !field.isAnnotationPresent(HasDefault.class));
        for (VolumeOption<?> option : VolumeOption.ALL) {
            ObjectNode value = partial ? orNull(of(option.type())) : of(option.type());
            properties.set(option.name(), value.put("description", option.description()));
        }
        if (holder == VolumeView.class) {
            properties.set(
                    VolumeKey.FIELD,
                    of(VolumeKey.class).put("description", "present if the volume is encrypted"));
            properties.set(
                    Doubt.FIELD,
                    of(Doubt.class)
                            .put(
                                    "description",
                                    "present until a person accepts the volume after a recovery"));
        }
    }

    private static Stream<String> requiredNames(RecordComponent field) {
        return field.getType() == VolumeOptions.class
                ? VolumeOption.ALL.stream()
                        .filter(VolumeOption::alwaysWritten)
                        .map(VolumeOption::name)
                : Stream.of(field.getName());
    }

    /** More than its components: Jackson also writes what looks like a getter. */
    private static Iterator<PropertyWriter> fieldsOf(Class<?> type) {
        try {
            var writer = Json.mapper().getSerializerProviderInstance().findValueSerializer(type);
            if (!(writer instanceof BeanSerializer)) {
                throw new IllegalArgumentException(type + " is not written field by field");
            }
            return writer.properties();
        } catch (JsonMappingException e) {
            throw new IllegalArgumentException("no schema for " + type, e);
        }
    }

    private static boolean isRequired(RecordComponent field) {
        return !field.isAnnotationPresent(HasDefault.class)
                && !BOXES.contains(field.getType())
                && field.getType() != VolumeOptions.Change.class
                && !Json.mapper().constructType(field.getGenericType()).isReferenceType();
    }
}
