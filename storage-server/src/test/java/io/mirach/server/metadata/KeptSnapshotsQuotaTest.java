package io.mirach.server.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Project;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class KeptSnapshotsQuotaTest {
    private final Tenancy cluster = new Tenancy();

    @Test
    void snapshotsThatOutliveTheirVolumeStillCount() {
        cluster.log(
                        new ReplayOnly.SetProject(
                                "red",
                                new Project.QuotaChange(
                                        Optional.empty(), Optional.of(1L), Optional.of(1L))))
                .orThrow();
        var grant = Tenancy.grant(Role.PROJECT_ADMIN, "rita", "red");
        Caller rita = Caller.of(Sha256.ofText("token"), grant, "");
        cluster.log(Tenancy.invite("code", grant)).orThrow();
        cluster.log(Tenancy.redeem("code", rita)).orThrow();
        for (int i = 0; i < 5; i++) {
            VolumeId id =
                    new VolumeId(
                            cluster.order(rita, Tenancy.create("db" + i, "red")).orThrow().id());
            cluster.settle();
            MetaReply taken =
                    cluster.order(rita, new SnapshotCommand.CreateSnapshot(id, "s", 1, false));
            if (taken.code() != ErrorCode.OK) {
                break;
            }
            cluster.log(new SnapshotCommand.LayerSealed(id, taken.id())).orThrow();
            cluster.order(rita, new VolumeCommand.TrashVolumeKeepingSnapshots(id, 2, 0)).orThrow();
        }
        assertThat(
                        cluster.image().volumes().values().stream()
                                .filter(Volume::keepsSnapshots)
                                .flatMap(volume -> volume.snapshots().stream())
                                .filter(Snapshot::visible)
                                .count())
                .as("snapshots in use; %s", cluster.image().volumes().useOf("red"))
                .isEqualTo(1);
    }
}
