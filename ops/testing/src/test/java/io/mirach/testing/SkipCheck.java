package io.mirach.testing;

import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * In CI, fails a test JVM at its end if it skipped a test that is not listed here. It listens to
 * the launcher, since no extension hears of a disabled class. Thread-safe.
 */
public final class SkipCheck implements LauncherSessionListener, TestExecutionListener {
    private static final String SET_IN_CI = "MIRACH_REQUIRE_CLIENTS";

    /** {@code Class} if it is skipped as a whole, else {@code Class#method}. */
    private static final Set<String> ALLOWED =
            Set.of(
                    // ops/testing/csi-guest runs it.
                    "CsiGuestIT");

    private final Queue<String> unlisted = new ConcurrentLinkedQueue<>();

    @Override
    public void launcherSessionOpened(LauncherSession session) {
        if (System.getenv(SET_IN_CI) != null) {
            session.getLauncher().registerTestExecutionListeners(this);
        }
    }

    @Override
    public void executionSkipped(TestIdentifier test, String reason) {
        String name = nameOf(test);
        if (!ALLOWED.contains(name)) {
            unlisted.add(name + ": " + reason);
        }
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (result.getStatus() == TestExecutionResult.Status.ABORTED) {
            executionSkipped(test, result.getThrowable().map(Throwable::getMessage).orElse(""));
        }
    }

    @Override
    public void launcherSessionClosed(LauncherSession session) {
        if (!unlisted.isEmpty()) {
            throw new IllegalStateException(
                    SET_IN_CI
                            + " is set, and SkipCheck does not list these skipped tests:\n"
                            + String.join("\n", unlisted));
        }
    }

    private static String nameOf(TestIdentifier test) {
        TestSource source = test.getSource().orElse(null);
        if (source instanceof MethodSource method) {
            return method.getJavaClass().getSimpleName() + "#" + method.getMethodName();
        }
        return source instanceof ClassSource type
                ? type.getJavaClass().getSimpleName()
                : test.getDisplayName();
    }
}
