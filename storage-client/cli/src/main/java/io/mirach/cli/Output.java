package io.mirach.cli;

import java.io.PrintWriter;
import org.jspecify.annotations.NullMarked;

/** How a command shows its answer. */
@NullMarked
public enum Output {
    TABLE,
    JSON,
    YAML;

    public void show(Object answer, Runnable asTable, PrintWriter out) {
        switch (this) {
            case TABLE -> asTable.run();
            case JSON -> ReadCommand.json(answer).lines().forEach(out::println);
            case YAML -> out.print(ReadCommand.yaml(answer));
        }
        out.flush();
    }
}
