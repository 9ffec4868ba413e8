package io.mirach.ops.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.pattern.CompositeConverter;
import io.mirach.model.Printable;

/** {@code %printable(...)} in a log's pattern: one line, whatever callers have put into it. */
public final class PrintableLine extends CompositeConverter<ILoggingEvent> {
    @Override
    protected String transform(ILoggingEvent event, String text) {
        return Printable.line(text);
    }
}
