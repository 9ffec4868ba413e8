package io.mirach.protocol.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.AccessTable;
import io.mirach.model.Attachment;
import io.mirach.model.Audience;
import io.mirach.model.ClusterImage;
import io.mirach.model.Export;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.Caller;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MapPartTest {
    private static final ClusterImage IMAGE = ClusterMessagesTest.image(250);

    private static ClusterImage assigned(long order, Optional<Audience> audience) {
        AccessTable table = AccessTable.EMPTY;
        for (VolumeId id : IMAGE.volumes().keySet()) {
            table =
                    table.with(
                            VolumeAccess.none(id)
                                    .withExport(
                                            new Export(
                                                    id,
                                                    "gw",
                                                    Attachment.Mode.READ_WRITE,
                                                    order,
                                                    audience,
                                                    Optional.empty())));
        }
        return IMAGE.with(table).at(order);
    }

    private static MapPart afterAllHaveChanged(Optional<Audience> audience) {
        GetMap request =
                new GetMap(
                        1,
                        0,
                        false,
                        MapScope.ofGateway("gw", Set.of()),
                        Optional.empty(),
                        Optional.empty());
        return MapPart.answering(
                Caller.anyone(""),
                request,
                Optional.of(assigned(1, audience)),
                assigned(2, audience));
    }

    @Test
    void plainChangesOfManyVolumesFitOnePart() {
        assertThat(afterAllHaveChanged(Optional.empty()).next()).isEmpty();
    }

    @Test
    void thoseWithListsOfClientsDoNot() {
        assertThat(
                        afterAllHaveChanged(
                                        Optional.of(new Audience(Optional.empty(), List.of("hv1"))))
                                .next())
                .contains(new VolumeId(65));
    }
}
