package io.mirach.server.admin.http;

import io.mirach.model.ClusterLevel;
import java.util.Locale;

/** What a query can have. Each {@link Route} names those that it takes. */
public enum Parameter {
    AFTER(Type.TEXT, ClusterLevel.MAP_IN_PARTS),
    DEFERRED(Type.BOOLEAN, 1),
    EMPTY(Type.BOOLEAN, 0),
    FORCE(Type.BOOLEAN, 0),
    FROM(Type.TEXT, 0),
    GATEWAY(Type.TEXT, 0),
    ID(Type.NUMBER, 0),
    // An older node that passes a page on drops its link, and the list would seem to end there.
    LIMIT(Type.NUMBER, ClusterLevel.MAP_IN_PARTS),
    NOW(Type.BOOLEAN, 0),
    OFFSET(Type.NUMBER, 0),
    TO(Type.TEXT, 0),
    WAIT(Type.TIME, 1),
    WITH_SNAPSHOTS(Type.BOOLEAN, 0);

    /** What a value looks like. */
    public enum Type {
        TEXT,
        BOOLEAN,
        /** From 0 on. */
        NUMBER,
        /** Such as {@code 30s}; or a boolean, for the longest time or none. */
        TIME
    }

    private final Type type;
    private final int level;

    Parameter(Type type, int level) {
        this.type = type;
        this.level = level;
    }

    /** As it stands in a query, such as {@code with-snapshots}. */
    public String word() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    public Type type() {
        return type;
    }

    /** The lowest level at which every node heeds it. */
    public int level() {
        return level;
    }
}
