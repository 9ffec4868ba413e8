package io.mirach.transfer;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mirach.client.VolumeIo;
import io.mirach.model.ShellWord;
import io.mirach.os.Subprocess;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import java.io.Closeable;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.DoubleConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Files of other formats than raw, by qemu-img: it talks to the volume over NBD, by a unix socket
 * that nobody else can reach. Files are named to it in full, so that no name is taken for an option
 * or, for its colon, for a protocol.
 */
final class QemuImg {
    private static final String PROGRAM = "qemu-img";
    private static final Pattern PROGRESS = Pattern.compile("\\(([0-9.]+)/100%\\)");
    private static final Pattern STORED =
            Pattern.compile("\"length\": (\\d+),.*\"data\": true,.*\"offset\": (\\d+)");
    private static final int CHECK_FOUND_LEAKS = 3;
    private static final int CHECK_NOT_SUPPORTED = 63;

    private static final Set<ImageFormat> MAY_HAVE_BACKING =
            EnumSet.of(ImageFormat.QCOW2, ImageFormat.QED, ImageFormat.VMDK, ImageFormat.OVA);

    /** Serves the volume by NBD until the result is closed. */
    interface Server {
        Closeable serveAt(Path socket);
    }

    private QemuImg() {}

    /**
     * The size of the disk in an image. Fails with MALFORMED if the image is damaged, or shorter
     * than it says: qemu-img would take what is missing for zeroes.
     *
     * @param image of which {@link SelfContained} approved
     */
    static long checkedSizeBytes(ImagePart image, ImageFormat format)
            throws IOException, InterruptedException {
        String node = node(image, format);
        if (format != ImageFormat.QCOW2 || !new Qcow2Tables(image).hasOldReferenceCounts()) {
            checkConsistent(image, format, node);
        }
        checkDataIsThere(image, node);
        StringBuilder said = new StringBuilder();
        run(List.of(PROGRAM, "info", "--output=json", node), said::append);
        try {
            JsonNode info = Json.mapper().readTree(said.toString());
            if (info.has("backing-filename")) {
                throw new MirachException(
                        ErrorCode.INVALID_ARGUMENT,
                        image.source().name() + " rests on another file, which is not imported");
            }
            return info.path("virtual-size").asLong();
        } catch (JsonProcessingException e) {
            throw new MirachException(ErrorCode.INTERNAL, "qemu-img told no JSON: " + said, e);
        }
    }

    private static void checkConsistent(ImagePart image, ImageFormat format, String node)
            throws IOException, InterruptedException {
        Subprocess.Outcome check = Tool.run(List.of(PROGRAM, "check", "--output=json", node));
        if (check.exitCode() != 0
                && check.exitCode() != CHECK_FOUND_LEAKS
                && check.exitCode() != CHECK_NOT_SUPPORTED) {
            MirachException damaged =
                    image.damaged(
                            check.complaint()
                                    .lines()
                                    .findFirst()
                                    .orElse(check.output().replaceAll("\\s+", " ")));
            // Its log may still have to be replayed.
            throw format == ImageFormat.VHDX
                    ? damaged.withRemedy(
                            damaged.remedy()
                                    + "; if its machine was switched off hard, repair a copy:"
                                    + " qemu-img check -f vhdx -r all COPY")
                    : damaged;
        }
    }

    /** {@code qemu-img check} finds only clusters that are missing whole. */
    private static void checkDataIsThere(ImagePart image, String node)
            throws IOException, InterruptedException {
        AtomicLong endBytes = new AtomicLong();
        Subprocess.Outcome map =
                Tool.run(
                        List.of(PROGRAM, "map", "--output=json", node),
                        line -> {
                            Matcher run = STORED.matcher(line);
                            if (run.find()) {
                                long end =
                                        Long.parseLong(run.group(1)) + Long.parseLong(run.group(2));
                                endBytes.accumulateAndGet(end, Math::max);
                            }
                        });
        if (map.exitCode() != 0) {
            throw image.damaged(map.complaint());
        }
        if (endBytes.get() > image.sizeBytes()) {
            throw image.damaged(
                    "it has " + image.sizeBytes() + " bytes, and its data ends at " + endBytes);
        }
    }

    /** Tells a user how to make one whole image, which is not done without being asked. */
    static String toConvert(Path file, String driver) {
        return "if you trust it and the files that it names, import what this writes: qemu-img"
                + " convert -f "
                + driver
                + " -O qcow2 "
                + ShellWord.of(file)
                + " whole.qcow2";
    }

    /** The image for qemu-img, which is given no choice of what it is or of where it is. */
    private static String node(ImagePart image, ImageFormat format) throws IOException {
        ObjectNode file = fileNode(image.source().file().orElseThrow().toRealPath());
        if (image.offsetBytes() > 0) {
            ObjectNode part = Json.mapper().createObjectNode();
            part.put("driver", "raw");
            part.put("offset", image.offsetBytes());
            part.put("size", image.sizeBytes());
            part.set("file", file);
            file = part;
        }
        ObjectNode disk = Json.mapper().createObjectNode();
        disk.put("driver", format.driver());
        disk.set("file", file);
        if (MAY_HAVE_BACKING.contains(format)) {
            // Whatever the file says by now.
            disk.putNull("backing");
        }
        if (format == ImageFormat.VHD) {
            // By the disk's geometry, its end would be lost with images of some programs.
            disk.put("force_size_calc", "current_size");
        }
        return json(disk);
    }

    private static ObjectNode fileNode(Path path) {
        ObjectNode file = Json.mapper().createObjectNode();
        file.put("driver", Files.isRegularFile(path) ? "file" : "host_device");
        file.put("filename", path.toString());
        return file;
    }

    /** In ASCII: the locale may not be able to pass on other characters. */
    private static String json(ObjectNode node) throws JsonProcessingException {
        return "json:"
                + Json.mapper()
                        .writer()
                        .with(JsonWriteFeature.ESCAPE_NON_ASCII)
                        .writeValueAsString(node);
    }

    /**
     * Writes the disk in an image to a volume that reads as zeroes.
     *
     * @param progress told how many hundredths are done, on another thread
     */
    static void read(
            ImagePart image,
            ImageFormat format,
            VolumeIo volume,
            Server server,
            DoubleConsumer progress)
            throws IOException, InterruptedException {
        String node = node(image, format);
        serving(
                volume,
                server,
                uri ->
                        List.of(
                                PROGRAM,
                                "convert",
                                "-p",
                                "-n",
                                "--target-is-zero",
                                "-W",
                                "-m",
                                "16",
                                "-O",
                                "raw",
                                node,
                                uri),
                line -> hundredths(line).ifPresent(progress));
    }

    /**
     * Where a raw file has data, as the file system tells; between the runs it is all zero. Empty
     * if that cannot be told here.
     */
    static Optional<DataRuns> dataRuns(Path file, long sizeBytes) throws InterruptedException {
        Process map;
        try {
            ObjectNode node = Json.mapper().createObjectNode();
            node.put("driver", "raw");
            node.set("file", fileNode(file.toRealPath()));
            map =
                    new ProcessBuilder(PROGRAM, "map", "--force-share", "--output=json", json(node))
                            .redirectError(ProcessBuilder.Redirect.DISCARD)
                            .start();
        } catch (IOException e) {
            return Optional.empty();
        }
        try {
            DataRuns runs = DataRuns.parse(map.getInputStream(), sizeBytes);
            return map.waitFor() == 0 ? Optional.of(runs) : Optional.empty();
        } catch (IOException e) {
            return Optional.empty();
        } finally {
            map.destroyForcibly();
        }
    }

    /** Writes a volume to a new file. */
    static void write(VolumeIo volume, Path file, ImageFormat format, Server server)
            throws IOException, InterruptedException {
        if (format == ImageFormat.OVA) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT, "OVA files are only read, not written")
                    .withRemedy("export to a VMDK image");
        }
        List<String> command =
                new ArrayList<>(
                        List.of(
                                PROGRAM,
                                "convert",
                                "-m",
                                "16",
                                "-f",
                                "raw",
                                "-O",
                                format.driver()));
        if (format == ImageFormat.VHD) {
            // Else it is rounded up to a size that old BIOSes knew.
            command.addAll(List.of("-o", "force_size=on"));
        }
        serving(
                volume,
                server,
                uri -> {
                    command.add(uri);
                    command.add(file.toAbsolutePath().toString());
                    return command;
                },
                line -> {});
    }

    private interface Command {
        List<String> at(String uri);
    }

    /** Of {@code (12.50/100%)}. */
    private static OptionalDouble hundredths(String line) {
        Matcher matcher = PROGRESS.matcher(line);
        return matcher.find()
                ? OptionalDouble.of(Double.parseDouble(matcher.group(1)))
                : OptionalDouble.empty();
    }

    private static void serving(
            VolumeIo volume, Server server, Command command, Consumer<String> lines)
            throws IOException, InterruptedException {
        // For the owner alone, as temporary folders are.
        Path folder = Files.createTempDirectory("mirach-transfer");
        Path socket = folder.resolve("nbd.sock");
        try (Closeable served = server.serveAt(socket)) {
            run(command.at("nbd+unix:///" + volume.name() + "?socket=" + encoded(socket)), lines);
        } finally {
            Files.deleteIfExists(socket);
            Files.delete(folder);
        }
    }

    private static String encoded(Path socket) {
        return URLEncoder.encode(socket.toString(), StandardCharsets.UTF_8).replace("+", "%20");
    }

    private static void run(List<String> command, Consumer<String> lines)
            throws IOException, InterruptedException {
        Subprocess.Outcome outcome = Tool.run(command, lines);
        if (outcome.exitCode() != 0) {
            boolean full = outcome.complaint().contains("No space left on device");
            throw new MirachException(
                    full ? ErrorCode.NO_SPACE : ErrorCode.INVALID_ARGUMENT,
                    "qemu-img failed: " + outcome.complaint());
        }
    }
}
