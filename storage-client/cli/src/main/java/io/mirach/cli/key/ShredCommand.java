package io.mirach.cli.key;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.backup.BackupCalls;
import io.mirach.admin.backup.BackupClient;
import io.mirach.admin.backup.ChainView;
import io.mirach.admin.backup.DestroyedKeysRequest;
import io.mirach.admin.backup.ErasureCertificateView;
import io.mirach.admin.backup.ErasureRequest;
import io.mirach.admin.backup.ErasureView;
import io.mirach.admin.backup.KeyView;
import io.mirach.admin.key.MasterKeyCalls;
import io.mirach.admin.key.MasterKeyClient;
import io.mirach.admin.key.MasterKeyView;
import io.mirach.admin.key.ShredProjectRequest;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.Wording;
import io.mirach.model.Printable;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Orders an erasure, destroys its keys, and has that certified. Each step may be repeated. */
abstract class ShredCommand extends ChangeCommand {
    private static final String EFFECT =
            "Crypto-shredding cannot be undone, and also makes locked backups unreadable. The"
                    + " command saves a certificate and deletes no volume. If it is interrupted,"
                    + " run it again.";
    private static final String RESUME =
            "the shredding is still pending: repeat this command to finish it";

    @Mixin KeyOptions keys = new KeyOptions();
    @Mixin CertificateFiles files = new CertificateFiles();

    @Option(names = "--yes", description = "Do not ask for confirmation.")
    boolean yes;

    @Option(
            names = "--all-sites",
            description = "Also if other clusters have backups under these keys.")
    boolean allSites;

    abstract ErasureRequest order();

    /** Present if the project's master key is destroyed too. */
    Optional<ShredProjectRequest> ofVolumes() {
        return Optional.empty();
    }

    @Command(
            name = "shred",
            description = {"Make a volume's backups unreadable, by destroying its keys.", EFFECT},
            footer = {"", "Example:", "  mirach volume shred db-data --dir certificates"})
    static final class OfVolume extends ShredCommand {
        @Parameters(
                paramLabel = "VOLUME",
                description =
                        "The volume's name, even if it was deleted. If several volumes had"
                                + " that name, give the key instead.")
        String volume = "";

        @Override
        ErasureRequest order() {
            return new ErasureRequest(
                    Optional.empty(), Optional.of(KeyOptions.name(volume)), allSites);
        }
    }

    @Command(
            name = "shred",
            description = {
                "Make a project's backups unreadable, by destroying its keys. With --volumes, the same for the volumes of an encrypted project.",
                EFFECT
            },
            footer = {"", "Example:", "  mirach project shred shop --keys /etc/mirach/keys"})
    static final class OfProject extends ShredCommand {
        @Parameters(paramLabel = "PROJECT", description = "The project's name.")
        String project = "";

        @Option(
                names = "--volumes",
                description =
                        "Also destroy the master key, which makes the project's volumes and snapshots unreadable. The key must have been disabled for seven days.")
        boolean volumes;

        @Option(names = "--now", description = "With --volumes: do not require those seven days.")
        boolean now;

        @Override
        Optional<ShredProjectRequest> ofVolumes() {
            if (now && !volumes) {
                throw new MirachException(ErrorCode.INVALID_ARGUMENT, "--now is for --volumes");
            }
            return Optional.of(new ShredProjectRequest(now, allSites)).filter(any -> volumes);
        }

        @Override
        ErasureRequest order() {
            return new ErasureRequest(
                    Optional.of(KeyOptions.name(project)), Optional.empty(), allSites);
        }
    }

    private String name() {
        return order().volume().or(order()::project).orElseThrow();
    }

    private String subject() {
        return (order().volume().isPresent() ? "volume " : "project ") + name();
    }

    private String content() {
        return (ofVolumes().isPresent() ? "the volumes and backups of " : "the backups of ")
                + subject();
    }

    @Override
    protected List<AdminCall> requests() {
        return List.of(
                ofVolumes()
                        .map(request -> MasterKeyCalls.shred(name(), request))
                        .orElseGet(() -> BackupCalls.orderErasure(order())));
    }

    private boolean concerns(String project, Optional<String> volume) {
        return order().volume().isPresent()
                ? order().volume().equals(volume)
                : name().equals(project);
    }

    private List<String> keysLeft(AdminClient client) {
        List<String> left = new ArrayList<>(backupKeysLeft(new BackupClient(client)));
        if (ofVolumes().isPresent()) {
            MasterKeyView master =
                    new MasterKeyClient(client)
                            .all().stream()
                                    .filter(key -> key.encrypts() && key.project().equals(name()))
                                    .findFirst()
                                    .orElseThrow(
                                            () ->
                                                    new MirachException(
                                                                    ErrorCode.NO_SUCH_KEY,
                                                                    subject() + " is not encrypted")
                                                            .withRemedy("leave out --volumes"));
            if (master.state() != MasterKeyView.State.SHREDDED) {
                left.add(master.name());
            }
        }
        return left;
    }

    private List<String> backupKeysLeft(BackupClient backups) {
        return backups.keys().stream()
                .filter(
                        key ->
                                concerns(key.project(), key.volume())
                                        || isNamedBy(List.of(key.name()), key.volume()))
                .filter(key -> key.state() != KeyView.State.SHREDDED)
                .map(KeyView::name)
                .toList();
    }

    private boolean isNamedBy(List<String> ownKeys, Optional<String> volume) {
        return volume.isPresent() && order().volume().filter(ownKeys::contains).isPresent();
    }

    private ErasureView finished(BackupClient backups) {
        return backups.erasures().stream()
                .filter(ErasureView::done)
                .filter(
                        erasure ->
                                isNamedBy(erasure.keys(), erasure.volume())
                                        || (erasure.volume().equals(order().volume())
                                                && concerns(erasure.project(), erasure.volume())))
                .max(Comparator.comparingLong(ErasureView::id))
                // The name may have backups again, under its project's key.
                .filter(
                        erasure ->
                                backups.chains().stream()
                                        .noneMatch(
                                                chain ->
                                                        concerns(
                                                                        chain.project(),
                                                                        Optional.of(chain.volume()))
                                                                && chain.state()
                                                                        != ChainView.State.REMOVING
                                                                && !erasure.chains()
                                                                        .contains(chain.id())))
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.NO_SUCH_KEY,
                                                subject() + " has no key of its own")
                                        .withRemedy(
                                                "see 'mirach key ls'; backups under a project's key are shredded only with that project"));
    }

    /** Also tries the officer's login, since an order cannot be taken back. */
    private String plan(List<String> doomed) {
        doomed.forEach(key -> keys.holder(spec, key).absence(key));
        return "make "
                + content()
                + " unreadable for ever, locked ones too, by destroying "
                + (doomed.size() == 1 ? "key " + doomed.get(0) : doomed.size() + " keys");
    }

    @Override
    protected List<AdminCall> changes(AdminClient client) {
        return keysLeft(client).isEmpty() ? List.of() : requests();
    }

    @Override
    protected String check(AdminClient client) {
        BackupClient backups = new BackupClient(client);
        List<String> doomed = keysLeft(client);
        return doomed.isEmpty()
                ? "save the certificate of erasure " + finished(backups).id()
                : plan(doomed);
    }

    @Override
    protected void change(AdminClient client, PrintWriter out) {
        BackupClient backups = new BackupClient(client);
        List<String> doomed = keysLeft(client);
        if (doomed.isEmpty()) {
            ErasureView earlier = finished(backups);
            out.println(
                    content()
                            + " were shredded already, at the request of "
                            + Wording.moment(earlier.orderedAtMs()));
            files.save(earlier.id(), backups.certificate(earlier.id()), out);
            return;
        }
        String plan = plan(doomed);
        if (ofVolumes().isPresent()) {
            requireAccepted(client);
        }
        if (!yes) {
            confirm("This will " + plan + ".", name());
        }
        ErasureView erasure =
                ofVolumes()
                        .map(request -> new MasterKeyClient(client).shred(name(), request))
                        .orElseGet(() -> backups.orderErasure(order()));
        leaves(RESUME);
        ErasureCertificateView certificate;
        try {

            certificate = backups.certify(erasure.id(), destroy(erasure));
        } catch (MirachException failure) {
            throw KeyCommands.then(failure, RESUME);
        }
        out.println("shredded " + content());
        out.println(
                "destroy the keys' other copies too: those kept outside this site, and backups of the key service");
        files.save(erasure.id(), certificate, out);
    }

    private DestroyedKeysRequest destroy(ErasureView erasure) {
        Map<String, String> answers = new HashMap<>();
        for (String key : erasure.keys()) {
            answers.put(key, Printable.line(keys.holder(spec, key).destroy(key)));
        }
        return new DestroyedKeysRequest(answers);
    }
}
