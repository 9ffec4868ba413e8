package io.mirach.cli.volume;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.VolumeAdminCalls;
import io.mirach.admin.VolumeSettings;
import io.mirach.admin.VolumeView;
import io.mirach.cli.ByteSize;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.TimeSpan;
import io.mirach.cli.Wording;
import io.mirach.model.IoLimits;
import io.mirach.model.IoLimitsChange;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach volume set}. */
@Command(
        name = "set",
        description = {
            "Change a volume's QoS limits, tags and other settings.",
            "Omitted settings keep their values. The volume may be attached: a"
                    + " gateway applies the change immediately if it can reach the metadata"
                    + " group.",
            "QoS limits apply to the whole volume, and are divided evenly among"
                    + " its attachments. Requests are never split, so a large request delays"
                    + " those behind it. Write-zeroes and discard requests count as writes"
                    + " without data."
        },
        sortOptions = false,
        footer = {
            "",
            "Examples:",
            "  mirach volume set vm1 --read-iops 2000 --write-iops 1000 --write-rate 100MiB",
            "  mirach volume set vm1 --burst 60s            allow a minute of burst credit",
            "  mirach volume set vm1 --write-iops none",
            "  mirach volume set vm1 --stripes 8",
            "  mirach volume set vm1 --project web --tag env=live --untag owner"
        })
final class VolumeSetCommand extends ChangeCommand {
    private static final String NONE = "none";

    @Parameters(paramLabel = "VOLUME", description = "The volume's name.")
    String name;

    @Option(
            names = "--read-iops",
            paramLabel = "N|none",
            description = "The limit for read requests per second.")
    Optional<String> readIops = Optional.empty();

    @Option(
            names = "--write-iops",
            paramLabel = "N|none",
            description = "The limit for write requests of any kind per second.")
    Optional<String> writeIops = Optional.empty();

    @Option(
            names = "--read-rate",
            paramLabel = "SIZE|none",
            description = "The limit for bytes read per second, at least 64KiB.")
    Optional<String> readRate = Optional.empty();

    @Option(
            names = "--write-rate",
            paramLabel = "SIZE|none",
            description = "The limit for bytes written per second, at least 64KiB.")
    Optional<String> writeRate = Optional.empty();

    @Option(
            names = "--burst",
            paramLabel = "TIME",
            description =
                    "How long unused QoS allowance accumulates as burst credit, from 1s"
                            + " to 1h. Default for a new volume: 1s.")
    Optional<String> burst = Optional.empty();

    @Mixin OptionFlags options = new OptionFlags();

    @Mixin LabelOptions labels = new LabelOptions();

    @Option(names = "--untag", paramLabel = "KEY", description = "Remove the tag with this key.")
    List<String> untag = List.of();

    private VolumeSettings body() {
        IoLimitsChange limits;
        VolumeLabels.Change labelling;
        try {
            labelling = new VolumeLabels.Change(labels.project, labels.values(), untag);
            limits =
                    new IoLimitsChange(
                            iops("--read-iops", readIops),
                            iops("--write-iops", writeIops),
                            bytes("--read-rate", readRate),
                            bytes("--write-rate", writeRate),
                            burst.map(VolumeSetCommand::burstMs));
        } catch (IllegalArgumentException e) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, e.getMessage(), e)
                    .withRemedy("see 'mirach volume set --help'");
        }
        VolumeOptions.Change plain = options.change();
        if (limits.changesNothing() && labelling.changesNothing() && plain.changesNothing()) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, "no setting is named")
                    .withRemedy(
                            "name one, as in 'mirach volume set "
                                    + VolumeCommands.checkedName(name)
                                    + " --write-iops 1000'");
        }
        return new VolumeSettings(
                Optional.of(limits).filter(l -> !l.changesNothing()),
                Optional.of(labelling).filter(l -> !l.changesNothing()),
                plain);
    }

    private static Optional<Long> iops(String option, Optional<String> text) {
        try {
            return text.map(t -> t.equals(NONE) ? 0L : positive(option, Long.parseLong(t)));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(
                    option + ": '" + text.get() + "' is neither a number nor 'none'", e);
        }
    }

    private static Optional<Long> bytes(String option, Optional<String> text) {
        return text.map(
                t -> t.equals(NONE) ? 0L : positive(option, ByteSize.parsePerSecond(option, t)));
    }

    private static int burstMs(String text) {
        long ms = TimeSpan.parse("--burst", text).toMillis();
        if (ms < IoLimits.MIN_BURST_MS || ms > IoLimits.MAX_BURST_MS) {
            throw new IllegalArgumentException("--burst is from 10ms to 1h, not " + text);
        }
        return (int) ms;
    }

    private static long positive(String what, long value) {
        if (value <= 0) {
            throw new IllegalArgumentException(
                    what + " must be positive: for no limit write 'none'");
        }
        return value;
    }

    @Override
    protected List<AdminCall> requests() {
        return List.of(VolumeAdminCalls.change(VolumeCommands.checkedName(name), body()));
    }

    @Override
    protected String check(AdminClient client) {
        VolumeSettings change = body();
        VolumeView now = client.volume(VolumeCommands.checkedName(name));
        return "change the settings of volume "
                + name
                + ": "
                + told(
                        now.options().with(change.options()),
                        Wording.of(
                                change.limits()
                                        .map(limits -> limits.applyTo(now.limits()))
                                        .orElse(now.limits())),
                        change.labels()
                                .map(labelling -> labelling.applyTo(now.labels()))
                                .orElse(now.labels()));
    }

    @Override
    protected void change(AdminClient client, PrintWriter out) {
        VolumeView changed = client.changeVolume(VolumeCommands.checkedName(name), body());
        out.println(
                "settings of volume "
                        + name
                        + ": "
                        + told(changed.options(), Wording.of(changed.limits()), changed.labels()));
    }

    private static String told(VolumeOptions options, String limits, VolumeLabels labels) {
        return OptionFlags.worded(options, 0).map(line -> line + ", ").orElse("")
                + "limits "
                + limits
                + (labels.equals(VolumeLabels.NONE)
                        ? ""
                        : ", project "
                                + labels.project()
                                + ", tags "
                                + LabelOptions.wording(labels));
    }
}
