package io.mirach.ops.csi.node;

import io.grpc.Status;
import io.mirach.ops.csi.rpc.Access;
import io.mirach.ops.csi.rpc.Rpc;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Binds a staged volume to the paths of pods, and undoes that. */
record Publishing(Staging staging) {
    void publish(Staged staged, Path target, Access access, boolean readOnly)
            throws IOException, InterruptedException {
        Mount source = staged.mount().orElseThrow();
        Disk disk = staging.disk(staged).orElseThrow(() -> Staging.gone(staged.volume()));
        if (Mount.at(target).filter(Mount::isDead).isPresent()) {
            Mount.detach(target);
        }
        List<Mount> published = staging.publications(staged);
        Optional<Mount> there = Mount.at(target);
        if (there.isPresent()) {
            boolean isReadOnly =
                    source.isDevice() ? !there.get().hasSourceOf(source) : there.get().isReadOnly();
            if (!published.contains(there.get())
                    || !Staging.fits(source, access)
                    || isReadOnly != readOnly) {
                throw Rpc.failure(
                        Status.ALREADY_EXISTS,
                        target + " has another volume, or this one in another way");
            }
            return;
        }
        if (!Staging.fits(source, access)) {
            throw Rpc.failure(
                    Status.FAILED_PRECONDITION,
                    "volume " + staged.volume() + " is staged with another capability");
        }
        if (!access.hasManyUsers() && !published.isEmpty()) {
            throw Rpc.failure(
                    Status.FAILED_PRECONDITION,
                    "volume "
                            + staged.volume()
                            + " is for one user, and is published at "
                            + published.get(0).point());
        }
        Mount.makePoint(target, access.block());
        if (!readOnly) {
            Mount.bind(staged.point(), target);
        } else if (access.block()) {
            Mount.bind(disk.makeReadOnlyLoop().file(), target);
        } else {
            bindReadOnly(staged, source, target);
        }
    }

    /**
     * mount(8) binds first and forbids writing then, and only the first step reaches the host from
     * a container. A bind of a mount that is read-only already is so everywhere, and at once.
     */
    private static void bindReadOnly(Staged staged, Mount source, Path target)
            throws IOException, InterruptedException {
        Path step = staged.readOnlyPoint();
        Mount.unmount(step);
        Mount.makePoint(step, false);
        String options =
                source.options().stream()
                        .map(option -> option.equals("rw") ? "ro" : option)
                        .collect(Collectors.joining(","));
        Program.run("mount", "--bind", "-o", options, staged.point().toString(), step.toString());
        Mount.bind(step, target);
        Mount.remove(step);
    }

    void unpublish(Path target) throws IOException, InterruptedException {
        Optional<Disk> loop =
                Mount.at(target)
                        .filter(Mount::isDevice)
                        .map(mount -> new Disk(mount.deviceName()))
                        .filter(Disk::isLoop);
        Mount.remove(target);
        if (loop.isPresent()) {
            loop.get().detachLoop();
        }
    }
}
