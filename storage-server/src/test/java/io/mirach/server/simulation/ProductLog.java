package io.mirach.server.simulation;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.AppenderBase;
import io.mirach.protocol.FutureFailure;
import io.mirach.server.simulation.world.SimulatedScheduler;
import io.mirach.server.simulation.world.World;
import java.util.List;
import java.util.NoSuchElementException;
import org.slf4j.LoggerFactory;

/**
 * Shows the product's log in the trace. A programming error that the product only logs is a
 * violation.
 */
final class ProductLog extends AppenderBase<ILoggingEvent> {
    private static final List<Class<?>> BUGS =
            List.of(
                    Error.class,
                    NullPointerException.class,
                    NoSuchElementException.class,
                    IndexOutOfBoundsException.class,
                    IllegalArgumentException.class,
                    ClassCastException.class,
                    java.util.ConcurrentModificationException.class);

    private final World world;
    private final SimulatedScheduler scheduler;
    private final Tally tally;

    private ProductLog(World world, SimulatedScheduler scheduler, Tally tally) {
        this.tally = tally;
        this.world = world;
        this.scheduler = scheduler;
    }

    static void showIn(World world, SimulatedScheduler scheduler, Tally tally) {
        Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        root.getLoggerContext().reset();
        root.setLevel(Level.INFO);
        ProductLog log = new ProductLog(world, scheduler, tally);
        log.start();
        root.addAppender(log);
    }

    @Override
    protected void append(ILoggingEvent event) {
        if (scheduler.isAfterCrash()) {
            return;
        }
        tally.logged(event.getFormattedMessage());
        if (event.getFormattedMessage().contains(" differ in block ")) {
            world.fail(new AssertionError(event.getFormattedMessage()));
        }
        world.remark(event.getLevel() + " " + event.getFormattedMessage());
        if (event.getThrowableProxy() instanceof ThrowableProxy proxy) {
            Throwable cause = FutureFailure.cause(proxy.getThrowable());
            world.remark(cause.toString());
            if (BUGS.stream().anyMatch(bug -> bug.isInstance(cause))) {
                world.fail(new AssertionError(event.getFormattedMessage(), cause));
            }
        }
    }
}
