package io.mirach.admin;

import io.mirach.model.DataDir;
import java.util.List;
import java.util.UUID;

/** Speaks the API's part about disks. It blocks and fails as its {@link AdminClient} does. */
public final class DiskClient {
    private final AdminCalls calls;

    public DiskClient(AdminClient client) {
        this.calls = client.calls();
    }

    public List<DiskView> all() {
        return calls.all(Routes.DISKS, DiskView.class);
    }

    public List<DiskView> of(String node) {
        return calls.list(AdminCall.get(Routes.ofNode(Routes.NODE_DISKS, node)), DiskView.class);
    }

    /** Returns once the node has opened it, or after a while. It may be repeated. */
    public DiskView add(String node, AddDiskRequest request) {
        return calls.one(ClusterCalls.addDisk(node, request), DiskView.class);
    }

    public DiskView setDuty(String node, UUID disk, DiskDutyRequest request) {
        return calls.one(ClusterCalls.setDiskDuty(node, disk, request), DiskView.class);
    }

    public void remove(String node, UUID disk) {
        calls.call(ClusterCalls.removeDisk(node, disk));
    }

    /** From node to node: gives a folder of the node that is asked an id and a port. */
    public DataDir prepare(AddDiskRequest request) {
        return calls.one(ClusterCalls.prepareDisk(request), DataDir.class);
    }
}
