package io.mirach.bench.command;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLGenerator;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.mirach.cli.ByteSize;
import io.mirach.cli.CliContext;
import io.mirach.cli.MirachCommand;
import io.mirach.cli.PoolName;
import io.mirach.cli.TimeSpan;
import io.mirach.command.ExitCode;
import io.mirach.model.NvmeAddress;
import io.mirach.model.Volume;
import io.mirach.model.VolumeName;
import io.mirach.nbd.client.NbdUriParts;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code mirach bench}. */
@Command(
        name = "bench",
        description = {
            "Benchmark a volume's IOPS, throughput and latency.",
            "Without a target, the command creates a temporary volume, measures"
                    + " it through the gateway, and deletes it, even after Ctrl-C. It writes"
                    + " to a volume that holds data only with --overwrite.",
            "It first measures the raw disk (4 KiB write + fdatasync, 128 KiB"
                    + " sequential write) and the network round trip. The last column shows"
                    + " the fraction of these baselines that Mirach reaches. Every read is"
                    + " checked against the block that was written."
        },
        sortOptions = false,
        footer = {
            "",
            "Examples:",
            "  mirach bench                                     all, about 2 minutes",
            "  mirach bench --jobs randwrite-4k-qd1,randread-4k-qd1 --runtime 30 --warmup 120",
            "  mirach bench --native                            with the native client",
            "  mirach bench --nvme                              by NVMe/TCP",
            "  mirach bench --uri $(mirach attach vm1 | tail -1) --jobs randread-4k-qd32",
            "  mirach bench --uri 'nbd+unix:///?socket=/tmp/nbd.sock' --overwrite   any NBD server",
            "  mirach bench -o json > result.json"
        })
final class BenchCommand implements Callable<Integer> {
    private static final Duration LONGEST = Duration.ofDays(1);
    private static final int MAX_ROUNDS = 1000;

    enum Output {
        TABLE,
        JSON,
        YAML
    }

    @Spec CommandSpec spec;

    @Option(
            names = "--uri",
            paramLabel = "NBD-URI",
            description = "Measure this export of any NBD server.")
    Optional<String> uri = Optional.empty();

    @Option(
            names = "--native",
            paramLabel = "VOLUME",
            arity = "0..1",
            fallbackValue = "",
            description =
                    "Use Mirach's native client instead of NBD, on this volume or a temporary one.")
    Optional<String> nativeVolume = Optional.empty();

    @Option(names = "--nvme", description = "Use NVMe/TCP instead of NBD, on a temporary volume.")
    boolean nvme;

    @Option(names = "--digests", description = "With --nvme, enable header and data digests.")
    boolean digests;

    @Option(
            names = "--address",
            paramLabel = "IP",
            description =
                    "With --nvme, this machine's address, if the gateway runs on another machine.")
    Optional<String> address = Optional.empty();

    @Option(
            names = "--against-nbd",
            paramLabel = "ROUNDS",
            description =
                    "With --nvme, run each job this many times, alternating between NBD"
                            + " over TCP and NVMe/TCP on one shared volume.")
    Optional<Integer> rounds = Optional.empty();

    @Option(
            names = "--create",
            description =
                    "Create a temporary volume and delete it afterwards. This is the"
                            + " default without --uri or --native VOLUME.")
    boolean create;

    @Option(
            names = "--overwrite",
            description = "Write to the volume even if it holds data. That data is LOST.")
    boolean overwrite;

    @Option(
            names = {"-g", "--gateway"},
            paramLabel = "NAME",
            description = "The gateway that serves the temporary volume, if there are several.")
    Optional<String> gateway = Optional.empty();

    @Option(
            names = "--pool",
            paramLabel = "POOL",
            converter = PoolName.class,
            description = "The pool of the temporary volume.")
    Optional<String> pool = Optional.empty();

    @Option(
            names = "--jobs",
            paramLabel = "JOB,...",
            description =
                    "(rand|seq)(read|write)-SIZEk-qdDEPTH. Default: randwrite and randread of 4k at"
                            + " qd1 and qd32, seqwrite and seqread of 128k at qd16.")
    Optional<String> jobs = Optional.empty();

    @Option(
            names = "--runtime",
            paramLabel = "TIME",
            defaultValue = "10s",
            description =
                    "How long each job is measured; a plain number means seconds."
                            + " Default: ${DEFAULT-VALUE}.")
    String runtime;

    @Option(
            names = "--warmup",
            paramLabel = "TIME",
            defaultValue = "20s",
            description =
                    "How long to apply load between filling the volume and the first job."
                            + " Freshly started nodes need about 2m for JIT compilation. Default:"
                            + " ${DEFAULT-VALUE}.")
    String warmUp;

    @Option(
            names = {"-s", "--size"},
            paramLabel = "SIZE",
            defaultValue = "1GiB",
            description =
                    "How much of the volume to use, from offset 0. This range is filled"
                            + " first. Default: ${DEFAULT-VALUE}.")
    String size;

    @Option(
            names = "--disk",
            paramLabel = "DIR",
            description =
                    "Measure the raw disk in this directory, which needs 1 GiB of free"
                            + " space. Default: the dev cluster's directory, or else the current"
                            + " one.")
    Optional<Path> disk = Optional.empty();

    @Option(names = "--skip-limits", description = "Skip the disk and round-trip baselines.")
    boolean skipLimits;

    @Option(
            names = "--pids",
            paramLabel = "PID,...",
            split = ",",
            description =
                    "The local cluster processes whose CPU time is measured. Default:"
                            + " those of the dev cluster.")
    List<Long> pids = List.of();

    @Option(
            names = "--dev",
            paramLabel = "DIR",
            description = "The dev cluster's directory, if it is not in the default location.")
    Optional<Path> dev = Optional.empty();

    @Option(
            names = "--endpoint",
            paramLabel = "NODES",
            description = "The nodes' HTTP addresses, or unix:PATH; see 'mirach --help'.")
    Optional<String> endpoint = Optional.empty();

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            defaultValue = "table",
            description = "The output format: table, json or yaml. Default: ${DEFAULT-VALUE}.")
    Output output;

    @Override
    public Integer call() throws InterruptedException {
        BenchRequest request = checked();
        PrintWriter err = spec.commandLine().getErr();
        BenchReport report = new BenchRun(request, context(), err).run();
        show(report, spec.commandLine().getOut());
        return ExitCode.OK.number();
    }

    private BenchRequest checked() {
        boolean named = uri.isPresent() || nativeVolume.filter(v -> !v.isEmpty()).isPresent();
        if (uri.isPresent() && nativeVolume.isPresent()) {
            throw invalid("--uri and --native exclude each other", "give one of them");
        }
        if (create && named) {
            throw invalid("--create makes a volume, and one is named", "leave out one of the two");
        }
        if (overwrite && !named) {
            throw invalid(
                    "--overwrite goes with --uri or --native VOLUME",
                    "leave it out: a temporary volume holds no data");
        }
        if (pool.isPresent() && named) {
            throw invalid("--pool chooses where the temporary volume lies", "leave it out");
        }
        if (gateway.isPresent() && (named || nativeVolume.isPresent())) {
            throw invalid("--gateway chooses who serves the temporary volume", "leave it out");
        }
        nativeVolume
                .filter(v -> !v.isEmpty() && !VolumeName.isValid(v))
                .ifPresent(
                        v -> {
                            throw invalid(
                                    "'" + v + "' is not a volume name",
                                    "use 1 to 63 of a-z 0-9 . _ -");
                        });
        if (disk.isPresent() && skipLimits) {
            throw invalid("--disk and --skip-limits exclude each other", "give one of them");
        }
        return new BenchRequest(
                uri.map(NbdUriParts::parse),
                nativeVolume,
                checkedNvme(),
                overwrite,
                gateway,
                pool,
                jobs.map(LoadJob::parseList).orElse(LoadJob.DEFAULTS),
                time("--runtime", runtime, 1),
                time("--warmup", warmUp, 0),
                checkedSize(),
                disk,
                skipLimits,
                pids,
                dev,
                endpoint,
                uri.orElse(""));
    }

    private Optional<BenchRequest.Nvme> checkedNvme() {
        if (!nvme) {
            if (digests || address.isPresent() || rounds.isPresent()) {
                throw invalid("--digests, --address and --against-nbd go with --nvme", "add it");
            }
            return Optional.empty();
        }
        if (uri.isPresent() || nativeVolume.isPresent()) {
            throw invalid("--nvme, --uri and --native exclude each other", "give one of them");
        }
        if (rounds.filter(count -> count < 1 || count > MAX_ROUNDS).isPresent()) {
            throw invalid(
                    "--against-nbd is from 1 to " + MAX_ROUNDS + ", not " + rounds.get(),
                    "give e.g. --against-nbd 8");
        }
        try {
            address.ifPresent(NvmeAddress::ip);
        } catch (IllegalArgumentException e) {
            throw invalid("--address is " + e.getMessage(), "give e.g. --address 10.0.0.5");
        }
        return Optional.of(new BenchRequest.Nvme(digests, address, rounds));
    }

    private static Duration time(String option, String text, long leastSeconds) {
        boolean negative = text.strip().startsWith("-");
        Duration time = negative ? Duration.ZERO : TimeSpan.parseSeconds(option, text);
        if (negative
                || time.compareTo(Duration.ofSeconds(leastSeconds)) < 0
                || time.compareTo(LONGEST) > 0) {
            throw invalid(
                    option + " is from " + leastSeconds + "s to 1d, not " + text,
                    "leave it out for the default");
        }
        return time;
    }

    private long checkedSize() {
        long bytes = ByteSize.parse("--size", size);
        if (bytes < BenchRequest.SIZE_UNIT_BYTES
                || bytes % BenchRequest.SIZE_UNIT_BYTES != 0
                || bytes > Volume.MAX_SIZE_BYTES) {
            throw invalid(
                    "--size is a multiple of 4 MiB, not " + ByteSize.format(bytes),
                    "give e.g. --size 1GiB");
        }
        return bytes;
    }

    private static MirachException invalid(String detail, String remedy) {
        return new MirachException(ErrorCode.INVALID_ARGUMENT, detail).withRemedy(remedy);
    }

    private CliContext context() {
        return MirachCommand.contextOf(spec);
    }

    private void show(BenchReport report, PrintWriter out) {
        switch (output) {
            case TABLE -> ReportTable.print(report, out);
            case JSON -> written(Json.mapper(), report, true).lines().forEach(out::println);
            case YAML -> {
                YAMLMapper yaml =
                        YAMLMapper.builder()
                                .disable(YAMLGenerator.Feature.WRITE_DOC_START_MARKER)
                                .enable(YAMLGenerator.Feature.MINIMIZE_QUOTES)
                                .build();
                out.print(written(yaml, Json.mapper().valueToTree(report), false));
            }
        }
        out.flush();
    }

    private static String written(ObjectMapper mapper, Object value, boolean pretty) {
        try {
            return pretty
                    ? mapper.writerWithDefaultPrettyPrinter().writeValueAsString(value)
                    : mapper.writeValueAsString(value);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot write " + value, e);
        }
    }
}
