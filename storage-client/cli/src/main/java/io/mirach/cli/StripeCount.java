package io.mirach.cli;

import io.mirach.model.Stripes;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads the value of {@code --stripes}. */
@NullMarked
public final class StripeCount implements ITypeConverter<Integer> {
    @Override
    public Integer convert(String text) {
        try {
            return Stripes.parse(text);
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(e.getMessage());
        }
    }
}
