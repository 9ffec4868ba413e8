package io.mirach.cli;

import io.mirach.admin.AdminClient;
import io.mirach.command.ExitCode;
import io.mirach.model.Printable;
import java.io.PrintWriter;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Shows a list of any length: each page as it comes, until nobody reads on.
 *
 * @param <T> its elements
 */
public abstract class ListCommand<T> extends ReadCommand<List<T>> {
    protected abstract Stream<List<T>> pages(AdminClient client);

    protected abstract Table table(List<T> page);

    @Override
    protected final List<T> fetch(AdminClient client) {
        return pages(client).flatMap(List::stream).toList();
    }

    @Override
    protected final void print(List<T> all, PrintWriter out) {
        table(all).print(out, "");
    }

    @Override
    final ExitCode once(AdminClient client, PrintWriter out) {
        Iterator<List<T>> pages = pages(client).filter(page -> !page.isEmpty()).iterator();
        if (!pages.hasNext()) {
            show(List.of(), out);
            return ExitCode.OK;
        }
        Table.Layout above = Table.Layout.NONE;
        String separator = "[ ";
        // Asking for an error also flushes.
        while (!out.checkError() && pages.hasNext()) {
            List<T> page = pages.next();
            switch (output) {
                case TABLE -> above = table(page).printBelow(above, out, "");
                case JSON -> {
                    for (T element : page) {
                        out.print(separator + Printable.lines(json(element)));
                        separator = ", ";
                    }
                }
                case YAML -> out.print(yaml(page));
            }
        }
        if (output == Output.JSON) {
            out.println(" ]");
        }
        out.flush();
        return ExitCode.OK;
    }
}
