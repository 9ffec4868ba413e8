package io.mirach.testing;

import io.netty.util.ResourceLeakDetector;
import io.netty.util.ResourceLeakDetectorFactory;
import java.lang.ref.Reference;
import java.lang.reflect.Field;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Fails a test class after which Netty finds a leak. Netty itself only logs one, and only if it
 * tracks another buffer after the garbage collection. Thread-safe.
 */
public final class LeakCheck implements BeforeAllCallback, BeforeEachCallback, AfterAllCallback {
    private static final int SHOWN_REPORTS = 10;
    private static final Queue<Detector<?>> DETECTORS = new ConcurrentLinkedQueue<>();
    private static final Queue<String> REPORTS = new ConcurrentLinkedQueue<>();
    private static volatile String runningTest = "";

    /** JUnit calls this before it initializes a test class, and so before Netty makes detectors. */
    public LeakCheck() {
        ResourceLeakDetectorFactory.setResourceLeakDetectorFactory(
                new ResourceLeakDetectorFactory() {
                    @Override
                    @SuppressWarnings("deprecation") // The only abstract method.
                    public <T> ResourceLeakDetector<T> newResourceLeakDetector(
                            Class<T> type, int samplingInterval, long maxActive) {
                        Detector<T> detector = new Detector<>(type, samplingInterval);
                        DETECTORS.add(detector);
                        return detector;
                    }
                });
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        runningTest = context.getRequiredTestClass().getSimpleName();
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        runningTest =
                context.getRequiredTestClass().getSimpleName()
                        + "#"
                        + context.getRequiredTestMethod().getName();
    }

    @Override
    public void afterAll(ExtensionContext context) {
        requireNoLeaks();
    }

    static void requireNoLeaks() {
        if (DETECTORS.stream().anyMatch(Detector::mayHaveNewLeaks)) {
            System.gc();
        }
        DETECTORS.forEach(Detector::reportCollected);
        List<String> reports = Stream.generate(REPORTS::poll).takeWhile(Objects::nonNull).toList();
        if (!reports.isEmpty()) {
            throw new AssertionError(
                    reports.size()
                            + " leaks; each hint names the test that ran at the allocation\n"
                            + String.join("\n", reports.stream().limit(SHOWN_REPORTS).toList()));
        }
    }

    private static final class Detector<T> extends ResourceLeakDetector<T> {
        private volatile boolean usedSinceCheck;

        Detector(Class<T> type, int samplingInterval) {
            super(type, samplingInterval);
        }

        /** Spares most test classes a full collection. */
        boolean mayHaveNewLeaks() {
            return usedSinceCheck && !unreleased().isEmpty();
        }

        @SuppressWarnings("unchecked") // Netty never looks at a tracked object.
        void reportCollected() {
            T probe = (T) new Object();
            // Another thread queues the cleared references; tracking something reads that queue.
            while (unreleased().stream().anyMatch(tracker -> tracker.refersTo(null))) {
                trackForcibly(probe).close(probe);
            }
            usedSinceCheck = false;
        }

        @SuppressWarnings("unchecked")
        private Collection<Reference<?>> unreleased() {
            try {
                Field trackers = ResourceLeakDetector.class.getDeclaredField("allLeaks");
                trackers.setAccessible(true);
                return (Collection<Reference<?>>) trackers.get(this);
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException("this Netty keeps its trackers elsewhere", e);
            }
        }

        @Override
        protected Object getInitialHint(String type) {
            usedSinceCheck = true;
            return runningTest;
        }

        /** Whatever the log level is. */
        @Override
        protected boolean needReport() {
            return true;
        }

        @Override
        protected void reportTracedLeak(String type, String records) {
            super.reportTracedLeak(type, records);
            String ownFrames =
                    records.replaceAll(
                            "(?m)^\\t(org\\.junit|org\\.apache\\.maven|java\\.base).*\\R?", "");
            REPORTS.add("LEAK: a " + type + " was not released" + ownFrames);
        }

        @Override
        protected void reportUntracedLeak(String type) {
            reportTracedLeak(type, "");
        }
    }
}
