package io.mirach.cli;

import io.mirach.model.Printable;
import java.io.PrintWriter;

/**
 * What all commands print to. {@code println} prints exactly one {@link Printable} line, whatever
 * names are in it. {@code print} escapes nothing: it is for help, and for what is escaped already.
 */
public final class LineWriter extends PrintWriter {
    private final PrintWriter target;

    public LineWriter(PrintWriter target) {
        super(target);
        this.target = target;
    }

    @Override
    public void println() {
        target.println();
    }

    @Override
    public void println(String line) {
        target.println(Printable.line(String.valueOf(line)));
    }

    @Override
    public void println(Object line) {
        println(String.valueOf(line));
    }
}
