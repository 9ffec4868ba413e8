package io.mirach.cli.backup;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.backup.BackupCalls;
import io.mirach.admin.backup.BackupClient;
import io.mirach.admin.backup.ChainView;
import io.mirach.admin.backup.PromoteRequest;
import io.mirach.admin.backup.PromotionView;
import io.mirach.admin.backup.StandbyView;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.CliClock;
import io.mirach.cli.MirachCommand;
import io.mirach.cli.Progress;
import io.mirach.cli.Wording;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that move the use of volumes from one site to another. */
final class HandOverCommands {
    private HandOverCommands() {}

    @Command(
            name = "promote",
            aliases = "failover",
            description = {
                "Fail over to a standby.",
                "Its volumes become usable, and this cluster takes over their"
                        + " backups. If the store is reachable, the standby first applies the"
                        + " latest backup. Stop the guests at the other site beforehand."
            },
            footer = {
                "",
                "Examples:",
                "  mirach standby promote db-data",
                "  mirach standby promote db-data --lossless    after 'standby demote' at the other site"
            })
    static final class Promote extends StandbyCommands.OfStandby {
        private static final Duration CATCH_UP_LIMIT = Duration.ofMinutes(5);

        @Option(
                names = "--now",
                description = "Fail over immediately, without applying newer backups.")
        boolean now;

        @Option(
                names = "--lossless",
                description =
                        "Fail over only if the standby has the final backups of the demoted volumes.")
        boolean lossless;

        @Override
        protected List<AdminCall> changes(AdminClient client) {
            return List.of(
                    BackupCalls.promote(standby(client).id(), new PromoteRequest(now, lossless)));
        }

        @Override
        protected String check(AdminClient client) {
            StandbyView standby = standby(client);
            return "promote "
                    + StandbyCommands.names(standby)
                    + " as of "
                    + Wording.moment(StandbyCommands.held(standby.volumes().get(0)).takenAtMs())
                    + (now ? "" : " or later");
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
            BackupClient backups = new BackupClient(client);
            StandbyView standby = standby(client);
            if (!now) {
                progress().tell("catching up with " + standby.store());
            }
            PromotionView promotion = promote(client, standby.id());
            StandbyCommands.printHeld(promotion.volumes(), out);
            out.flush();
            awaitOpen(backups, standby);
            out.println("promoted " + StandbyCommands.names(standby) + "; " + loss(promotion));
            promotion.warnings().forEach(warning -> out.println("warning: " + warning));
        }

        /** The API refuses while the standby is still applying a backup. */
        private PromotionView promote(AdminClient client, long id) throws InterruptedException {
            CliClock clock = MirachCommand.contextOf(spec).clock();
            Progress progress = progress();
            long startNanos = clock.nanoTime();
            while (true) {
                try {
                    return new BackupClient(client).promote(id, new PromoteRequest(now, lossless));
                } catch (MirachException e) {
                    if (e.code() != ErrorCode.VOLUME_NOT_READY
                            || clock.nanoTime() - startNanos > CATCH_UP_LIMIT.toNanos()) {
                        throw e;
                    }
                    progress.tell(
                            e.getMessage()
                                    + standby(client)
                                            .progress()
                                            .map(job -> ": " + BackupWording.of(job))
                                            .orElse(""));
                }
                clock.pause(Duration.ofMillis(200));
            }
        }

        private static String loss(PromotionView promotion) {
            // The demotion may have been undone since.
            if (promotion.caughtUp()
                    && promotion.volumes().stream()
                            .allMatch(member -> StandbyCommands.held(member).last())) {
                return "the source was demoted, so nothing is lost";
            }
            return "what the source wrote later is not here"
                    + (promotion.caughtUp() ? "" : ", and the store may have newer backups");
        }
    }

    @Command(
            name = "demote",
            description = {
                "Prepare a planned failover without data loss.",
                "Blocks new attachments and takes a final backup of all volumes in"
                        + " the schedule. Run this command at the primary site, after detaching"
                        + " the volumes."
            },
            footer = {
                "",
                "Examples:",
                "  mirach standby demote db-data",
                "  mirach standby demote db-data --undo"
            })
    static final class Demote extends ChangeCommand {
        @Parameters(paramLabel = "VOLUME", description = "Any volume of the schedule.")
        String volume = "";

        @Option(
                names = "--undo",
                description =
                        "Make the volumes usable here again. Use this only if no standby was promoted.")
        boolean undo;

        @Option(
                names = "--force",
                description =
                        "With --undo: do not wait until the stores record it. Until the next backup, a promotion may wrongly report that nothing is lost.")
        boolean force;

        @Option(names = "--no-wait", description = "Do not wait for the final backup.")
        boolean noWait;

        @Override
        protected List<AdminCall> requests() {
            Arguments.name(volume);
            Arguments.require(
                    undo || !force, "--force needs --undo", "mirach standby demote --help");
            if (force) {
                return List.of(BackupCalls.forceUndoDemotion(volume));
            }
            return List.of(undo ? BackupCalls.undoDemotion(volume) : BackupCalls.demote(volume));
        }

        @Override
        protected String check(AdminClient client) {
            Set<String> volumes = new TreeSet<>(Set.of(volume));
            new BackupClient(client)
                    .chains().stream()
                            .filter(BackupSource.parse(volume)::means)
                            .filter(BackupSource::hasSchedule)
                            .forEach(chain -> volumes.addAll(chain.together()));
            return (undo ? "undo the demotion of " : "demote ") + String.join(", ", volumes);
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
            BackupClient backups = new BackupClient(client);
            if (undo) {
                requests().forEach(client.calls()::call);
                out.println(volume + " and the others of its schedule can be attached again");
                return;
            }
            List<ChainView> chains = backups.demote(volume);
            out.println(
                    "demoted "
                            + chains.stream()
                                    .map(ChainView::volume)
                                    .distinct()
                                    .collect(Collectors.joining(", ")));
            out.flush();
            if (noWait) {
                return;
            }
            leaves("the final backup goes on; see 'mirach backup ls'");
            for (ChainView chain : chains) {
                out.println(
                        new JobWatch(spec, backups)
                                .backup(
                                        chain,
                                        now -> BackupSource.hasSchedule(now) && !now.backingUp()));
            }
            out.println(
                    "next, at the other site: mirach standby promote " + volume + " --lossless");
        }
    }
}
