package io.mirach.cli.key;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.backup.AddKeyRequest;
import io.mirach.admin.backup.BackupCalls;
import io.mirach.admin.backup.BackupClient;
import io.mirach.admin.backup.BackupPaths;
import io.mirach.admin.backup.KeyCheckRequest;
import io.mirach.admin.backup.KeyView;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Table;
import io.mirach.key.KeyFiles;
import io.mirach.key.KeyHolder;
import io.mirach.key.TransitKeys;
import io.mirach.model.VolumeLabels;
import io.mirach.model.backup.Problem;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach key}. */
@Command(
        name = "key",
        description = "Manage the encryption keys of backups.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            KeyCommands.Create.class,
            KeyCommands.Check.class,
            KeyCommands.Rotate.class,
            KeyCommands.Ls.class,
            ErasureCommands.Ls.class,
            ErasureCommands.Certificate.class
        })
final class KeyCommands {
    private static void adviseCheck(String key, PrintWriter out) {
        out.println(
                key.startsWith(KeyFiles.KIND)
                        ? "copy the file to all workers and to a place outside this site. Then, with that copy: mirach key check "
                                + key
                                + " --keys FOLDER"
                        : "next, with VAULT_ADDR naming a key service that survives this site: mirach key check "
                                + key);
    }

    @Command(
            name = "create",
            description = {
                "Create a key for the backups of a project or a volume.",
                "The cluster stores only the key's name. Without the key, nobody can"
                        + " restore these backups."
            },
            footer = {
                "",
                "Examples:",
                "  mirach key create --project shop --keys /etc/mirach/keys",
                "  mirach key create --volume db-data --transit"
            })
    static final class Create extends ChangeCommand {
        @Option(
                names = "--project",
                paramLabel = "PROJECT",
                description =
                        "Use the key for this project's volumes. Default: the project 'default'.")
        Optional<String> project = Optional.empty();

        @Option(
                names = "--volume",
                paramLabel = "VOLUME",
                description =
                        "Use the key for this volume only, so that its backups can be"
                                + " shredded separately.")
        Optional<String> volume = Optional.empty();

        @Mixin KeyOptions keys = new KeyOptions();

        @Option(names = "--transit", description = "Create the key in Vault or OpenBao.")
        boolean transit;

        @Option(
                names = "--existing",
                paramLabel = "KEY",
                description =
                        "Use this key, which the backup workers already have, instead of creating one.")
        Optional<String> existing = Optional.empty();

        private String kind() {
            return transit ? TransitKeys.KIND : KeyFiles.KIND;
        }

        private String projectName() {
            return KeyOptions.name(project.orElse(VolumeLabels.DEFAULT_PROJECT));
        }

        private String scope() {
            return volume.isPresent() ? "volume " + volume.get() : "project " + projectName();
        }

        private AddKeyRequest request(String key) {
            return new AddKeyRequest(
                    KeyOptions.keyName(key),
                    volume.isPresent() ? Optional.empty() : Optional.of(projectName()),
                    volume.map(KeyOptions::name));
        }

        @Override
        protected List<AdminCall> requests() {
            if (project.isPresent() && volume.isPresent()) {
                throw new MirachException(
                                ErrorCode.INVALID_ARGUMENT,
                                "a key is either for a project or for a volume")
                        .withRemedy("give --project or --volume");
            }
            if (existing.isEmpty() && transit == keys.folder.isPresent()) {
                throw new MirachException(
                                ErrorCode.INVALID_ARGUMENT,
                                "a key is either a file or in a key service")
                        .withRemedy("give --keys FOLDER or --transit");
            }
            return List.of(
                    BackupCalls.addKey(request(existing.orElse(WrappedKey.placeholder(kind())))));
        }

        @Override
        protected List<AdminCall> changes(AdminClient client) {
            check(client);
            return requests();
        }

        @Override
        protected String check(AdminClient client) {
            new BackupClient(client).keys();
            volume.ifPresent(client::volume);
            if (project.isPresent()
                    && client.projects().stream()
                            .noneMatch(each -> each.name().equals(projectName()))) {
                throw new MirachException(
                                ErrorCode.NO_SUCH_PROJECT,
                                "there is no project '" + projectName() + "'")
                        .withRemedy("mirach project ls");
            }
            return existing.map(key -> "use key " + key).orElse("make a " + kind() + " key")
                    + " for "
                    + scope();
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            // So that a mistyped name leaves no key behind.
            check(client);
            String key = existing.orElseGet(() -> make(out));
            String resume = "once the workers can use the key, repeat this with --existing " + key;
            leaves(resume);
            try {
                new BackupClient(client).addKey(request(key));
            } catch (MirachException failure) {
                throw existing.isPresent() ? failure : then(failure, resume);
            }
            out.println("added key " + key + " for " + scope());
            adviseCheck(key, out);
        }

        private String make(PrintWriter out) {
            KeyHolder holder = keys.holder(spec, kind());
            String key = holder.create();
            out.println("made " + holder.placeOf(key));
            out.flush();
            return key;
        }
    }

    private static String worded(Problem problem) {
        return problem.message() + (problem.remedy().isEmpty() ? "" : "; " + problem.remedy());
    }

    /** The same failure, with a further step in its remedy. */
    static MirachException then(MirachException failure, String step) {
        return failure.withRemedy(
                failure.remedy().isEmpty() ? step : failure.remedy() + "; " + step);
    }

    /** A command about a key that the cluster knows. */
    abstract static class OfKey extends ChangeCommand {
        @Parameters(paramLabel = "KEY", description = "The key's name.")
        String key = "";

        @Mixin KeyOptions keys = new KeyOptions();

        final KeyView find(AdminClient client) {
            return new BackupClient(client)
                    .keys().stream()
                            .filter(each -> each.name().equals(key))
                            .filter(
                                    each ->
                                            each.state() == KeyView.State.CHECKED
                                                    || each.state() == KeyView.State.UNCHECKED)
                            .findFirst()
                            .orElseThrow(
                                    () ->
                                            new MirachException(
                                                            ErrorCode.NO_SUCH_KEY,
                                                            "key "
                                                                    + key
                                                                    + " is unknown here, or is shredded")
                                                    .withRemedy("mirach key ls"));
        }

        /** Else a rotation would seem done, though the workers go on with the old version. */
        final void requireNewest(WrappedKey sample) {
            if (keys.holder(spec, key) instanceof KeyFiles files && !files.isByNewest(sample)) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                "the cluster does not use the newest version of "
                                        + files.fileOf(key)
                                        + " yet")
                        .withRemedy(
                                "copy the file to all workers, then: mirach key rotate "
                                        + key
                                        + " --existing");
            }
        }
    }

    @Command(
            name = "check",
            description = {
                "Verify a copy of a key. Backups start only after this check.",
                "Use the copy that you would still have after losing this site."
            },
            footer = {"", "Example:", "  mirach key check KEY --keys /media/safe"})
    static final class Check extends OfKey {
        @Override
        protected List<AdminCall> requests() {
            return List.of(
                    BackupCalls.checkKey(
                            KeyOptions.keyName(key),
                            new KeyCheckRequest("THE SAMPLE, UNWRAPPED", Optional.empty())));
        }

        /**
         * Whether Vault or another site has rotated the key, or it came with a promotion. A worker
         * that lacks the sample's version may be outdated, so its newest one is not taken.
         */
        private static boolean needsSample(KeyView view) {
            return view.sample().isEmpty()
                    || (view.sampleVersion().isPresent()
                            && !view.sampleVersion().equals(view.newestVersion()));
        }

        private KeyCheckRequest unwrapSample(KeyView view) {
            WrappedKey sample = view.sample().orElseThrow();
            KeyHolder holder = keys.holder(spec, key);
            byte[] plain = holder.unwrap(sample);
            requireNewest(sample);
            return new KeyCheckRequest(
                    HexFormat.of().formatHex(plain),
                    holder instanceof KeyFiles files ? files.identityOf(key) : Optional.empty());
        }

        @Override
        protected List<AdminCall> changes(AdminClient client) {
            KeyView view = find(client);
            return List.of(
                    needsSample(view)
                            ? BackupCalls.rotateKey(key)
                            : BackupCalls.checkKey(key, unwrapSample(view)));
        }

        @Override
        protected String check(AdminClient client) {
            return "tell the cluster that " + keys.holder(spec, key).placeOf(key) + " works";
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            String place = keys.holder(spec, key).placeOf(key);
            BackupClient backups = new BackupClient(client);
            KeyView view = find(client);
            backups.checkKey(key, unwrapSample(needsSample(view) ? backups.rotateKey(key) : view));
            out.println("checked: " + place + " works");
        }
    }

    @Command(
            name = "rotate",
            description = {
                "Create a new version of a key.",
                "After 'mirach key check' has verified the new version, the backup"
                        + " workers rewrap the chains' keys. No backup data is rewritten."
            },
            footer = {"", "Example:", "  mirach key rotate KEY --keys /etc/mirach/keys"})
    static final class Rotate extends OfKey {
        @Option(
                names = "--existing",
                description =
                        "Use the newest version that the backup workers have, instead of creating one.")
        boolean existing;

        @Override
        protected List<AdminCall> requests() {
            return List.of(BackupCalls.rotateKey(KeyOptions.keyName(key)));
        }

        @Override
        protected List<AdminCall> changes(AdminClient client) {
            check(client);
            return requests();
        }

        @Override
        protected String check(AdminClient client) {
            Optional<WrappedKey> sample = find(client).sample();
            if (existing) {
                return "use the newest version of key " + key;
            }
            KeyHolder holder = keys.holder(spec, key);
            // An outdated copy, rotated and handed to the workers, would lose a version.
            sample.ifPresent(holder::unwrap);
            return "add a version to " + holder.placeOf(key);
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            check(client);
            if (!existing) {
                KeyHolder holder = keys.holder(spec, key);
                holder.rotate(key);
                out.println("added a version to " + holder.placeOf(key));
                out.flush();
            }
            KeyView rotated;
            try {
                rotated = new BackupClient(client).rotateKey(key);
            } catch (MirachException failure) {
                throw then(
                        failure,
                        "once all workers have the new version: mirach key rotate "
                                + key
                                + " --existing");
            }
            if (!existing) {
                rotated.sample().ifPresent(this::requireNewest);
            }
            adviseCheck(key, out);
            out.println(
                    "do so at every site that uses the key, and keep older versions until 'mirach key ls' shows BEHIND 0 at each");
        }
    }

    @Command(
            name = "ls",
            description = {
                "List the backup keys.",
                "BEHIND is the number of chains in the cluster's stores that may still need"
                        + " an older key version. 'mirach key usage' lists them."
            },
            footer = {"", "Example:", "  mirach key ls"})
    static final class Ls extends ReadCommand<List<KeyView>> {
        @Override
        protected AdminCall request() {
            return AdminCall.get(BackupPaths.KEYS);
        }

        @Override
        protected List<KeyView> fetch(AdminClient client) {
            return new BackupClient(client).keys();
        }

        @Override
        protected void print(List<KeyView> keys, PrintWriter out) {
            Table table =
                    new Table("KEY", "PROJECT", "VOLUME", "STATE", ">CHAINS", ">BEHIND", "VERSION");
            for (KeyView key : keys) {
                table.row(
                        key.name(),
                        key.project(),
                        key.volume().orElse(""),
                        key.state().name().toLowerCase(Locale.ROOT),
                        key.chains(),
                        key.problem().isPresent()
                                        && key.chainsBehind() == 0
                                        && key.newestVersion().isPresent()
                                ? "?"
                                : key.chainsBehind(),
                        key.newestVersion().orElse(""));
            }
            table.print(out, "");
            for (KeyView key : keys) {
                key.problem()
                        .ifPresent(
                                why ->
                                        out.println(
                                                "keep all versions of "
                                                        + key.name()
                                                        + ": "
                                                        + worded(why)));
                if (key.state() == KeyView.State.UNCHECKED) {
                    out.println("check the off-site copy: mirach key check " + key.name());
                }
            }
        }
    }
}
