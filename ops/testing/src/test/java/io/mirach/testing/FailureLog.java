package io.mirach.testing;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/** Maven writes what a test class prints to a file. This names that file when a test fails. */
public final class FailureLog implements TestExecutionListener {
    // System.err leads to that file too.
    private static final PrintStream CONSOLE =
            new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8);

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        String reports = System.getProperty("mirach.reports");
        if (reports == null || result.getStatus() != TestExecutionResult.Status.FAILED) {
            return;
        }
        for (var segment : test.getUniqueIdObject().getSegments()) {
            if (segment.getType().equals("class")) {
                Path log = Path.of(reports, segment.getValue() + "-output.txt");
                CONSOLE.println(test.getLegacyReportingName() + " failed; its log is " + log);
            }
        }
    }

    /** Divides the log by tests. It also makes the file exist for a class that prints nothing. */
    @Override
    public void executionStarted(TestIdentifier test) {
        if (test.isTest()) {
            System.out.println("== " + test.getLegacyReportingName());
        }
    }
}
