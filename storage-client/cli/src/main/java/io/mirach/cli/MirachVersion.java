package io.mirach.cli;

import java.util.Objects;
import picocli.CommandLine.IVersionProvider;

/** The version that the jar was built as, and the commit if the launcher knows it. */
public final class MirachVersion implements IVersionProvider {
    /** E.g. {@code 0.5.0}; {@code development} when run from class files. */
    public static String current() {
        return Objects.requireNonNullElse(
                MirachVersion.class.getPackage().getImplementationVersion(), "development");
    }

    @Override
    public String[] getVersion() {
        String commit = System.getProperty("mirach.commit", "");
        return new String[] {
            "mirach " + current() + (commit.isEmpty() ? "" : " (commit " + commit + ")"),
            "Java " + Runtime.version() + " on " + System.getProperty("os.arch")
        };
    }
}
