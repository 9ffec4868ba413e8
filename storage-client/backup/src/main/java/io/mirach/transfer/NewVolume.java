package io.mirach.transfer;

import io.mirach.admin.AdminClient;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.DetachRequest;
import io.mirach.admin.VolumeSettings;
import io.mirach.admin.VolumeView;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeKey;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * A volume that is there only if all of it came to be. Until then it has a tag: by that it is known
 * as unfinished if this process dies, and as its own when it is removed. Confined to one thread.
 */
final class NewVolume {
    /** The tag of a volume that is being filled. */
    static final String TAG = VolumeLabels.UNFINISHED_IMPORT;

    private static final Duration CREATE_LIMIT = Duration.ofSeconds(60);
    private static final Duration KEEP_LIMIT = Duration.ofSeconds(30);
    private static final Duration DETACH_LIMIT = Duration.ofSeconds(3);
    private static final Duration LATE_ORDER_LIMIT = Duration.ofSeconds(2);

    private final AdminClient admin;
    private final Supervisor supervisor;
    private final String name;
    private final long sizeBytes;
    private final String project;
    private final String mark = UUID.randomUUID().toString();
    private boolean mayBeThere;
    private boolean answered;

    NewVolume(
            AdminClient admin, Supervisor supervisor, String name, long sizeBytes, String project) {
        this.admin = admin.forOneTask();
        this.supervisor = supervisor;
        this.name = name;
        this.sizeBytes = sizeBytes;
        this.project = project;
    }

    CreateVolumeRequest request(Optional<String> pool) {
        VolumeLabels labels = new VolumeLabels(project, Map.of(TAG, mark));
        return new CreateVolumeRequest(
                name, sizeBytes, 0, labels, Optional.empty(), pool, VolumeOptions.Change.NONE);
    }

    ChosenVolume create(Optional<String> pool) throws InterruptedException {
        CreateVolumeRequest request = request(pool);
        supervisor.leaves(
                "the unfinished volume " + name + " may still be there; remove it: " + removal());
        if (Thread.currentThread().isInterrupted()) {
            // An order would be sent before the interrupt ends it.
            supervisor.leaves("");
            throw new InterruptedException("interrupted");
        }
        mayBeThere = true;
        try {
            admin.createVolume(request);
            answered = true;
        } catch (MirachException e) {
            answered = e.code() != ErrorCode.UNKNOWN_OUTCOME;
            throw e;
        }
        VolumeView made =
                supervisor.watch(
                        () -> admin.volume(name),
                        v -> v.state() != Volume.State.CREATING,
                        v -> "waiting for the placement groups to know " + name,
                        CREATE_LIMIT);
        if (made.state() != Volume.State.AVAILABLE) {
            throw new MirachException(
                    ErrorCode.TIMEOUT,
                    "volume " + name + " was not ready in " + CREATE_LIMIT.toSeconds() + " s");
        }
        return new ChosenVolume(
                admin,
                new VolumeId(made.id()),
                name,
                List.of(),
                VolumeKey.of(made.options()).isPresent());
    }

    /** It is whole. */
    void keep() throws InterruptedException {
        VolumeSettings withoutTag =
                new VolumeSettings(
                        Optional.empty(),
                        Optional.of(
                                new VolumeLabels.Change(Optional.empty(), Map.of(), List.of(TAG))),
                        VolumeOptions.Change.NONE);
        supervisor.watch(
                () -> admin.changeVolume(name, withoutTag),
                v -> !v.labels().tags().containsKey(TAG),
                v -> "waiting for " + name + " to count as finished",
                KEEP_LIMIT);
        mayBeThere = false;
        supervisor.leaves("");
    }

    /** Also if the thread was interrupted: then it is again afterwards. */
    void removeUnlessKept() {
        if (!mayBeThere) {
            return;
        }
        mayBeThere = false;
        boolean interrupted = Thread.interrupted();
        try {
            if (remove()) {
                supervisor.tell("removed the unfinished volume " + name);
            }
            supervisor.leaves("");
        } catch (MirachException e) {
            complain(e.getMessage());
        } catch (InterruptedException e) {
            interrupted = true;
            complain("interrupted");
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Returns false if it never was there. */
    private boolean remove() throws InterruptedException {
        Optional<VolumeView> found =
                supervisor.watch(
                        this::look,
                        // An order without an answer may still be on its way.
                        v -> v.isPresent() || answered,
                        v -> "looking for the unfinished volume " + name,
                        LATE_ORDER_LIMIT);
        if (found.isEmpty() || !mark.equals(found.get().labels().tags().get(TAG))) {
            return false;
        }
        if (!detachedIn(DETACH_LIMIT)) {
            // By force what this process could not give back.
            admin.detach(name, new DetachRequest(true, Optional.empty()));
            detachedIn(DETACH_LIMIT);
        }
        // It may have the snapshot that an imported backup ends with.
        admin.deleteVolume(name, true);
        return true;
    }

    private Optional<VolumeView> look() {
        try {
            return Optional.of(admin.volume(name));
        } catch (MirachException e) {
            if (e.code() == ErrorCode.NO_SUCH_VOLUME) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private boolean detachedIn(Duration limit) throws InterruptedException {
        return supervisor
                .watch(
                        () -> admin.volume(name),
                        v -> v.attachments().isEmpty(),
                        v -> "removing the unfinished volume " + name,
                        limit)
                .attachments()
                .isEmpty();
    }

    private void complain(String why) {
        // Else whoever waits for it says so.
        if (!supervisor.ending()) {
            supervisor.tell(
                    "warning: the unfinished volume %s is still there (%s); remove it: %s"
                            .formatted(name, why, removal()));
        }
    }

    private String removal() {
        return "mirach detach %s --force; mirach volume rm %s --permanent --with-snapshots"
                .formatted(name, name);
    }
}
