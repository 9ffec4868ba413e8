package io.mirach.cli.volume;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.ProjectView;
import io.mirach.admin.Routes;
import io.mirach.admin.VolumeAdminCalls;
import io.mirach.admin.key.MasterKeyCalls;
import io.mirach.admin.key.MasterKeyClient;
import io.mirach.cli.ByteSize;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.PoolName;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Table;
import io.mirach.cli.TimeSpan;
import io.mirach.model.Pool;
import io.mirach.model.Project.Quota;
import io.mirach.model.Project.QuotaChange;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach project}. */
@Command(
        name = "project",
        description = "Manage projects: groups of volumes that share quotas.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            ProjectCommands.Ls.class,
            ProjectCommands.SetQuota.class,
            ProjectCommands.Rm.class
        })
public final class ProjectCommands {
    private static final String NONE = "none";

    private static String of(long used, long max, LongFunction<String> format) {
        return format.apply(used) + (max == Quota.UNLIMITED ? "" : " of " + format.apply(max));
    }

    @Command(
            name = "ls",
            description = {
                "List the projects with their usage and quotas.",
                "SIZE is the provisioned size of the volumes. TRASH is the size of"
                        + " deleted volumes, and of deleted snapshots that clones still depend"
                        + " on."
            },
            footer = {"", "Example:", "  mirach project ls"})
    static final class Ls extends ReadCommand<List<ProjectView>> {
        @Override
        protected AdminCall request() {
            return AdminCall.get(Routes.PROJECTS);
        }

        @Override
        protected List<ProjectView> fetch(AdminClient client) {
            return client.projects();
        }

        @Override
        protected void print(List<ProjectView> projects, PrintWriter out) {
            Table table = new Table("NAME", "SIZE", "VOLUMES", "SNAPSHOTS", "TRASH", "MAX-LOCK");
            for (ProjectView p : projects) {
                table.row(
                        p.name(),
                        of(p.use().bytes(), p.quota().maxBytes(), ByteSize::format),
                        of(p.use().volumes(), p.quota().maxVolumes(), Long::toString),
                        of(p.use().snapshots(), p.quota().maxSnapshots(), Long::toString),
                        p.trashBytes()
                                .map(
                                        used ->
                                                of(
                                                        used,
                                                        p.quota()
                                                                .maxTrashBytes()
                                                                .orElse(Quota.UNLIMITED),
                                                        ByteSize::format))
                                .orElse("-"),
                        p.quota().maxLockMs().map(TimeSpan::format).orElse(NONE));
            }
            table.print(out, "");
            if (projects.stream().anyMatch(Ls::usesPools)) {
                out.println();
                byPool(projects).print(out, "");
            }
        }

        private static boolean usesPools(ProjectView project) {
            return project.quota().maxBytesInPools().isPresent()
                    || !project.bytesInPools().orElse(Map.of()).keySet().stream()
                            .allMatch(Pool.DEFAULT::equals);
        }

        private static Table byPool(List<ProjectView> projects) {
            Table table = new Table("NAME", "POOL", "SIZE");
            for (ProjectView p : projects) {
                Map<String, Long> used = p.bytesInPools().orElse(Map.of());
                Set<String> pools = new TreeSet<>(used.keySet());
                p.quota().maxBytesInPools().ifPresent(limits -> pools.addAll(limits.keySet()));
                for (String pool : pools) {
                    table.row(
                            p.name(),
                            pool,
                            of(
                                    used.getOrDefault(pool, 0L),
                                    p.quota().maxBytesIn(pool).orElse(Quota.UNLIMITED),
                                    ByteSize::format));
                }
            }
            return table;
        }
    }

    @Command(
            name = "set",
            description = {
                "Create a project or change its quotas.",
                "Omitted quotas keep their values. A project that exceeds a lowered"
                        + " quota keeps what it has, but cannot add more. Volumes created"
                        + " without a project belong to 'default'."
            },
            sortOptions = false,
            footer = {
                "",
                "Examples:",
                "  mirach project set web --max-bytes 2TiB --max-volumes 40 --max-snapshots 1000",
                "  mirach project set web --max-volumes none"
            })
    static final class SetQuota extends ChangeCommand {
        @Parameters(
                paramLabel = "PROJECT",
                description = "The project's name. The rules for volume names apply.")
        String name;

        @Option(
                names = "--max-bytes",
                paramLabel = "SIZE|none",
                description = "The quota for the total provisioned size of the project's volumes.")
        Optional<String> maxBytes = Optional.empty();

        @Option(
                names = "--max-bytes-in",
                paramLabel = "POOL=SIZE|none",
                converter = PoolName.class,
                description =
                        "The quota for the provisioned size in one pool; 0 denies the use of"
                                + " that pool. Can be given several times.")
        Map<String, String> maxBytesIn = new TreeMap<>();

        @Option(
                names = "--max-volumes",
                paramLabel = "N|none",
                description = "The maximum number of volumes.")
        Optional<String> maxVolumes = Optional.empty();

        @Option(
                names = "--max-snapshots",
                paramLabel = "N|none",
                description = "The maximum number of snapshots across all the project's volumes.")
        Optional<String> maxSnapshots = Optional.empty();

        @Option(
                names = "--max-trash",
                paramLabel = "SIZE|none",
                description =
                        "The quota for the size of volumes in the trash, and of deleted"
                                + " snapshots that clones depend on. Default for a new project: twice"
                                + " its --max-bytes.")
        Optional<String> maxTrash = Optional.empty();

        @Option(
                names = "--max-lock",
                paramLabel = "TIME|none",
                description =
                        "The longest time for which a snapshot can be locked; 0 forbids"
                                + " locks. Default for a new project with a quota: 366d.")
        Optional<String> maxLock = Optional.empty();

        @Option(
                names = "--encrypt",
                description =
                        "Encrypt all future volumes of the project, permanently. It must have no volumes, and a checked master key; see 'mirach master-key --help'.")
        boolean encrypt;

        private QuotaChange body() {
            Map<String, Long> inPools = new TreeMap<>();
            maxBytesIn.forEach((pool, text) -> inPools.put(pool, size("--max-bytes-in", text)));
            return new QuotaChange(
                    maxBytes.map(t -> size("--max-bytes", t)),
                    maxVolumes.map(t -> count("--max-volumes", t)),
                    maxSnapshots.map(t -> count("--max-snapshots", t)),
                    maxTrash.map(t -> size("--max-trash", t)),
                    maxLock.map(SetQuota::lockMs),
                    Optional.of(inPools));
        }

        private static long lockMs(String text) {
            return switch (text) {
                case NONE -> Quota.UNLIMITED;
                case "0", "0s", "0d" -> 0;
                default -> TimeSpan.parse("--max-lock", text).toMillis();
            };
        }

        private static long size(String option, String text) {
            return text.equals(NONE) ? Quota.UNLIMITED : ByteSize.parse(option, text);
        }

        private static long count(String option, String text) {
            if (text.equals(NONE)) {
                return Quota.UNLIMITED;
            }
            if (!text.matches("[0-9]{1,9}")) {
                throw new MirachException(
                                ErrorCode.INVALID_ARGUMENT,
                                option + ": '" + text + "' is neither a number nor 'none'")
                        .withRemedy("see 'mirach project set --help'");
            }
            return Long.parseLong(text);
        }

        @Override
        protected List<AdminCall> requests() {
            AdminCall quotas =
                    VolumeAdminCalls.setProject(VolumeCommands.checkedName(name), body());
            return encrypt ? List.of(MasterKeyCalls.encrypt(name), quotas) : List.of(quotas);
        }

        @Override
        protected String check(AdminClient client) {
            Quota now =
                    client.projects().stream()
                            .filter(p -> p.name().equals(VolumeCommands.checkedName(name)))
                            .map(ProjectView::quota)
                            .findFirst()
                            .orElse(body().defaults());
            return (encrypt ? "encrypt project " + name + ", and " : "")
                    + "let project "
                    + name
                    + " have "
                    + wording(body().applyTo(now));
        }

        private static String wording(Quota quota) {
            return "size "
                    + limit(quota.maxBytes(), ByteSize::format)
                    + ", volumes "
                    + limit(quota.maxVolumes(), Long::toString)
                    + ", snapshots "
                    + limit(quota.maxSnapshots(), Long::toString)
                    + quota.maxTrashBytes()
                            .map(max -> ", trash " + limit(max, ByteSize::format))
                            .orElse("")
                    + quota.maxLockMs()
                            .map(max -> ", locks " + limit(max, TimeSpan::format))
                            .orElse("")
                    + quota.maxBytesInPools().orElse(Map.of()).entrySet().stream()
                            .map(
                                    max ->
                                            ", in pool "
                                                    + max.getKey()
                                                    + " "
                                                    + limit(max.getValue(), ByteSize::format))
                            .collect(Collectors.joining());
        }

        private static String limit(long max, LongFunction<String> format) {
            return max == Quota.UNLIMITED ? "without limit" : "up to " + format.apply(max);
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            QuotaChange quotas = body();
            if (encrypt) {
                String key =
                        new MasterKeyClient(client)
                                .change(MasterKeyCalls.encrypt(VolumeCommands.checkedName(name)))
                                .name();
                out.println("project " + name + " is encrypted with " + key);
            }
            ProjectView changed = client.setProject(VolumeCommands.checkedName(name), quotas);
            out.println("project " + name + " may have " + wording(changed.quota()));
        }
    }

    @Command(
            name = "rm",
            description = "Remove a project that has no volumes, not even in the trash.",
            footer = {"", "Example:", "  mirach project rm web"})
    static final class Rm extends ChangeCommand {
        @Parameters(paramLabel = "PROJECT", description = "The project's name.")
        String name;

        @Override
        protected List<AdminCall> requests() {
            return List.of(VolumeAdminCalls.removeProject(VolumeCommands.checkedName(name)));
        }

        @Override
        protected String check(AdminClient client) {
            return "remove project " + name;
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            client.removeProject(VolumeCommands.checkedName(name));
            out.println("removed project " + name);
        }
    }
}
