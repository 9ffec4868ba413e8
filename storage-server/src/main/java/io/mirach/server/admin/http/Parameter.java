package io.mirach.server.admin.http;

import io.mirach.model.ClusterLevel;
import java.util.Locale;

/** What a query can have. Each {@link Route} names those that it takes. */
public enum Parameter {
    /** Only what the user, gateway or node of this name did. */
    ACTOR(Type.TEXT, 0),
    /** Begin behind this: a name, or the place that the header {@code Link} gave. */
    AFTER(Type.TEXT, ClusterLevel.MAP_IN_PARTS),
    /** Where to go on: the {@code next} of the page before. */
    BEFORE(Type.NUMBER, 0),
    /** The length of the page, from 1 to 1,000; else 50. */
    COUNT(Type.NUMBER, 0),
    /** Delete it although it has clones. Its blocks stay while they need them. */
    DEFERRED(Type.BOOLEAN, 1),
    /** Recover from no replica: the group begins without data. */
    EMPTY(Type.BOOLEAN, 0),
    /** Only other clusters' backups, as a failback takes them. */
    FAIL_BACK(Type.BOOLEAN, 0),
    /** Do it although what it removes is still in use, or others cannot be told. */
    FORCE(Type.BOOLEAN, 0),
    /** The node whose replica to recover from; else the one that is furthest. */
    FROM(Type.TEXT, 0),
    /** The gateway's name. */
    GATEWAY(Type.TEXT, 0),
    /** Only volumes of this health: OK, WARN or ERROR. */
    HEALTH(Type.TEXT, 0),
    /** Only the one with this id. */
    ID(Type.NUMBER, 0),
    /** Its snapshots outlive it, under their paths. Clones do not hinder it. */
    KEEP_SNAPSHOTS(Type.BOOLEAN, ClusterLevel.PLATFORMS),
    /** Only events of this kind: health, node, disk or repair. */
    KIND(Type.TEXT, 0),
    // An older node that passes a page on drops its link, and the list would seem to end there.
    /** The length of a page, from 1 to 10,000. Without it the whole list comes. */
    LIMIT(Type.NUMBER, ClusterLevel.MAP_IN_PARTS),
    /** Only those of this name. */
    NAME(Type.TEXT, 0),
    /** Form the cluster although other machines can reach it, and so have full access. */
    NO_AUTHENTICATION(Type.BOOLEAN, 0),
    /** Delete it for good, without the trash. */
    NOW(Type.BOOLEAN, 0),
    /** The backup with this number. */
    NUMBER(Type.NUMBER, 0),
    /** Where to go on, in bytes. */
    OFFSET(Type.NUMBER, 0),
    /** Only what belongs to this project. */
    PROJECT(Type.TEXT, 0),
    /** Words that must all occur, in any case. */
    Q(Type.TEXT, 0),
    /** Only if the ids of all Raft groups still have this fingerprint; else CONFLICT. */
    RAFT_GROUPS(Type.TEXT, ClusterLevel.GUARDED_DIGESTS),
    /** Only what was refused. */
    REFUSED(Type.BOOLEAN, 0),
    /** Reverse the order. */
    REVERSE(Type.BOOLEAN, 0),
    /** Only if the volume still has this revision; else STALE_REVISION. */
    REVISION(Type.TEXT, ClusterLevel.PLATFORMS),
    /** Only events of at least this severity: info, warn or error. */
    SEVERITY(Type.TEXT, 0),
    /** Only what is later than this, in milliseconds since 1970. */
    SINCE(Type.NUMBER, 0),
    /** How many matches come before the page. */
    SKIP(Type.NUMBER, 0),
    /** By name, which is the default; or the highest first by size, use, load (IOPS) or created. */
    SORT(Type.TEXT, 0),
    /** Only volumes with this tag: KEY or KEY=VALUE. It may be given several times. */
    TAG(Type.TEXTS, 0),
    /** A newer snapshot to compare with; else the volume as it is now. */
    TO(Type.TEXT, 0),
    /** Only what is not later than this, in milliseconds since 1970. */
    UNTIL(Type.NUMBER, 0),
    /**
     * Wait so long for the gateway, such as {@code 30s}, at most 60s. After 504 the order stands.
     */
    WAIT(Type.TIME, 1),
    /** Delete its snapshots with it. */
    WITH_SNAPSHOTS(Type.BOOLEAN, 0);

    /** What a value looks like. */
    public enum Type {
        TEXT,
        /** A text that may come several times. */
        TEXTS,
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
