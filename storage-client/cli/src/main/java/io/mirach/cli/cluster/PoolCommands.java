package io.mirach.cli.cluster;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.move.MoveClient;
import io.mirach.admin.pool.CreatePoolRequest;
import io.mirach.admin.pool.PoolCalls;
import io.mirach.admin.pool.PoolClient;
import io.mirach.admin.pool.PoolSettings;
import io.mirach.admin.pool.PoolView;
import io.mirach.cli.ByteSize;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.StripeCount;
import io.mirach.cli.Table;
import io.mirach.model.Pool;
import io.mirach.model.Project;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach pool}. */
@Command(
        name = "pool",
        description = "Manage pools: device class, replicas and failure domain.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            PoolCommands.Ls.class,
            PoolCommands.Create.class,
            PoolCommands.Change.class,
            PoolCommands.Remove.class
        })
public final class PoolCommands {
    /** The options of both changes. */
    static final class Settings {
        @Option(
                names = "--class",
                paramLabel = "CLASS",
                description =
                        "The device class of the pool's disks. Default for a new pool: 'default'.")
        Optional<String> deviceClass = Optional.empty();

        @Option(
                names = "--failure-domain",
                paramLabel = "node|rack|zone",
                description =
                        "The failure domain across which replicas are spread. Default for a"
                                + " new pool: node.")
        Optional<Pool.Domain> domain = Optional.empty();

        @Option(
                names = "--leader-zone",
                paramLabel = "ZONE",
                description = "The preferred zone for placement group leaders, or '' for any zone.")
        Optional<String> leadingZone = Optional.empty();

        @Option(
                names = "--placement-groups",
                paramLabel = "N|auto",
                description =
                        "The number of placement groups. Default for a new pool: auto, which"
                                + " scales with the disks.")
        Optional<String> groups = Optional.empty();

        @Option(
                names = "--max-bytes",
                paramLabel = "SIZE|none",
                description = "The quota for the total provisioned size of the pool's volumes.")
        Optional<String> maxBytes = Optional.empty();

        @Option(
                names = "--stripes",
                paramLabel = "N|auto",
                converter = StripeCount.class,
                description =
                        "The number of placement groups that a new volume is spread over, from 1 to"
                                + " 64. Default for a new pool: auto.")
        Optional<Integer> stripes = Optional.empty();

        PoolSettings parsed() {
            return new PoolSettings(
                    deviceClass,
                    domain,
                    leadingZone,
                    groups.map(Settings::count),
                    maxBytes.map(
                            text ->
                                    text.equals("none")
                                            ? Project.Quota.UNLIMITED
                                            : ByteSize.parse("--max-bytes", text)),
                    stripes);
        }

        private static int count(String text) {
            if (!text.matches("auto|[1-9][0-9]{0,8}")) {
                throw new MirachException(
                        ErrorCode.INVALID_ARGUMENT,
                        "--placement-groups takes a number from 1 on, or 'auto': " + text);
            }
            return text.equals("auto") ? 0 : Integer.parseInt(text);
        }

        /** Fails unless name and settings are well-formed. */
        CreatePoolRequest checked(String name, int replicas) {
            try {
                CreatePoolRequest request = new CreatePoolRequest(name, replicas, parsed());
                request.pool();
                return request;
            } catch (IllegalArgumentException e) {
                throw new MirachException(
                        ErrorCode.INVALID_ARGUMENT, String.valueOf(e.getMessage()), e);
            }
        }
    }

    @Command(
            name = "ls",
            description = {
                "List the pools.",
                "FREE is how much can still be written within the quotas. Pools of"
                        + " the same device class share this space."
            },
            footer = {"", "Examples:", "  mirach pool ls"})
    static final class Ls extends ReadCommand<List<PoolView>> {
        @Override
        protected AdminCall request() {
            return AdminCall.get(PoolClient.POOLS);
        }

        @Override
        protected List<PoolView> fetch(AdminClient client) {
            return new PoolClient(client).all();
        }

        @Override
        protected void print(List<PoolView> pools, PrintWriter out) {
            table(pools).print(out, "");
        }
    }

    @Command(
            name = "create",
            description = {
                "Create a pool, and wait for its first placement groups.",
                "See docs/pools.md."
            },
            footer = {
                "",
                "Examples:",
                "  mirach pool create fast --class nvme --replicas 5 --failure-domain zone"
            })
    static final class Create extends ChangeCommand {
        @Parameters(paramLabel = "NAME", description = "The pool's name.")
        String name;

        @Option(
                names = "--replicas",
                paramLabel = "3|5",
                description = "The number of replicas. It cannot be changed later. Default: 3.")
        int replicas = Pool.DEFAULT_REPLICAS;

        @Mixin Settings settings = new Settings();

        @Override
        protected List<AdminCall> requests() {
            return List.of(PoolCalls.create(settings.checked(name, replicas)));
        }

        @Override
        protected String check(AdminClient client) {
            return new PoolClient(client).all().stream().anyMatch(pool -> pool.name().equals(name))
                    ? "create nothing: pool " + name + " exists"
                    : "create pool " + name + ", if its " + replicas + " replicas find a place";
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            PoolView pool = new PoolClient(client).create(settings.checked(name, replicas));
            if (!pool.ready()) {
                throw new MirachException(
                                ErrorCode.TIMEOUT,
                                "pool " + name + " exists, and takes no volumes yet")
                        .withRemedy("see 'mirach status', and repeat the command");
            }
            table(List.of(pool)).print(out, "");
        }
    }

    @Command(
            name = "set",
            description = {
                "Change a pool's settings.",
                "Omitted settings keep their values. After a change of device class"
                        + " or failure domain, rebalancing moves the pool's replicas."
            },
            footer = {
                "",
                "Examples:",
                "  mirach pool set fast --max-bytes 100TiB",
                "  mirach pool set default --placement-groups auto"
            })
    static final class Change extends ChangeCommand {
        @Parameters(paramLabel = "NAME", description = "The pool's name.")
        String name;

        @Mixin Settings settings = new Settings();

        @Override
        protected List<AdminCall> requests() {
            PoolSettings body = settings.checked(name, Pool.DEFAULT_REPLICAS).settings();
            if (body.equals(PoolSettings.NONE)) {
                throw new MirachException(ErrorCode.INVALID_ARGUMENT, "nothing to set")
                        .withRemedy("mirach pool set --help");
            }
            return List.of(PoolCalls.set(name, body));
        }

        @Override
        protected String check(AdminClient client) {
            return "change pool " + new PoolClient(client).one(name).name();
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            table(List.of(new PoolClient(client).set(name, settings.parsed()))).print(out, "");
        }
    }

    @Command(
            name = "remove",
            description = {
                "Remove an empty pool.",
                "Move or delete its volumes first, including those in the trash. The pool 'default' cannot be removed."
            },
            footer = {"", "Examples:", "  mirach pool remove slow"})
    static final class Remove extends ChangeCommand {
        @Parameters(paramLabel = "NAME", description = "The pool's name.")
        String name;

        @Override
        protected List<AdminCall> requests() {
            return List.of(PoolCalls.remove(name));
        }

        @Override
        protected String check(AdminClient client) {
            return "remove pool " + name + " and its placement groups";
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            new MoveClient(client).removePool(name);
            out.println("pool " + name + " is removed; its placement groups follow within minutes");
        }
    }

    private static Table table(List<PoolView> pools) {
        Table table =
                new Table(
                        "POOL",
                        "CLASS",
                        ">REPLICAS",
                        "DOMAIN",
                        "LED IN",
                        "PGS",
                        "STRIPES",
                        ">PROVISIONED",
                        ">QUOTA",
                        ">FREE",
                        ">TOTAL");
        for (PoolView pool : pools) {
            table.row(
                    pool.name(),
                    pool.deviceClass(),
                    pool.replicas(),
                    pool.domain().name().toLowerCase(Locale.ROOT),
                    pool.leadingZone().orElse(""),
                    pool.placementGroups()
                            + (pool.followsDisks() ? "" : ", fixed")
                            + (pool.ready() ? "" : ", not ready"),
                    pool.stripes().map(String::valueOf).orElse("auto"),
                    ByteSize.format(pool.provisionedBytes()),
                    pool.maxBytes().map(ByteSize::format).orElse(""),
                    pool.freeBytes().map(ByteSize::format).orElse(""),
                    pool.totalBytes().map(ByteSize::format).orElse(""));
        }
        return table;
    }
}
