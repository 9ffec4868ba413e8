package io.mirach.model;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.databind.util.NameTransformer;
import java.io.IOException;
import java.util.Collection;
import java.util.Optional;

/**
 * Reads options from the fields that the enclosing record does not know. Jackson's own reader of
 * unwrapped values skips unknown fields, but requests and log entries must be refused for them.
 */
abstract class OptionsReader<T> extends JsonDeserializer<T> {
    // The name of the record component that holds them.
    private static final String COMPONENT = "options";

    private boolean unwrapped;

    abstract OptionsReader<T> another();

    @Override
    public final JsonDeserializer<T> unwrappingDeserializer(NameTransformer names) {
        OptionsReader<T> reader = another();
        reader.unwrapped = true;
        return reader;
    }

    static final class OfChange extends OptionsReader<VolumeOptions.Change> {
        @Override
        public VolumeOptions.Change deserialize(JsonParser in, DeserializationContext context)
                throws IOException {
            return read(in, context);
        }

        @Override
        OfChange another() {
            return new OfChange();
        }
    }

    static final class OfValues extends OptionsReader<VolumeOptions> {
        @Override
        public VolumeOptions deserialize(JsonParser in, DeserializationContext context)
                throws IOException {
            VolumeOptions.Change found = read(in, context);
            for (VolumeOption<?> option : VolumeOption.ALL) {
                if (option.alwaysWritten() && found.find(option).isEmpty()) {
                    return context.reportInputMismatch(
                            VolumeOptions.class, "the field '%s' is missing", option.name());
                }
            }
            return VolumeOptions.DEFAULT.with(found);
        }

        @Override
        OfValues another() {
            return new OfValues();
        }
    }

    final VolumeOptions.Change read(JsonParser in, DeserializationContext context)
            throws IOException {
        // Jackson would accept a field with the component's name, and then discard its value.
        if (!unwrapped
                && context.isEnabled(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                && COMPONENT.equals(in.currentName())) {
            throw new UnrecognizedPropertyException(
                    in,
                    "unknown field " + COMPONENT,
                    in.currentLocation(),
                    VolumeOptions.class,
                    COMPONENT,
                    getKnownPropertyNames());
        }
        if (!in.isExpectedStartObjectToken()) {
            return context.reportInputMismatch(VolumeOptions.class, "options need a JSON object");
        }
        VolumeOptions.Change found = VolumeOptions.Change.NONE;
        while (in.nextToken() == JsonToken.FIELD_NAME) {
            String name = in.currentName();
            JsonToken value = in.nextToken();
            Optional<VolumeOption<?>> option =
                    VolumeOption.ALL.stream().filter(each -> each.name().equals(name)).findFirst();
            if (option.isEmpty()) {
                context.handleUnknownProperty(in, this, VolumeOptions.class, name);
            } else if (value != JsonToken.VALUE_NULL) {
                found = withValue(found, option.get(), in, context);
            }
        }
        return found;
    }

    private static <V> VolumeOptions.Change withValue(
            VolumeOptions.Change found,
            VolumeOption<V> option,
            JsonParser in,
            DeserializationContext context)
            throws IOException {
        try {
            return found.withIfPresent(
                    option, Optional.ofNullable(context.readValue(in, option.type())));
        } catch (JsonMappingException e) {
            throw JsonMappingException.wrapWithPath(e, VolumeOptions.class, option.name());
        }
    }

    @Override
    public Collection<Object> getKnownPropertyNames() {
        return VolumeOption.ALL.stream().<Object>map(VolumeOption::name).toList();
    }
}
