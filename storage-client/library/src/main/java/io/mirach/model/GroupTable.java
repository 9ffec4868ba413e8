package io.mirach.model;

import java.util.Map;
import java.util.Objects;

/** The placement groups of a cluster map. */
public final class GroupTable extends IdTable<PlacementGroupId, PlacementGroup> {
    private static final GroupTable EMPTY = new GroupTable(new IdTrie<>());

    private GroupTable(IdTrie<PlacementGroup> rows) {
        super(rows);
    }

    public static GroupTable of(Map<PlacementGroupId, PlacementGroup> all) {
        if (all instanceof GroupTable table) {
            return table;
        }
        GroupTable table = EMPTY;
        for (PlacementGroup group : all.values()) {
            table = table.with(group);
        }
        return table;
    }

    @Override
    PlacementGroupId key(long number) {
        return new PlacementGroupId((int) number);
    }

    @Override
    public PlacementGroup get(Object key) {
        return Objects.requireNonNull(key) instanceof PlacementGroupId id
                ? rows.get(id.value())
                : null;
    }

    public GroupTable with(PlacementGroup group) {
        return new GroupTable(rows.with(group.id().value(), group));
    }

    public GroupTable without(PlacementGroupId id) {
        return new GroupTable(rows.without(id.value()));
    }
}
