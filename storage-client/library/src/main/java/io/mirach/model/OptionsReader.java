package io.mirach.model;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.AnnotationIntrospector;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.deser.BeanDeserializerFactory;
import com.fasterxml.jackson.databind.deser.ContextualDeserializer;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
import com.fasterxml.jackson.databind.deser.ResolvableDeserializer;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.AnnotationIntrospectorPair;
import com.fasterxml.jackson.databind.util.NameTransformer;
import com.fasterxml.jackson.databind.util.TokenBuffer;
import java.io.IOException;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Reads a record whose component {@code options} is unwrapped, so that each {@link VolumeOption} is
 * a field beside the record's own. Jackson can do that only from 2.19 on, and programs that use the
 * client may have an older one. It also skips unknown fields there, but requests and log entries
 * must be refused for them.
 */
public final class OptionsReader extends JsonDeserializer<Object>
        implements ContextualDeserializer {
    private static final String COMPONENT = "options";

    // Jackson makes one instance for each record, and names the record only afterwards.
    private volatile Shape shape;

    /** A record's reader that expects the options in one field, and the fields that JSON has. */
    private record Shape(JsonDeserializer<Object> nested, Set<Object> fields, boolean hasValues) {}

    private record Keyed(
            VolumeOptions.Change options,
            Optional<VolumeKey> dataKey,
            Optional<Doubt> doubt,
            Optional<Long> recoveredHead) {}

    @Override
    public JsonDeserializer<?> createContextual(DeserializationContext context, BeanProperty unused)
            throws JsonMappingException {
        if (shape == null) {
            JsonDeserializer<Object> nested = withoutUnwrapping(context);
            Set<Object> fields = new LinkedHashSet<>(nested.getKnownPropertyNames());
            fields.remove(COMPONENT);
            VolumeOption.ALL.forEach(option -> fields.add(option.name()));
            // A change of options cannot name a data key or a doubt.
            boolean hasValues =
                    Stream.of(nested.handledType().getRecordComponents())
                            .anyMatch(each -> each.getType() == VolumeOptions.class);
            shape = new Shape(nested, fields, hasValues);
        }
        return this;
    }

    private static JsonDeserializer<Object> withoutUnwrapping(DeserializationContext context)
            throws JsonMappingException {
        AnnotationIntrospector blind =
                new AnnotationIntrospectorPair(
                        context.getAnnotationIntrospector(), AnnotationIntrospector.nopInstance()) {
                    @Override
                    public NameTransformer findUnwrappingNameTransformer(AnnotatedMember member) {
                        return null;
                    }
                };
        DeserializationConfig config = context.getConfig().with(blind);
        DeserializationContext plain =
                ((DefaultDeserializationContext) context).createDummyInstance(config);
        JavaType type = context.getContextualType();
        JsonDeserializer<Object> nested =
                ((BeanDeserializerFactory) context.getFactory())
                        .buildBeanDeserializer(plain, type, config.introspect(type));
        ((ResolvableDeserializer) nested).resolve(plain);
        return nested;
    }

    @Override
    public Object deserialize(JsonParser in, DeserializationContext context) throws IOException {
        // After a type's name, Jackson is inside the object already.
        JsonToken token = in.isExpectedStartObjectToken() ? in.nextToken() : in.currentToken();
        if (token != JsonToken.FIELD_NAME && token != JsonToken.END_OBJECT) {
            return context.handleUnexpectedToken(handledType(), in);
        }
        TokenBuffer regrouped = new TokenBuffer(in, context);
        regrouped.writeStartObject();
        VolumeOptions.Change options = VolumeOptions.Change.NONE;
        Optional<VolumeKey> dataKey = Optional.empty();
        Optional<Doubt> doubt = Optional.empty();
        Optional<Long> recoveredHead = Optional.empty();
        for (; token == JsonToken.FIELD_NAME; token = in.nextToken()) {
            String name = in.currentName();
            Optional<VolumeOption<?>> option = optionNamed(name);
            in.nextToken();
            if (option.isPresent()) {
                options = withValue(options, option.get(), in, context);
            } else if (name.equals(VolumeKey.FIELD) && shape.hasValues) {
                dataKey = Optional.of(context.readValue(in, VolumeKey.class));
            } else if (name.equals(Doubt.FIELD) && shape.hasValues) {
                doubt = Optional.of(context.readValue(in, Doubt.class));
            } else if (name.equals(RecoveredHead.FIELD) && shape.hasValues) {
                recoveredHead = Optional.of(context.readValue(in, Long.class));
            } else if (shape.fields.contains(name)) {
                regrouped.writeFieldName(name);
                regrouped.copyCurrentStructure(in);
            } else {
                context.handleUnknownProperty(in, this, handledType(), name);
            }
        }
        regrouped.writeFieldName(COMPONENT);
        regrouped.writeEmbeddedObject(
                dataKey.isPresent() || doubt.isPresent() || recoveredHead.isPresent()
                        ? new Keyed(options, dataKey, doubt, recoveredHead)
                        : options);
        regrouped.writeEndObject();
        return shape.nested.deserialize(regrouped.asParserOnFirstToken(), context);
    }

    @Override
    public Class<?> handledType() {
        return shape == null ? null : shape.nested.handledType();
    }

    @Override
    public Collection<Object> getKnownPropertyNames() {
        return shape.fields;
    }

    @Override
    public boolean isCachable() {
        return true;
    }

    private static Optional<VolumeOption<?>> optionNamed(String name) {
        return VolumeOption.ALL.stream().filter(each -> each.name().equals(name)).findFirst();
    }

    private static <V> VolumeOptions.Change withValue(
            VolumeOptions.Change found,
            VolumeOption<V> option,
            JsonParser in,
            DeserializationContext context)
            throws IOException {
        try {
            return in.hasToken(JsonToken.VALUE_NULL)
                    ? found
                    : found.withIfPresent(
                            option, Optional.ofNullable(context.readValue(in, option.type())));
        } catch (JsonMappingException | IllegalArgumentException e) {
            throw JsonMappingException.wrapWithPath(e, VolumeOptions.class, option.name());
        }
    }

    /** Takes the options that a record's reader has gathered, or reads an object of them. */
    static final class OfChange extends JsonDeserializer<VolumeOptions.Change> {
        @Override
        public VolumeOptions.Change deserialize(JsonParser in, DeserializationContext context)
                throws IOException {
            if (in.hasToken(JsonToken.VALUE_EMBEDDED_OBJECT)) {
                return (VolumeOptions.Change) in.getEmbeddedObject();
            }
            if (!in.isExpectedStartObjectToken()) {
                return context.reportInputMismatch(
                        VolumeOptions.class, "options need a JSON object");
            }
            VolumeOptions.Change found = VolumeOptions.Change.NONE;
            while (in.nextToken() == JsonToken.FIELD_NAME) {
                String name = in.currentName();
                Optional<VolumeOption<?>> option = optionNamed(name);
                in.nextToken();
                if (option.isPresent()) {
                    found = withValue(found, option.get(), in, context);
                } else {
                    context.handleUnknownProperty(in, this, VolumeOptions.class, name);
                }
            }
            return found;
        }
    }

    /** Likewise, and insists on the options that every release writes. */
    static final class OfValues extends JsonDeserializer<VolumeOptions> {
        @Override
        public VolumeOptions deserialize(JsonParser in, DeserializationContext context)
                throws IOException {
            Keyed keyed =
                    in.getEmbeddedObject() instanceof Keyed gathered
                            ? gathered
                            : new Keyed(
                                    new OfChange().deserialize(in, context),
                                    Optional.empty(),
                                    Optional.empty(),
                                    Optional.empty());
            VolumeOptions.Change found = keyed.options;
            for (VolumeOption<?> option : VolumeOption.ALL) {
                if (option.alwaysWritten() && found.find(option).isEmpty()) {
                    return context.reportInputMismatch(
                            VolumeOptions.class, "the field '%s' is missing", option.name());
                }
            }
            return VolumeOptions.DEFAULT
                    .with(found)
                    .withDataKey(keyed.dataKey)
                    .withDoubt(keyed.doubt)
                    .withRecoveredHead(keyed.recoveredHead);
        }
    }
}
