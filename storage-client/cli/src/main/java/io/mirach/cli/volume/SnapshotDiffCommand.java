package io.mirach.cli.volume;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.ChangesView;
import io.mirach.admin.Routes;
import io.mirach.cli.ByteSize;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Table;
import io.mirach.model.SnapshotName;
import java.io.PrintWriter;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach snapshot diff}. */
@Command(
        name = "diff",
        description = {
            "Show which ranges of a volume changed since a snapshot.",
            "The command reads no data. Its run time depends on the amount of"
                    + " change, not on the volume's size. A block that was rewritten with"
                    + " the same bytes counts as changed."
        },
        footer = {
            "",
            "Examples:",
            "  mirach snapshot diff vm1@sunday",
            "  mirach snapshot diff vm1@sunday monday -o json",
            "  mirach volume export vm1@monday vm1.mbk --from sunday"
        })
final class SnapshotDiffCommand extends ReadCommand<ChangesView> {
    private static final String HEAD = "head";

    @Parameters(
            index = "0",
            paramLabel = "VOLUME@OLD",
            description = "The snapshot to compare with.")
    String old;

    @Parameters(
            index = "1",
            paramLabel = "NEW",
            arity = "0..1",
            defaultValue = HEAD,
            description =
                    "Another snapshot of the volume, or 'head' for its current content."
                            + " Default: ${DEFAULT-VALUE}.")
    String newer;

    @Option(names = "--total", description = "Show only the total size of the changes.")
    boolean total;

    private SnapshotName from() {
        return SnapshotCommands.parsed(old);
    }

    private Optional<String> to() {
        return Optional.of(newer)
                .filter(name -> !name.equals(HEAD))
                .map(name -> SnapshotCommands.parsed(from().volume() + "@" + name).name());
    }

    @Override
    protected AdminCall request() {
        return AdminCall.get(Routes.changes(from(), to(), 0));
    }

    @Override
    protected ChangesView fetch(AdminClient client) {
        // The changes come in pages: all must be of the snapshots that have these names now.
        client.snapshots(from().volume());
        ChangesView changes = client.changes(from(), to());
        to().ifPresent(newer -> client.snapshot(new SnapshotName(from().volume(), newer)));
        return changes;
    }

    @Override
    protected void print(ChangesView changes, PrintWriter out) {
        if (!total && !changes.ranges().isEmpty()) {
            Table table = new Table(">OFFSET", ">LENGTH");
            for (ChangesView.Range range : changes.ranges()) {
                table.row(Long.toString(range.offsetBytes()), Long.toString(range.lengthBytes()));
            }
            table.print(out, "");
            out.println();
        }
        out.printf(
                "%s (%d bytes) of %s changed from %s to %s, in %d range%s%n",
                ByteSize.format(changes.changedBytes()),
                changes.changedBytes(),
                ByteSize.format(changes.sizeBytes()),
                from(),
                changes.to().orElse("now"),
                changes.ranges().size(),
                changes.ranges().size() == 1 ? "" : "s");
    }
}
