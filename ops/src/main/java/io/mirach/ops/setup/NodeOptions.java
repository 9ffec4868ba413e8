package io.mirach.ops.setup;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** The options that describe this machine's node. */
final class NodeOptions {
    @Option(
            names = "--disk",
            paramLabel = "DISK",
            description =
                    "A blank block device, an empty directory, or a disk with this node's data. Repeat it for each disk.")
    List<Path> disks = List.of();

    @Option(names = "--yes", description = "Format devices, or rekey, without asking.")
    boolean yes;

    @Option(
            names = "--wipe",
            description =
                    "Also format devices that are not blank. For a device with a node's data, you must type its cluster's id.")
    boolean wipe;

    @Option(
            names = "--skip-overwrite",
            description =
                    "With --wipe, do not fill a device with zeroes before it is encrypted. Only for one that holds no plaintext.")
    boolean skipOverwrite;

    @Option(
            names = "--name",
            paramLabel = "NAME",
            description =
                    "The node's permanent name. Default: the name in the token, or else the host name.")
    Optional<String> name = Optional.empty();

    @Option(
            names = "--address",
            paramLabel = "HOST",
            description =
                    "The IP address or DNS name at which other machines reach this node. By default it is detected.")
    Optional<String> address = Optional.empty();

    @Option(
            names = "--zone",
            paramLabel = "ZONE",
            description = "The node's zone. Replicas are spread over zones.")
    Optional<String> zone = Optional.empty();

    @Option(
            names = "--rack",
            paramLabel = "RACK",
            description = "The node's rack. Replicas are spread over racks.")
    Optional<String> rack = Optional.empty();

    boolean describeNode() {
        return wipe
                || !disks.isEmpty()
                || Stream.of(name, address, zone, rack).anyMatch(Optional::isPresent);
    }

    /** The address without the brackets of IPv6. */
    Optional<String> host() {
        return address.map(text -> text.replaceFirst("^\\[(.*)]$", "$1"));
    }
}
