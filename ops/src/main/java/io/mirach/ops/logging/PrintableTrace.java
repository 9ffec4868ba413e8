package io.mirach.ops.logging;

import ch.qos.logback.classic.pattern.RootCauseFirstThrowableProxyConverter;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.StackTraceElementProxy;
import io.mirach.model.Printable;
import java.util.stream.Stream;

/** {@code %printableTrace} in a log's pattern: a stack trace whose messages are one line each. */
public final class PrintableTrace extends RootCauseFirstThrowableProxyConverter {
    @Override
    protected String throwableProxyToString(IThrowableProxy failure) {
        return super.throwableProxyToString(new Escaped(failure));
    }

    private record Escaped(IThrowableProxy failure) implements IThrowableProxy {
        @Override
        public String getMessage() {
            return Printable.line(String.valueOf(failure.getMessage()));
        }

        @Override
        public IThrowableProxy getCause() {
            return failure.getCause() == null ? null : new Escaped(failure.getCause());
        }

        @Override
        public IThrowableProxy[] getSuppressed() {
            return Stream.ofNullable(failure.getSuppressed())
                    .flatMap(Stream::of)
                    .map(Escaped::new)
                    .toArray(IThrowableProxy[]::new);
        }

        @Override
        public String getClassName() {
            return failure.getClassName();
        }

        @Override
        public StackTraceElementProxy[] getStackTraceElementProxyArray() {
            return failure.getStackTraceElementProxyArray();
        }

        @Override
        public int getCommonFrames() {
            return failure.getCommonFrames();
        }

        @Override
        public boolean isCyclic() {
            return failure.isCyclic();
        }
    }
}
