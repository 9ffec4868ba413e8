package io.mirach.cli.volume;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.AttachmentView;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.HostOrderView;
import io.mirach.admin.ParentView;
import io.mirach.admin.PlatformClient;
import io.mirach.admin.Routes;
import io.mirach.admin.VolumeAdminCalls;
import io.mirach.admin.VolumeView;
import io.mirach.cli.ByteSize;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.HostPaths;
import io.mirach.cli.ListCommand;
import io.mirach.cli.PoolName;
import io.mirach.cli.Table;
import io.mirach.cli.Wording;
import io.mirach.model.Doubt;
import io.mirach.model.Pool;
import io.mirach.model.Volume;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeName;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach volume}. */
@Command(
        name = "volume",
        description = "Create, resize, clone, import and delete volumes.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            VolumeCommands.Create.class,
            VolumeCloneCommand.class,
            VolumeFlattenCommand.class,
            VolumeCommands.Ls.class,
            VolumeShowCommand.class,
            VolumeDuCommand.class,
            VolumeSetCommand.class,
            VolumeResizeCommand.class,
            VolumeMoveCommand.class,
            VolumeRenameCommand.class,
            VolumeAcceptCommand.class,
            VolumeCommands.Rm.class
        })
public final class VolumeCommands {
    private static final Duration CREATE_LIMIT = Duration.ofSeconds(60);

    /** Refuses a name that no volume can have before anything is sent. */
    static String checkedName(String name) {
        if (!VolumeName.isValid(name)) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT, "'" + name + "' is not a volume name")
                    .withRemedy("use 1 to 63 of a-z 0-9 . _ - and begin with a letter or digit");
        }
        return name;
    }

    @Command(
            name = "create",
            description = {
                "Create a thin-provisioned volume.",
                "The size must be a multiple of 4 KiB, from 1 MiB to 1 PiB. The"
                        + " volume takes no space until it is written to."
            },
            footer = {
                "",
                "Examples:",
                "  mirach volume create vm1 --size 10GiB",
                "  mirach volume create vm1 --size 20G --attach hv1",
                "  mirach volume create vm1 --size 10GiB --project web --tag env=test",
                "  mirach volume create vm1 --size 10GiB --dry-run"
            })
    static final class Create extends ChangeCommand {
        @Parameters(
                paramLabel = "VOLUME",
                description = "The volume's name: up to 63 characters from a-z 0-9 . _ -")
        String name;

        @Option(
                names = {"-s", "--size"},
                paramLabel = "SIZE",
                required = true,
                description = "The size in binary units, such as 10GiB, 512Mi or 1T.")
        String size;

        @Option(
                names = "--extent-size",
                paramLabel = "SIZE",
                description =
                        "The size of the extents that are spread over placement groups: a"
                                + " power of two from 64KiB to 16MiB. Default: 4MiB.")
        String extentSize = "";

        @Option(
                names = "--pool",
                paramLabel = "POOL",
                converter = PoolName.class,
                description = "The volume's pool. Default: the pool 'default'.")
        Optional<String> pool = Optional.empty();

        @Option(
                names = "--near",
                paramLabel = "NODE",
                description =
                        "Prefer placement groups that this node leads, then those with a replica on it.")
        Optional<String> near = Optional.empty();

        @Option(
                names = "--attach",
                paramLabel = "GATEWAY",
                description = "Also attach it at this gateway, and print its NBD URIs.")
        Optional<String> attach = Optional.empty();

        @Mixin OptionFlags options = new OptionFlags();

        @Mixin LabelOptions labels = new LabelOptions();

        private CreateVolumeRequest body() {
            long sizeBytes = ByteSize.parse("--size", size);
            long extentBytes =
                    extentSize.isEmpty() ? 0 : ByteSize.parse("--extent-size", extentSize);
            checkedName(name);
            if (extentBytes != 0
                    && (Long.bitCount(extentBytes) != 1
                            || extentBytes < 64 << 10
                            || extentBytes > 16 << 20)) {
                throw new MirachException(
                                ErrorCode.INVALID_ARGUMENT,
                                "the extent size must be a power of two from 64 KiB to 16 MiB, not "
                                        + ByteSize.format(extentBytes))
                        .withRemedy("leave --extent-size out: 4 MiB serves most volumes");
            }
            VolumeLabels wanted;
            try {
                wanted =
                        new VolumeLabels(
                                labels.project.orElse(VolumeLabels.DEFAULT_PROJECT),
                                labels.values());
            } catch (IllegalArgumentException e) {
                throw new MirachException(ErrorCode.INVALID_ARGUMENT, e.getMessage(), e);
            }
            try {
                return new CreateVolumeRequest(
                        name,
                        sizeBytes,
                        (int) extentBytes,
                        wanted,
                        Optional.empty(),
                        pool,
                        near,
                        options.change());
            } catch (IllegalArgumentException e) {
                throw new MirachException(ErrorCode.INVALID_ARGUMENT, e.getMessage(), e)
                        .withRemedy(
                                "the next larger size that fits is --size " + roundedUp(sizeBytes));
            }
        }

        private static long roundedUp(long sizeBytes) {
            long bounded =
                    Math.max(Volume.MIN_SIZE_BYTES, Math.min(Volume.MAX_SIZE_BYTES, sizeBytes));
            return (bounded + 4095) / 4096 * 4096;
        }

        @Override
        protected List<AdminCall> requests() {
            return Stream.concat(
                            Stream.of(VolumeAdminCalls.create(body())),
                            attached().map(AttachedCreation::attachCall).stream())
                    .toList();
        }

        private Optional<AttachedCreation> attached() {
            return attach.map(gateway -> new AttachedCreation(body(), gateway));
        }

        @Override
        protected List<AdminCall> changes(AdminClient client) {
            return attached().map(both -> both.changes(client)).orElseGet(this::requests);
        }

        @Override
        protected String check(AdminClient client) {
            CreateVolumeRequest body = body();
            return "create volume "
                    + name
                    + " of "
                    + ByteSize.format(body.sizeBytes())
                    + attach.map(gateway -> ", and attach it at gateway " + gateway).orElse("");
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
            Optional<AttachedCreation> attached = attached();
            Optional<VolumeView> earlier =
                    attached.isPresent()
                            ? attached.get().resumable(client, progress())
                            : Optional.empty();
            VolumeView created = earlier.orElseGet(() -> client.createVolume(body()));
            if (created.state() == Volume.State.CREATING) {
                created =
                        progress()
                                .watch(
                                        () -> client.volume(name),
                                        v -> v.state() != Volume.State.CREATING,
                                        v -> "waiting for the placement groups to know " + name,
                                        CREATE_LIMIT);
            }
            if (created.state() == Volume.State.CREATING) {
                throw timedOut("volume " + name + " was not ready", CREATE_LIMIT);
            }
            String result =
                    (earlier.isPresent() ? "found volume " : "created volume ")
                            + name
                            + ", "
                            + ByteSize.format(created.sizeBytes());
            if (attached.isEmpty()) {
                out.println(result);
                return;
            }
            progress().tell(result);
            AttachCommand.awaitServed(
                    client,
                    name,
                    attached.get().exportOf(created, client),
                    CREATE_LIMIT,
                    progress(),
                    out);
        }
    }

    @Command(
            name = "ls",
            description = {
                "List the volumes.",
                "STORED is the space that a volume uses per replica, as of a few"
                        + " seconds ago. It shows a dash while part of the usage is unknown."
            },
            footer = {
                "",
                "Examples:",
                "  mirach volume ls -o json",
                "  mirach volume ls --project web --tag env=test --tag owner"
            })
    static final class Ls extends ListCommand<VolumeView> {
        @Mixin LabelOptions labels = new LabelOptions();

        @Override
        protected AdminCall request() {
            return AdminCall.get(Routes.VOLUMES);
        }

        @Override
        protected Stream<List<VolumeView>> pages(AdminClient client) {
            return client.volumePages().map(page -> page.stream().filter(labels::choose).toList());
        }

        @Override
        protected Table table(List<VolumeView> volumes) {
            boolean labelled =
                    volumes.stream().anyMatch(v -> !v.labels().equals(VolumeLabels.NONE));
            List<String> headings =
                    new ArrayList<>(
                            List.of(
                                    "NAME", ">SIZE", ">STORED", "STATE", "GATEWAY", "MODE",
                                    "PARENT"));
            if (labelled) {
                headings.addAll(List.of("PROJECT", "TAGS"));
            }
            boolean pooled = volumes.stream().anyMatch(v -> !v.pool().equals(Pool.DEFAULT));
            if (pooled) {
                headings.add("POOL");
            }
            boolean mapped = volumes.stream().anyMatch(v -> !v.hosts().isEmpty());
            if (mapped) {
                headings.add("HOSTS");
            }
            Table table = new Table(headings.toArray(String[]::new));
            for (VolumeView v : volumes) {
                List<Object> cells =
                        new ArrayList<>(
                                List.of(
                                        v.name(),
                                        ByteSize.format(v.sizeBytes()),
                                        stored(v),
                                        v.state() == Volume.State.AVAILABLE
                                                        && Doubt.of(v.options()).isPresent()
                                                ? "IN_DOUBT"
                                                : v.state(),
                                        String.join(" ", v.gateways()),
                                        Stream.concat(
                                                        v.attachments().stream()
                                                                .map(AttachmentView::mode),
                                                        v.hosts().stream().map(HostOrderView::mode))
                                                .map(Wording::of)
                                                .distinct()
                                                .collect(Collectors.joining(" ")),
                                        v.parent().map(ParentView::toString).orElse("")));
                if (labelled) {
                    cells.add(v.labels().project());
                    cells.add(LabelOptions.wording(v.labels()));
                }
                if (pooled) {
                    cells.add(v.pool());
                }
                if (mapped) {
                    cells.add(
                            v.hosts().stream()
                                    .map(HostPaths::inOneLine)
                                    .collect(Collectors.joining(" ")));
                }
                table.row(cells.toArray());
            }
            return table;
        }
    }

    static String stored(VolumeView v) {
        return v.allocatedBytes().isPresent()
                ? ByteSize.format(v.allocatedBytes().getAsLong())
                : "";
    }

    @Command(
            name = "rm",
            description = {
                "Delete volumes.",
                "The volumes move to the trash, and their names can be reused"
                        + " immediately. 'mirach trash restore' brings them back with all their"
                        + " data for 7 days, or as long as the node setting 'trash-keep' says."
                        + " Until then they still use space.",
                "The command fails with VOLUME_IN_USE while a volume is attached, and"
                        + " with HAS_SNAPSHOTS if it has snapshots."
            },
            footer = {
                "",
                "Examples:",
                "  mirach volume rm vm1",
                "  mirach volume rm vm1 --with-snapshots",
                "  mirach volume rm vm1 --permanent        bypass the trash and free the space"
            })
    static final class Rm extends ChangeCommand {
        @Parameters(paramLabel = "VOLUME", arity = "1..*", description = "The volumes' names.")
        List<String> names;

        @Option(names = "--with-snapshots", description = "Delete the volumes' snapshots too.")
        boolean withSnapshots;

        @Option(
                names = "--keep-snapshots",
                description =
                        "Keep the volumes' snapshots, which can still be cloned. Existing"
                                + " clones do not block the deletion.")
        boolean keepSnapshots;

        @Option(
                names = "--permanent",
                description =
                        "Delete the volumes permanently, bypassing the trash. This cannot be undone.")
        boolean now;

        @Option(
                names = "--deferred",
                description =
                        "Delete volumes even if they have clones. They stay in the trash"
                                + " while clones need them.")
        boolean deferred;

        @Option(names = "--yes", description = "Do not ask for confirmation at a terminal.")
        boolean yes;

        @Override
        protected List<AdminCall> requests() {
            requireOneFate();
            return names.stream()
                    .map(VolumeCommands::checkedName)
                    .map(
                            name ->
                                    keepSnapshots
                                            ? VolumeAdminCalls.deleteKeepingSnapshots(name, now)
                                            : VolumeAdminCalls.delete(
                                                    name, now, withSnapshots, deferred))
                    .toList();
        }

        private void requireOneFate() {
            if (keepSnapshots && withSnapshots) {
                throw new MirachException(
                                ErrorCode.INVALID_ARGUMENT, "snapshots are either deleted or kept")
                        .withRemedy("leave out --with-snapshots or --keep-snapshots");
            }
        }

        @Override
        protected String check(AdminClient client) {
            return "delete volume "
                    + String.join(", ", names)
                    + (withSnapshots ? " with all snapshots" : "")
                    + (now ? " permanently" : "");
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            names.forEach(VolumeCommands::checkedName);
            requireOneFate();
            if (now) {
                confirmLoss(client, yes);
            }
            for (String name : names) {
                if (keepSnapshots) {
                    new PlatformClient(client).deleteKeepingSnapshots(name, now);
                    out.println(
                            "deleted volume "
                                    + name
                                    + "; its blocks stay while snapshots or clones need them");
                } else if (deferred) {
                    client.deleteVolumeDeferred(name, now, withSnapshots);
                    out.println(
                            "deleted volume " + name + "; its blocks stay while clones need them");
                } else if (now) {
                    client.deleteVolume(name, withSnapshots);
                    out.println("deleted volume " + name + " permanently");
                } else {
                    client.trashVolume(name, withSnapshots);
                    out.println(
                            "deleted volume " + name + "; to undo: mirach trash restore " + name);
                }
                out.flush();
            }
        }
    }
}
