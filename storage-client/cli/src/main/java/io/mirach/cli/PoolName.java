package io.mirach.cli;

import io.mirach.model.Pool;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Refuses a name that no pool can have before anything is sent. */
public final class PoolName implements ITypeConverter<String> {
    @Override
    public String convert(String text) {
        try {
            return Pool.checkName("pool", text);
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(e.getMessage());
        }
    }
}
