package io.mirach.cli.backup;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.SchedulePreview;
import io.mirach.admin.backup.BackupCalls;
import io.mirach.admin.backup.BackupClient;
import io.mirach.admin.backup.BackupPaths;
import io.mirach.admin.backup.BackupScheduleRequest;
import io.mirach.admin.backup.ChainView;
import io.mirach.cli.RetentionCommand;
import io.mirach.cli.TimeSpan;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.backup.BackupStore;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach backup schedule}. */
@Command(
        name = "schedule",
        description = {
            "Schedule backups of volumes, and wait for the first one.",
            "Each pair of --every and --keep is a retention rule: one backup per"
                    + " interval is kept for that long. Several volumes form a consistency"
                    + " group and are backed up at the same instant. The schedule replaces"
                    + " their previous schedule in that store, and its retention also"
                    + " applies to existing backups after a grace period.",
            "To cover a project or a tag, future volumes included, see 'mirach backup policy'."
        },
        sortOptions = false,
        footer = {
            "",
            "Examples:",
            "  mirach backup schedule vm1 --to nas --every 1h --keep 7d",
            "  mirach backup schedule db-data db-log --to paris --every 1m --keep 1h --every 1d --keep 30d --lock",
            "  mirach backup schedule vm1 --off"
        })
final class BackupScheduleCommand extends RetentionCommand {
    /** One rule. */
    static final class RuleOptions {
        @Option(
                names = "--every",
                paramLabel = "TIME",
                required = true,
                description = "The backup interval, at least 10s.")
        String every = "";

        @Option(
                names = {"--keep", "--retention"},
                paramLabel = "TIME",
                required = true,
                description = "How long backups are kept, counted back from the newest backup.")
        String keep = "";

        @Option(
                names = "--lock",
                description =
                        "Make the preceding rule's backups immutable: nobody can delete them"
                                + " until they expire.")
        boolean lock;

        BackupRule rule() {
            return new BackupRule(
                    TimeSpan.parse("--every", every).toMillis(),
                    TimeSpan.parse("--keep", keep).toMillis(),
                    lock);
        }
    }

    @Parameters(paramLabel = "VOLUME", arity = "1..*", description = "The volumes' names.")
    List<String> volumes = new ArrayList<>();

    @Option(
            names = "--to",
            paramLabel = "STORE",
            description = "The backup store. Default: the only writable one.")
    Optional<String> store = Optional.empty();

    @ArgGroup(exclusive = false, multiplicity = "0..*")
    List<RuleOptions> rules = new ArrayList<>();

    @Option(
            names = "--each",
            description =
                    "Give each volume its own schedule instead of forming a consistency group.")
    boolean each;

    @Option(
            names = {"--new-chain", "--full"},
            description =
                    "Start a new chain with a full backup and a new random key. Older"
                            + " backups are kept.")
    boolean newChain;

    @Option(
            names = "--off",
            description =
                    "Stop backing up these volumes; without --to, in all stores. Existing"
                            + " backups are kept. A matching policy takes over.")
    boolean off;

    @Option(names = "--no-wait", description = "Do not wait for the first backup.")
    boolean noWait;

    BackupScheduleCommand() {
        super("backups");
    }

    @Override
    protected List<SchedulePreview> previews(AdminClient client) {
        return bodies(target(client)).stream()
                .map(body -> client.calls().preview(BackupPaths.SCHEDULE_PREVIEW, body))
                .toList();
    }

    private String target(AdminClient client) {
        store = Optional.of(target(client, store));
        return store.get();
    }

    /** The store that is named, else the only writable one. */
    static String target(AdminClient client, Optional<String> store) {
        if (store.isPresent()) {
            return store.get();
        }
        List<String> writable =
                new BackupClient(client)
                        .stores().stream()
                                .filter(BackupStore::writable)
                                .map(BackupStore::name)
                                .toList();
        Arguments.require(
                !writable.isEmpty(),
                "a schedule needs a writable backup store, and there is none",
                "mirach backup setup s3://HOST/BUCKET --key-copy DIRECTORY");
        Arguments.require(
                writable.size() == 1,
                "there are several backup stores: " + String.join(", ", writable),
                "choose one with --to STORE");
        return writable.get(0);
    }

    private List<BackupScheduleRequest> bodies(String target) {
        Stream<List<String>> sets =
                each ? volumes.stream().distinct().map(List::of) : Stream.of(volumes);
        return Arguments.checked(
                () ->
                        sets.map(
                                        set ->
                                                new BackupScheduleRequest(
                                                        set,
                                                        target,
                                                        rules.stream()
                                                                .map(RuleOptions::rule)
                                                                .toList(),
                                                        newChain,
                                                        graceMs()))
                                .toList());
    }

    @Override
    protected List<AdminCall> requests() {
        volumes.forEach(Arguments::name);
        Arguments.require(
                off == rules.isEmpty(),
                "either rules are named, or --off",
                "e.g. --every 1h --keep 7d");
        Arguments.require(!(off && newChain), "--off begins no new chain", "leave one of them out");
        Arguments.require(
                off || store.isPresent() || !api.curl,
                "--curl cannot look up the backup store",
                "add --to STORE; see 'mirach backup-store ls'");
        // Without --to, these requests only validate the arguments.
        return off
                ? List.of(AdminCall.get(BackupPaths.CHAINS))
                : bodies(store.orElse("store")).stream().map(BackupCalls::schedule).toList();
    }

    private List<ChainView> scheduled(BackupClient client) {
        List<ChainView> all = client.chains();
        return volumes.stream()
                .flatMap(volume -> new BackupSource(store, volume).toTurnOff(all).stream())
                .distinct()
                .toList();
    }

    private static String wording(BackupScheduleRequest body) {
        return "backups of "
                + String.join(", ", body.volumes())
                + " to "
                + body.store()
                + ": "
                + BackupWording.of(body.rules());
    }

    @Override
    protected List<AdminCall> changes(AdminClient client) {
        return off
                ? scheduled(new BackupClient(client)).stream()
                        .map(chain -> BackupCalls.unschedule(chain.id()))
                        .toList()
                : bodies(target(client)).stream().map(BackupCalls::schedule).toList();
    }

    @Override
    protected String check(AdminClient client) {
        BackupClient backups = new BackupClient(client);
        if (off) {
            return "end the chains of "
                    + scheduled(backups).stream()
                            .map(BackupSource::of)
                            .collect(Collectors.joining(", "));
        }
        return "take "
                + bodies(target(client)).stream()
                        .map(BackupScheduleCommand::wording)
                        .collect(Collectors.joining("; "))
                + consequences(client);
    }

    @Override
    protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
        BackupClient backups = new BackupClient(client);
        if (off) {
            List<ChainView> ending = scheduled(backups);
            if (ending.stream().anyMatch(chain -> !chain.policies().isEmpty())) {
                // A policy's refusal must come before any chain has ended.
                requireAccepted(client);
            }
            for (ChainView chain : ending) {
                backups.unschedule(chain.id());
                out.println(
                        "the chain of "
                                + BackupSource.of(chain)
                                + " has ended; its backups stay until 'mirach backup rm'");
            }
            return;
        }
        List<ChainView> chains = new ArrayList<>();
        replace(
                client,
                out,
                () -> {
                    for (BackupScheduleRequest body : bodies(target(client))) {
                        chains.addAll(backups.schedule(body));
                        out.println(wording(body));
                        out.flush();
                    }
                });
        leaves("the backups go on; see 'mirach backup ls'");
        for (ChainView chain : chains) {
            if (!noWait && chain.newest().isEmpty()) {
                out.println(new JobWatch(spec, backups).backup(chain, 0));
            }
        }
    }
}
