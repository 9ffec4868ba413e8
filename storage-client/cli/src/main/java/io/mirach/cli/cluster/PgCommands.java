package io.mirach.cli.cluster;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.PgView;
import io.mirach.admin.Routes;
import io.mirach.admin.move.MoveClient;
import io.mirach.cli.ByteSize;
import io.mirach.cli.MirachCommand;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Table;
import io.mirach.cli.Wording;
import java.io.PrintWriter;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;

/** {@code mirach pg}. */
@Command(
        name = "pg",
        description = {
            "List, scrub, verify and recover placement groups.",
            "A placement group (PG) is a Raft group that stores blocks of volumes."
        },
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            PgCommands.Ls.class,
            PgScrubCommand.class,
            PgVerifyCommand.class,
            PgRecoverCommand.class
        })
public final class PgCommands {
    @Command(
            name = "ls",
            description = {
                "List the placement groups with leader, term, applied index and members.",
                "Each member shows how many log entries it lags behind the leader. If"
                        + " the leader's log no longer has those entries, the member is copied"
                        + " from the leader and shows 'backfill' with progress, rate and time"
                        + " left. Damaged blocks are never served; they are repaired from"
                        + " another replica.",
                "A group that was recovered after a permanent loss of quorum shows"
                        + " the time of the recovery; see 'mirach pg recover'.",
                "A retiring group is emptied and then removed.",
                "LIVE is the amount of data in each replica.",
                "SCRUBBED is the time since a scrub last found all blocks intact and"
                        + " all replicas equal. The node setting 'scrub-every' sets the"
                        + " interval."
            },
            footer = {
                "",
                "Examples:",
                "  mirach pg ls",
                "  mirach pg ls -o json | jq '.[].leader'"
            })
    static final class Ls extends ReadCommand<List<PgView>> {
        private Set<Integer> retiring = Set.of();

        @Override
        protected AdminCall request() {
            return AdminCall.get(Routes.PGS);
        }

        @Override
        protected List<PgView> fetch(AdminClient client) {
            List<PgView> groups = client.placementGroups();
            if (showsTable()) {
                retiring = Set.copyOf(new MoveClient(client).slotsIfKnown().retiringGroups());
            }
            return groups;
        }

        @Override
        protected void print(List<PgView> pgs, PrintWriter out) {
            Table table =
                    new Table(
                            "PG",
                            "STATE",
                            "LEADER",
                            ">TERM",
                            ">APPLIED",
                            "POOL",
                            ">LIVE",
                            "SCRUBBED",
                            "MEMBERS");
            for (PgView pg : pgs) {
                table.row(
                        pg.id() == 0 ? "meta" : "pg" + pg.id(),
                        pg.state()
                                + (retiring.contains(pg.id()) ? ", retiring" : "")
                                + recovered(pg),
                        pg.leader().orElse(""),
                        pg.term(),
                        pg.appliedIndex(),
                        pg.pool().orElse(""),
                        pg.liveBytes().map(ByteSize::format).orElse(""),
                        pg.id() == 0 ? "" : scrubbed(pg.scrub()),
                        pg.members().stream().map(Ls::member).collect(Collectors.joining(", ")));
            }
            table.print(out, "");
        }

        private static String recovered(PgView pg) {
            return pg.recovery()
                    .map(recovery -> Instant.ofEpochMilli(recovery.orderedAtMs()))
                    .map(at -> ", recovered " + at.truncatedTo(ChronoUnit.SECONDS))
                    .orElse("");
        }

        private String scrubbed(PgView.Scrub scrub) {
            if (scrub.finding().isPresent()) {
                return "different";
            }
            if (scrub.percent().isPresent()) {
                return "now " + scrub.percent().getAsInt() + " %";
            }
            long nowMs = MirachCommand.contextOf(spec).clock().currentTimeMs();
            String ago =
                    scrub.doneAtMs() == 0
                            ? "never"
                            : Wording.age(Math.max(0, nowMs - scrub.doneAtMs()));
            return scrub.ordered() ? ago + ", soon" : ago;
        }

        static String compared(PgView.Unproven proof) {
            return proof.totalBytes() == 0 ? "" : ", " + proof.percent() + " % compared";
        }

        private static String member(PgView.Member member) {
            String condition;
            if (member.lostBecause().isPresent()) {
                condition = "quarantined";
            } else if (member.backfill().isPresent()) {
                condition = Wording.of(member.backfill().get());
            } else if (member.incoming()) {
                condition = "moves in" + member.unproven().map(Ls::compared).orElse("");
            } else if (member.needsBackfill()) {
                condition = "needs backfill";
            } else if (!member.damage().intact()) {
                condition =
                        member.damage().beyondRepair().isPresent()
                                ? "damaged"
                                : member.damage().blocks() + " blocks damaged";
            } else if (member.unproven().isPresent() && !member.role().equals("UNREACHABLE")) {
                condition = "unverified" + compared(member.unproven().get());
            } else if (member.role().equals("LEADER")) {
                condition = "leader";
            } else if (!member.role().equals("FOLLOWER")) {
                condition = member.role().toLowerCase(Locale.ROOT);
            } else if (member.lagEntries() > 0) {
                condition = member.lagEntries() + " behind";
            } else {
                return member.node();
            }
            return member.node() + " (" + condition + ")";
        }
    }
}
