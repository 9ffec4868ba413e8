package io.mirach.server.admin.key;

import io.mirach.admin.backup.ErasureView;
import io.mirach.admin.backup.KeyCheckRequest;
import io.mirach.admin.key.AddMasterKeyRequest;
import io.mirach.admin.key.MasterKeyView;
import io.mirach.admin.key.ShredProjectRequest;
import io.mirach.key.KeyVersion;
import io.mirach.key.TransitKeys;
import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.VolumeKey;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.admin.backup.BackupReports;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.cluster.observation.KeyTroubles;
import io.mirach.server.keys.KeyService;
import io.mirach.server.keys.VolumeKeys;
import io.mirach.server.metadata.KeyCommand;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.key.MasterKey;
import io.mirach.server.time.ClusterClock;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Changes master keys, and draws the data keys of new volumes; on the meta leader. Blocks.
 * Thread-safe.
 */
public record MasterKeyAdmin(
        MetaLeader leader, KeyService service, KeyTroubles troubles, ClusterClock clock) {
    public List<MasterKeyView> all() {
        leader.awaitReady();
        return new MasterKeyReports(leader.state(), troubles).all();
    }

    public MasterKeyView add(AddMasterKeyRequest request) {
        leader.awaitReady();
        boolean toBeCreated =
                leader.isDryRun()
                        && request.name().equals(WrappedKey.placeholder(WrappedKey.MASTER));
        WrappedKey sample =
                toBeCreated
                        ? new WrappedKey(request.name(), "vault:v1:", "")
                        : join(service.newSample(request.name()));
        return change(request.name(), new KeyCommand.AddMasterKey(request.project(), sample));
    }

    public MasterKeyView check(String name, KeyCheckRequest request) {
        return change(
                name, new KeyCommand.CheckMasterKey(name, WrappedKey.checkOf(request.plain())));
    }

    public MasterKeyView rotate(String name) {
        MasterKey key = key(name);
        WrappedKey sample = join(service.newSample(key.name()));
        key.checked().ifPresent(checked -> requireNewer(sample, checked));
        // A service that was restored from its backup gives other keys the numbers that it has
        // lost.
        join(VolumeKeys.of(leader.wholeImage(), key).unwrapVersions(service));
        return change(name, new KeyCommand.AddMasterKeyVersion(sample));
    }

    private static void requireNewer(WrappedKey sample, WrappedKey checked) {
        KeyVersion offered = TransitKeys.versionIn(sample);
        KeyVersion present = TransitKeys.versionIn(checked);
        if (offered.rank() <= present.rank()) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "the nodes' key service offers version %s of %s, and the cluster has %s already"
                                    .formatted(offered.id(), sample.key(), present.id()))
                    .withRemedy(
                            "if the service was restored from a backup, bring back its newest copy; if it lags, repeat this with --existing");
        }
    }

    /** Returns once no placement group admits a user of its volumes. */
    public MasterKeyView disable(String name) {
        MasterKey key = key(name);
        MasterKeyView view =
                change(name, new KeyCommand.DisableMasterKey(name, clock.time().nowMs()));
        Predicate<ClusterImage> fenced =
                image ->
                        image.access().values().stream()
                                .filter(
                                        access ->
                                                image.volumes()
                                                        .find(access.volume())
                                                        .filter(key::wraps)
                                                        .isPresent())
                                .flatMap(access -> access.attachments().stream())
                                .allMatch(Attachment::held);
        if (!fenced.test(leader.settled(fenced))) {
            throw new MirachException(
                            ErrorCode.TIMEOUT,
                            "the key is disabled, but not all placement groups have fenced its volumes yet")
                    .withRemedy("see 'mirach status', and repeat the command to wait longer");
        }
        return view;
    }

    public MasterKeyView enable(String name) {
        return change(name, new KeyCommand.EnableMasterKey(name));
    }

    public MasterKeyView encrypt(String project) {
        leader.awaitReady();
        leader.change(new KeyCommand.EncryptProject(project));
        return all().stream()
                .filter(key -> key.encrypts() && key.project().equals(project))
                .findFirst()
                .orElseThrow();
    }

    public ErasureView shred(String project, ShredProjectRequest request) {
        leader.awaitReady();
        long id =
                leader.change(
                                new KeyCommand.ShredProject(
                                        project,
                                        request.now(),
                                        leader.caller().described(),
                                        clock.time().nowMs()))
                        .id();
        return BackupReports.view(leader.state().backups().erasure(id));
    }

    /** What the key service says of a master key that was destroyed. Fails if it is still there. */
    public String absence(String name) {
        return join(service.absence(name))
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.CONFLICT,
                                                "the nodes' key service still has master key "
                                                        + name)
                                        .withRemedy(
                                                "repeat the command with VAULT_ADDR naming that service"));
    }

    /** For a new volume; empty unless its project is encrypted. */
    public Optional<VolumeKey> newKey(String project) {
        leader.awaitReady();
        MetaState state = leader.state();
        if (service.isConfigured()
                && state.recovery().filter(recovery -> !recovery.stockTaken()).isPresent()) {
            throw new MirachException(
                            ErrorCode.VOLUME_NOT_READY,
                            "the recovery has yet to find out which projects are encrypted")
                    .withRemedy("mirach status");
        }
        ClusterImage image = state.image().orElseThrow();
        return Optional.of(project)
                .filter(image::hasProject)
                .map(image::project)
                .flatMap(state.masterKeys()::encrypting)
                .map(MasterKey::requireEnabled)
                .map(
                        key ->
                                new VolumeKey(
                                        join(service.newKeyLike(key.checked().orElseThrow())),
                                        key.project(),
                                        key.projectId()));
    }

    private MasterKey key(String name) {
        leader.awaitReady();
        return leader.state().masterKeys().named(name);
    }

    private MasterKeyView change(String name, KeyCommand command) {
        leader.awaitReady();
        leader.change(command);
        return all().stream().filter(view -> view.name().equals(name)).findFirst().orElseThrow();
    }

    private static <T> T join(CompletableFuture<T> call) {
        return MetaLeader.join(call, MetaLeader.CHANGE_TIMEOUT_MS);
    }
}
