package io.mirach.model;

import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** Who uses the volumes of a cluster map. Volumes that nobody uses are left out. */
public final class AccessTable extends IdTable<VolumeId, VolumeAccess> {
    public static final AccessTable EMPTY = new AccessTable(new IdTrie<>(), VolumeIndex.empty());

    private final VolumeIndex<String> byGateway;

    private AccessTable(IdTrie<VolumeAccess> rows, VolumeIndex<String> byGateway) {
        super(rows);
        this.byGateway = byGateway;
    }

    public static AccessTable of(Map<VolumeId, VolumeAccess> all) {
        if (all instanceof AccessTable table) {
            return table;
        }
        AccessTable table = EMPTY;
        for (VolumeAccess access : all.values()) {
            table = table.with(access);
        }
        return table;
    }

    @Override
    VolumeId key(long number) {
        return new VolumeId(number);
    }

    @Override
    public VolumeAccess get(Object key) {
        return Objects.requireNonNull(key) instanceof VolumeId id ? rows.get(id.value()) : null;
    }

    /** The volumes whose {@link VolumeAccess#gateways} have this one. */
    public Set<VolumeId> volumesOf(String gateway) {
        return byGateway.at(gateway);
    }

    /** See {@link VolumeAccess#gateways}. */
    public Set<String> gatewaysOf(VolumeId id) {
        return containsKey(id) ? get(id).gateways() : Set.of();
    }

    public AccessTable with(VolumeAccess access) {
        VolumeId id = access.volume();
        return new AccessTable(
                rows.with(id.value(), access),
                byGateway.moved(id, gatewaysOf(id), access.gateways()));
    }

    public AccessTable without(VolumeId id) {
        return new AccessTable(
                rows.without(id.value()), byGateway.moved(id, gatewaysOf(id), Set.of()));
    }
}
