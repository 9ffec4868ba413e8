package io.mirach.server.admin.access;

import io.mirach.admin.access.AuditHeadsView;
import io.mirach.model.ClusterImage;
import io.mirach.model.StorageNode;
import io.mirach.model.trust.AuditHead;
import io.mirach.model.trust.AuditRecord;
import io.mirach.server.admin.http.Paging;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.metadata.audit.AuditLog;
import io.mirach.server.security.TrustService;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The admin API's part about the audit log, on the meta leader. Blocks. */
public final class AuditAdmin {
    private final MetaLeader leader;

    public AuditAdmin(MetaLeader leader) {
        this.leader = leader;
    }

    /** The oldest first. A tenant gets those of its project. */
    public Stream<AuditRecord> records() {
        leader.security();
        AuditLog log = leader.state().audit();
        return leader.caller().tenant().map(log::ofProject).orElseGet(() -> log.after(0));
    }

    public Stream<AuditRecord> records(Paging paging) {
        return paging.of(records(), record -> new Paging.Cursor("record", record.number()));
    }

    public AuditHeadsView heads() {
        leader.security();

        ClusterImage image = leader.image();
        List<StorageNode> members =
                image.metaReplicas().replicas().stream()
                        .flatMap(replica -> Stream.ofNullable(image.nodes().get(replica.node())))
                        .toList();
        Map<String, Optional<AuditHead>> heads = new HashMap<>();
        leader.inspect(members, new TrustService.Query(0))
                .forEach(
                        (node, answer) ->
                                heads.put(node, answer.map(TrustService.Inspection::audit)));
        return new AuditHeadsView(heads);
    }
}
