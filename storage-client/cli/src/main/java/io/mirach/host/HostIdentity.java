package io.mirach.host;

import io.mirach.model.HostOrder;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;

/** What a host calls itself. Linux refuses one id with two NQNs, and one NQN with two ids. */
public record HostIdentity(String nqn, UUID id) {
    private static final String NQN_FILE = "/etc/nvme/hostnqn";
    private static final String ID_FILE = "/etc/nvme/hostid";
    private static final String UUID_NQN = "nqn.2014-08.org.nvmexpress:uuid:";
    private static final Pattern ID =
            Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

    public HostIdentity {
        HostOrder.checkHost(nqn);
    }

    /** The NQN in /etc/nvme, if the host has one. */
    public static Optional<String> storedNqn(Machine machine) {
        try {
            return Machine.read(machine.file(NQN_FILE)).map(HostOrder::checkHost);
        } catch (IllegalArgumentException e) {
            throw damaged(NQN_FILE, "NQN");
        }
    }

    /**
     * What /etc/nvme has, or would get. A missing half is the one that the kernel already uses with
     * the other; else it is derived from it, as nvme-cli does.
     */
    public static HostIdentity proposed(Machine machine) {
        Optional<String> nqn = storedNqn(machine);
        Optional<String> stored = Machine.read(machine.file(ID_FILE));
        if (!stored.map(ID.asMatchPredicate()::test).orElse(true)) {
            throw damaged(ID_FILE, "UUID");
        }
        UUID id =
                stored.or(() -> nqn.flatMap(known -> beside(machine, "hostnqn", known, "hostid")))
                        .or(() -> nqn.map(known -> known.replace(UUID_NQN, "")))
                        .filter(ID.asMatchPredicate())
                        .map(UUID::fromString)
                        .orElseGet(UUID::randomUUID);
        return new HostIdentity(
                nqn.or(() -> beside(machine, "hostid", id.toString(), "hostnqn"))
                        .orElse(UUID_NQN + id),
                id);
    }

    /** From /etc/nvme, which nvme-cli shares. What is missing there is made, once. */
    public static HostIdentity of(Machine machine) {
        // Proposed twice, since another process may have been first.
        store(machine.file(NQN_FILE), proposed(machine).nqn());
        store(machine.file(ID_FILE), proposed(machine).id().toString());
        return proposed(machine);
    }

    private static Optional<String> beside(
            Machine machine, String known, String value, String wanted) {
        return NvmeHost.controllerFolders(machine).stream()
                .filter(folder -> Machine.read(folder.resolve(known)).equals(Optional.of(value)))
                .flatMap(folder -> Machine.read(folder.resolve(wanted)).stream())
                .findFirst();
    }

    /** Whole or not at all, and never over another. */
    private static void store(Path file, String value) {
        if (Files.exists(file)) {
            return;
        }
        Path draft = Path.of(file + "." + UUID.randomUUID());
        try {
            Files.createDirectories(file.resolveSibling(""));
            try {
                Files.writeString(
                        draft,
                        value + "\n",
                        StandardOpenOption.CREATE_NEW,
                        StandardOpenOption.SYNC);
                Files.createLink(file, draft);
            } finally {
                Files.deleteIfExists(draft);
            }
        } catch (IOException failure) {
            if (!(failure instanceof FileAlreadyExistsException && Files.exists(file))) {
                throw Machine.cannot("write " + file, failure);
            }
        }
    }

    private static MirachException damaged(String file, String what) {
        return new MirachException(ErrorCode.INVALID_CONFIG, file + " holds no " + what)
                .withRemedy("correct the file; or delete it, to get a new one");
    }
}
