package io.mirach.ops.chaos.cluster;

import io.mirach.os.AtomicFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Optional;

/**
 * Has nodes know each other by names, and look-ups of these take long or fail, by a library that is
 * preloaded into the nodes ({@code chaos/slow-names.c}). This process and the nodes read all names
 * from one file; no name server is ever asked. Needs a C compiler. Stateless but for files.
 */
public final class HostNames {
    private static final String HERE = "jdk.net.hosts.file";
    private static final String FILE = "hosts";
    private static final String DOMAIN = ".chaos.test";

    private final Optional<Path> library;
    private final Path hosts;
    private final String whyNot;

    private HostNames(Optional<Path> library, Path hosts, String whyNot) {
        this.library = library;
        this.hosts = hosts;
        this.whyNot = whyNot;
    }

    static HostNames none() {
        return new HostNames(Optional.empty(), Path.of(FILE), "no fault asked for it");
    }

    /**
     * Has this process, too, know the names. To be called before it uses the network: Java reads
     * once where names come from.
     *
     * @param folder as for {@link #compile}
     */
    public static void useHere(Path folder) {
        System.setProperty(HERE, folder.resolve(FILE).toString());
    }

    /**
     * Compiles the library into {@code folder}, if it can be compiled.
     *
     * @param sources the folder of the C files
     */
    static HostNames compile(Path sources, Path folder) {
        Path hosts = folder.resolve(FILE);
        try {
            Files.writeString(hosts, "127.0.0.1 localhost\n127.0.0.1 " + ownName() + "\n");
            Path library = PreloadLibrary.compile(sources, folder, "slow-names");
            HostNames names = new HostNames(Optional.of(library), hosts, "");
            InetAddress.getByName(names.name("127.0.0.1"));
            return names;
        } catch (UnknownHostException e) {
            return new HostNames(
                    Optional.empty(), hosts, "this process has its names from elsewhere already");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (ShellException e) {
            return new HostNames(Optional.empty(), hosts, e.getMessage());
        }
    }

    private static String ownName() throws IOException {
        return Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
    }

    /** Why nodes have no names; empty if they have. */
    Optional<String> unavailable() {
        return library.isPresent() ? Optional.empty() : Optional.of(whyNot);
    }

    /** An address, {@code host:port}, by its name, if nodes have names. */
    String named(String address) {
        int colon = address.lastIndexOf(':');
        return library.isEmpty()
                ? address
                : name(address.substring(0, colon)) + address.substring(colon);
    }

    private String name(String ip) {
        String name = "node-" + ip.replace('.', '-') + DOMAIN;
        try {
            Files.writeString(hosts, ip + " " + name + "\n", StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return name;
    }

    /** For a process whose look-ups are to obey {@code order}, once there is one. */
    Map<String, String> environment(Path order) {
        return library.map(
                        path ->
                                Map.of(
                                        "LD_PRELOAD",
                                        path.toString(),
                                        "HOST_NAMES",
                                        hosts.toString(),
                                        "HOST_NAMES_ORDER",
                                        order.toString()))
                .orElse(Map.of());
    }

    /** So that a process without the library knows the names. */
    String clientOptions() {
        return library.isPresent() ? " -D" + HERE + "=" + hosts : "";
    }

    /** So that the process looks a name up whenever it needs it. */
    String javaOptions() {
        return library.isPresent() ? " -Dsun.net.inetaddr.ttl=0" : "";
    }

    /**
     * How look-ups go from now on.
     *
     * @param how the milliseconds that each takes; with {@code fail} behind it, it fails then
     */
    void order(Path order, String how) {
        try {
            AtomicFile.replace(order, (how + "\n").getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Takes the order back. */
    void heal(Path order) {
        try {
            Files.deleteIfExists(order);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
