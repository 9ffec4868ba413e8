package io.mirach.bench;

import java.util.Collection;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.ChainedOptionsBuilder;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;
import org.openjdk.jmh.runner.options.VerboseMode;

/**
 * Runs benchmarks in this JVM just long enough to see that they work: what they measure here means
 * nothing. A benchmark that fails, or that loses a buffer, fails the test.
 */
final class BriefRun {
    private BriefRun() {}

    /** Options for small working sets and one short iteration, to be narrowed by name. */
    static ChainedOptionsBuilder options() {
        return new OptionsBuilder()
                .forks(0)
                .warmupIterations(0)
                .measurementIterations(1)
                .measurementTime(TimeValue.milliseconds(50))
                .param("workingSetMiB", "4")
                .shouldFailOnError(true)
                .verbosity(VerboseMode.SILENT);
    }

    static Collection<RunResult> of(ChainedOptionsBuilder options) throws RunnerException {
        return new Runner(options.build()).run();
    }
}
