package io.mirach.cli.key;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.backup.KeyCheckRequest;
import io.mirach.admin.key.AddMasterKeyRequest;
import io.mirach.admin.key.MasterKeyCalls;
import io.mirach.admin.key.MasterKeyClient;
import io.mirach.admin.key.MasterKeyView;
import io.mirach.backup.BackupSettings;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.MirachCommand;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Table;
import io.mirach.key.TransitKeys;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach master-key}. */
@NullMarked
@Command(
        name = "master-key",
        description = "Manage the master keys of encrypted projects.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            MasterKeyCommands.Create.class,
            MasterKeyCommands.Check.class,
            MasterKeyCommands.Rotate.class,
            MasterKeyCommands.Disable.class,
            MasterKeyCommands.Enable.class,
            MasterKeyCommands.Ls.class
        })
final class MasterKeyCommands {
    private static final String LOGIN = "Set VAULT_ADDR and VAULT_TOKEN first.";

    private static TransitKeys service(CommandSpec spec) {
        return BackupSettings.transitOf(MirachCommand.contextOf(spec).environment());
    }

    private static void adviseCheck(MasterKeyView key, PrintWriter out) {
        out.println(
                "next, with VAULT_ADDR naming a key service that survives this site: mirach master-key check "
                        + key.project());
    }

    @Command(
            name = "create",
            description = {
                "Create a project's master key in Vault or OpenBao.",
                "The cluster stores only the key's name. Without the key, nobody can read the project's volumes. "
                        + LOGIN
            },
            footer = {"", "Example:", "  mirach master-key create bank"})
    static final class Create extends ChangeCommand {
        @Parameters(paramLabel = "PROJECT", description = "The project's name.")
        String project = "";

        @Option(
                names = "--existing",
                paramLabel = "KEY",
                description = "Continue with the key that an interrupted run has created.")
        Optional<String> existing = Optional.empty();

        private AdminCall adding(String key) {
            if (!WrappedKey.isMaster(key)) {
                throw new MirachException(
                        ErrorCode.INVALID_ARGUMENT,
                        "'" + key + "' is not the name of a master key");
            }
            return MasterKeyCalls.add(new AddMasterKeyRequest(key, KeyOptions.name(project)));
        }

        @Override
        protected List<AdminCall> requests() {
            return List.of(adding(existing.orElse(WrappedKey.placeholder(WrappedKey.MASTER))));
        }

        @Override
        protected String check(AdminClient client) {
            return existing.map(key -> "use " + key).orElse("create a master key")
                    + " for project "
                    + project;
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            // So that a mistyped name leaves no key behind.
            requireAccepted(client);
            String name = existing.orElseGet(() -> service(spec).create(WrappedKey.MASTER));
            String resume = "once the nodes can use the key, repeat this with --existing " + name;
            leaves(resume);
            MasterKeyView key;
            try {
                key = new MasterKeyClient(client).change(adding(name));
            } catch (MirachException failure) {
                throw existing.isPresent() ? failure : KeyCommands.then(failure, resume);
            }
            out.println("added " + name + " for project " + project);
            adviseCheck(key, out);
        }
    }

    /** A command about a master key that the cluster knows. */
    abstract static class OfKey extends ChangeCommand {
        @Parameters(paramLabel = "PROJECT|KEY", description = "The key's project, or its name.")
        String which = "";

        abstract AdminCall call(String key);

        @Override
        protected final List<AdminCall> requests() {
            return List.of(
                    call(
                            WrappedKey.isMaster(which)
                                    ? which
                                    : WrappedKey.placeholder(WrappedKey.MASTER)));
        }

        @Override
        protected List<AdminCall> changes(AdminClient client) {
            return List.of(call(find(client).name()));
        }

        final MasterKeyView find(AdminClient client) {
            List<MasterKeyView> found =
                    new MasterKeyClient(client)
                            .all().stream()
                                    .filter(
                                            key ->
                                                    key.name().equals(which)
                                                            || key.project().equals(which))
                                    .toList();
            if (found.size() != 1) {
                throw new MirachException(
                                ErrorCode.NO_SUCH_KEY,
                                (found.isEmpty() ? "no master key has" : "several master keys have")
                                        + " the project or name '"
                                        + which
                                        + "'")
                        .withRemedy("mirach master-key ls");
            }
            return found.get(0);
        }

        final MasterKeyView send(AdminClient client) {
            return new MasterKeyClient(client).change(changes(client).get(0));
        }
    }

    @Command(
            name = "check",
            description = {
                "Verify a master key. The cluster uses a key or a version only after this check.",
                "Use the key service that you would still have after losing this site. " + LOGIN
            },
            footer = {"", "Example:", "  mirach master-key check bank"})
    static final class Check extends OfKey {
        @Override
        AdminCall call(String key) {
            return MasterKeyCalls.check(
                    key, new KeyCheckRequest("THE SAMPLE, UNWRAPPED", Optional.empty()));
        }

        @Override
        protected List<AdminCall> changes(AdminClient client) {
            MasterKeyView key = find(client);
            return List.of(
                    MasterKeyCalls.check(
                            key.name(),
                            new KeyCheckRequest(
                                    HexFormat.of().formatHex(service(spec).unwrap(key.sample())),
                                    Optional.empty())));
        }

        @Override
        protected String check(AdminClient client) {
            return "tell the cluster that " + service(spec).placeOf(find(client).name()) + " works";
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            out.println("checked: " + service(spec).placeOf(send(client).name()) + " works");
        }
    }

    @Command(
            name = "rotate",
            description = {
                "Create a new version of a master key.",
                "New volumes use it once 'mirach master-key check' has verified it. Existing volumes and their clones keep their version. "
                        + LOGIN
            },
            footer = {"", "Example:", "  mirach master-key rotate bank"})
    static final class Rotate extends OfKey {
        @Option(
                names = "--existing",
                description =
                        "Use the newest version that the key service has, instead of creating one.")
        boolean existing;

        @Override
        AdminCall call(String key) {
            return MasterKeyCalls.rotate(key);
        }

        @Override
        protected String check(AdminClient client) {
            return (existing ? "use the newest version of " : "add a version to ")
                    + find(client).name();
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            MasterKeyView before = find(client);
            if (!existing) {
                // A service that has lost a version would give its number to another key.
                service(spec).unwrap(before.sample());
                service(spec).rotate(before.name());
            }
            MasterKeyView key = send(client);
            if (!existing && key.uncheckedVersion().equals(before.uncheckedVersion())) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                "the nodes' key service does not have the new version yet")
                        .withRemedy("mirach master-key rotate " + key.name() + " --existing");
            }
            out.println(
                    key.name()
                            + " has version "
                            + key.uncheckedVersion().orElse("")
                            + key.oldestVersion()
                                    .map(oldest -> "; volumes still need " + oldest + " and later")
                                    .orElse(""));
            adviseCheck(key, out);
        }
    }

    @Command(
            name = "disable",
            description = {
                "Disable a master key, and detach its volumes.",
                "Running guests get I/O errors. Until the key is enabled, nobody can attach these volumes, read their snapshots, or back them up."
            },
            footer = {"", "Example:", "  mirach master-key disable bank"})
    static final class Disable extends OfKey {
        @Option(names = "--yes", description = "Do not ask for confirmation.")
        boolean yes;

        @Override
        AdminCall call(String key) {
            return MasterKeyCalls.disable(key);
        }

        @Override
        protected String check(AdminClient client) {
            MasterKeyView key = find(client);
            return "disable the master key of project "
                    + key.project()
                    + ", and detach all its volumes ("
                    + key.volumes()
                    + ")";
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            if (!yes) {
                confirm("This will " + check(client) + ".", which);
            }
            out.println("disabled " + send(client).name());
        }
    }

    @Command(
            name = "enable",
            description = {
                "Enable a master key.",
                "Volumes that were detached must be attached again."
            },
            footer = {"", "Example:", "  mirach master-key enable bank"})
    static final class Enable extends OfKey {
        @Override
        AdminCall call(String key) {
            return MasterKeyCalls.enable(key);
        }

        @Override
        protected String check(AdminClient client) {
            return "enable " + find(client).name();
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            out.println("enabled " + send(client).name());
        }
    }

    @Command(
            name = "ls",
            description = {
                "List the master keys.",
                "VERSION wraps the keys of new volumes. OLDEST is the oldest version that a volume needs: keep it, and all later ones."
            },
            footer = {"", "Example:", "  mirach master-key ls"})
    static final class Ls extends ReadCommand<List<MasterKeyView>> {
        @Override
        protected AdminCall request() {
            return AdminCall.get(MasterKeyCalls.KEYS);
        }

        @Override
        protected List<MasterKeyView> fetch(AdminClient client) {
            return new MasterKeyClient(client).all();
        }

        @Override
        protected void print(List<MasterKeyView> keys, PrintWriter out) {
            Table table =
                    new Table(
                            "KEY",
                            "PROJECT",
                            "ENCRYPTED",
                            "STATE",
                            ">VOLUMES",
                            "VERSION",
                            "OLDEST");
            for (MasterKeyView key : keys) {
                table.row(
                        key.name(),
                        key.project(),
                        key.encrypts() ? "yes" : "no",
                        key.state().name().toLowerCase(Locale.ROOT),
                        key.volumes(),
                        key.version().orElse(""),
                        key.oldestVersion().orElse(""));
            }
            table.print(out, "");
            for (MasterKeyView key : keys) {
                key.problem().ifPresent(why -> out.println(key.name() + " cannot be used: " + why));
                key.uncheckedVersion()
                        .ifPresent(
                                version ->
                                        out.println(
                                                "version "
                                                        + version
                                                        + " awaits its check: mirach master-key check "
                                                        + key.name()));
            }
        }
    }
}
