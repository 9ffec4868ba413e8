package io.mirach.cli.cluster;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.ClusterCalls;
import io.mirach.admin.PgView;
import io.mirach.admin.ScrubRequest;
import io.mirach.cli.ChangeCommand;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach pg scrub}. */
@Command(
        name = "scrub",
        description = {
            "Scrub a placement group now, and repair any damage.",
            "A scrub reads and compares every block of all replicas. It also runs"
                    + " automatically at the interval of the node setting 'scrub-every'"
                    + " (7d). A damaged block is repaired from another replica. A replica"
                    + " that differs from the majority is discarded and rebuilt.",
            "The scrub starts once all replicas are online and up to date. The"
                    + " setting 'limits.scrub-rate' limits each disk's read rate. The"
                    + " command waits until the group is clean. If you interrupt it, the"
                    + " scrub continues."
        },
        footer = {"", "Examples:", "  mirach pg scrub pg1", "  mirach pg scrub all --no-wait"})
final class PgScrubCommand extends ChangeCommand {
    @Parameters(paramLabel = "PG", description = "A placement group such as pg1, or 'all'.")
    String group;

    @Option(
            names = "--no-wait",
            description = "Request the scrub and return. Follow it with 'mirach pg ls'.")
    boolean noWait;

    private ScrubRequest body() {
        return new ScrubRequest(
                group.equals(PgVerifyCommand.ALL)
                        ? List.of()
                        : List.of(PgVerifyCommand.number(group)));
    }

    @Override
    protected List<AdminCall> requests() {
        return List.of(ClusterCalls.scrub(body()));
    }

    @Override
    protected String check(AdminClient client) {
        List<PgView> groups = groups(client);
        return "scrub "
                + groups.stream().map(pg -> "pg" + pg.id()).collect(Collectors.joining(", "));
    }

    private List<PgView> groups(AdminClient client) {
        List<Integer> named = body().pgs();
        return client.placementGroups().stream()
                .filter(pg -> pg.id() > 0)
                .filter(pg -> named.isEmpty() || named.contains(pg.id()))
                .toList();
    }

    @Override
    protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
        client.scrub(body());
        if (noWait) {
            out.println("the scrub was requested; check with 'mirach pg ls'");
            return;
        }
        leaves("the scrub goes on; 'mirach pg ls' shows how far it is");
        // As long as it takes: it depends on how much there is.
        List<PgView> last =
                progress()
                        .watch(
                                () -> groups(client),
                                groups -> groups.stream().allMatch(PgScrubCommand::hasEnded),
                                PgScrubCommand::wording,
                                Duration.ofDays(365));
        for (PgView pg : last) {
            if (pg.scrub().finding().isEmpty()) {
                out.println("pg" + pg.id() + ": all blocks are intact, all replicas are equal");
            }
        }
        out.flush();
        for (PgView pg : last) {
            if (pg.scrub().finding().isPresent()) {
                throw new MirachException(
                                ErrorCode.CHECKSUM_MISMATCH,
                                "pg" + pg.id() + ": " + pg.scrub().finding().get())
                        .withRemedy("mirach pg verify pg" + pg.id());
            }
        }
    }

    private static boolean hasEnded(PgView pg) {
        return !pg.scrub().ordered() || pg.scrub().finding().isPresent();
    }

    private static String wording(List<PgView> groups) {
        List<PgView> left = groups.stream().filter(pg -> !hasEnded(pg)).toList();
        String under =
                left.stream()
                        .filter(pg -> pg.scrub().percent().isPresent())
                        // In tens, so that it is a few lines.
                        .map(
                                pg ->
                                        "pg"
                                                + pg.id()
                                                + " "
                                                + 10 * (pg.scrub().percent().getAsInt() / 10)
                                                + " %")
                        .collect(Collectors.joining(", "));
        return "scrubbing, "
                + left.size()
                + " of "
                + groups.size()
                + " left"
                + (under.isEmpty() ? "" : ": " + under);
    }
}
