package io.mirach.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * On Linux, writes each test class's wall and CPU time in milliseconds beside its report, for
 * {@code .ci/slowest}. Confined to JUnit's thread: a JVM runs one class at a time.
 */
public final class ClassTimes implements TestExecutionListener {
    private static final Path STAT = Path.of("/proc/self/stat");
    private static final String REPORTS = System.getProperty("mirach.reports", "");
    private static final int MS_PER_TICK = 10;

    private long startNanos;
    private long startCpuMs;

    @Override
    public void executionStarted(TestIdentifier test) {
        if (isTimed(test)) {
            startNanos = System.nanoTime();
            startCpuMs = cpuMs();
        }
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (isTimed(test)) {
            String name = ((ClassSource) test.getSource().orElseThrow()).getClassName();
            long wallMs = (System.nanoTime() - startNanos) / 1_000_000;
            try {
                Files.writeString(
                        Files.createDirectories(Path.of(REPORTS)).resolve(name + ".time"),
                        wallMs + " " + (cpuMs() - startCpuMs) + " " + name + "\n");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private static boolean isTimed(TestIdentifier test) {
        return !REPORTS.isEmpty()
                && test.getSource().orElse(null) instanceof ClassSource source
                && !source.getJavaClass().isMemberClass()
                && Files.exists(STAT);
    }

    /** Of this JVM and its children that have ended: fields 14 to 17 in proc(5). */
    private static long cpuMs() {
        try {
            String[] fields = Files.readString(STAT).split(" ", -1);
            return Arrays.stream(fields, 13, 17).mapToLong(Long::parseLong).sum() * MS_PER_TICK;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
