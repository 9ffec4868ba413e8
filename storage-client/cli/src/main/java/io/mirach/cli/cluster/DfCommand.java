package io.mirach.cli.cluster;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.DfView;
import io.mirach.admin.Routes;
import io.mirach.admin.StatusView;
import io.mirach.admin.UsableSpace;
import io.mirach.cli.ByteSize;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Table;
import java.io.PrintWriter;
import java.util.Optional;
import java.util.function.Function;
import picocli.CommandLine.Command;

/** {@code mirach df}. */
@Command(
        name = "df",
        description = {
            "Show the space of every data directory.",
            "USED is the size of Mirach's files, garbage included. FREE is the free space of their file system.",
            "USABLE is the live data that the file system can hold, LIVE is what it holds, and WRITABLE is the rest. FULL is LIVE as a share of USABLE."
        },
        footer = {"", "Example:", "  mirach df -o json"})
public final class DfCommand extends ReadCommand<DfView> {
    @Override
    protected AdminCall request() {
        return AdminCall.get(Routes.DF);
    }

    @Override
    protected DfView fetch(AdminClient client) {
        return client.df();
    }

    @Override
    protected void print(DfView df, PrintWriter out) {
        Table table =
                new Table(
                        "NODE",
                        "DATA DIR",
                        ">SIZE",
                        ">USED",
                        ">FREE",
                        ">USABLE",
                        ">LIVE",
                        ">WRITABLE",
                        ">FULL",
                        "");
        for (DfView.Row row : df.rows()) {
            table.row(
                    row.node(),
                    row.path(),
                    ByteSize.format(row.capacityBytes()),
                    ByteSize.format(row.usedBytes()),
                    ByteSize.format(row.availableBytes()),
                    size(row.usable(), UsableSpace::totalBytes),
                    size(row.usable(), UsableSpace::liveBytes),
                    size(row.usable(), UsableSpace::freeBytes),
                    percentFull(row.usable()),
                    switch (row.fill()) {
                        case OK -> isDown(row) ? "DOWN" : "ok";
                        case NEAR_FULL -> "NEAR FULL";
                        case FULL -> "FULL: writes stopped";
                    });
        }
        StatusView.Capacity totals = df.totals();
        table.row(
                "total",
                "",
                ByteSize.format(totals.totalBytes()),
                ByteSize.format(totals.usedBytes()),
                ByteSize.format(totals.availableBytes()),
                size(totals.usable(), UsableSpace::totalBytes),
                size(totals.usable(), UsableSpace::liveBytes),
                size(totals.usable(), UsableSpace::freeBytes),
                percentFull(totals.usable()),
                "");
        table.print(out, "");
        out.println();
        out.println(
                "volumes provisioned: "
                        + ByteSize.format(df.provisionedBytes())
                        + " (thin; each stored block takes its size in every replica)");
        out.println("to see what volumes can still write after replication: mirach pool ls");
        for (DfView.Row row : df.rows()) {
            if (row.fill() != DfView.Fill.OK) {
                out.println(
                        "warning: "
                                + row.node()
                                + " "
                                + row.path()
                                + (row.fill() == DfView.Fill.FULL ? " is full" : " is nearly full")
                                + ": delete volumes ('mirach volume rm NAME --permanent', 'mirach trash"
                                + " purge NAME') or make its disk larger");
            }
        }
    }

    private static boolean isDown(DfView.Row row) {
        return row.usable().equals(Optional.of(UsableSpace.NONE));
    }

    private static String size(Optional<UsableSpace> usable, Function<UsableSpace, Long> bytes) {
        return usable.map(bytes).map(ByteSize::format).orElse("");
    }

    private static String percentFull(Optional<UsableSpace> usable) {
        return usable.filter(space -> space.totalBytes() > 0)
                .map(space -> Math.round(100.0 * space.liveBytes() / space.totalBytes()) + "%")
                .orElse("");
    }
}
