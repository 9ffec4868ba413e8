package io.mirach.server.admin.http;

import java.util.Locale;

/** What a query can have. Each {@link Route} names those that it takes. */
public enum Parameter {
    /** Only what the user, gateway or node of this name did. */
    ACTOR(Type.TEXT),
    /** Begin behind this: a name, or the place that the header {@code Link} gave. */
    AFTER(Type.TEXT),
    /** Where to go on: the {@code next} of the page before. */
    BEFORE(Type.NUMBER),
    /** The length of the page, from 1 to 1,000; else 50. */
    COUNT(Type.NUMBER),
    /** Delete it although it has clones. Its blocks stay while they need them. */
    DEFERRED(Type.BOOLEAN),
    /** Recover from no replica: the group begins without data. */
    EMPTY(Type.BOOLEAN),
    /** Only other clusters' backups, as a failback takes them. */
    FAIL_BACK(Type.BOOLEAN),
    /** Do it although what it removes is still in use, or others cannot be told. */
    FORCE(Type.BOOLEAN),
    /** The node whose replica to recover from; else the one that is furthest. */
    FROM(Type.TEXT),
    /** The gateway's name. */
    GATEWAY(Type.TEXT),
    /** Only volumes of this health: OK, WARN or ERROR. */
    HEALTH(Type.TEXT),
    /** Only the one with this id. */
    ID(Type.NUMBER),
    /** Its snapshots outlive it, under their paths. Clones do not hinder it. */
    KEEP_SNAPSHOTS(Type.BOOLEAN),
    /** Only events of this kind: health, node, disk or repair. */
    KIND(Type.TEXT),
    /** The length of a page, from 1 to 10,000. Without it the whole list comes. */
    LIMIT(Type.NUMBER),
    /** Only those of this name. */
    NAME(Type.TEXT),
    /** Form the cluster although other machines can reach it, and so have full access. */
    NO_AUTHENTICATION(Type.BOOLEAN),
    /** Delete it for good, without the trash. */
    NOW(Type.BOOLEAN),
    /** The backup with this number. */
    NUMBER(Type.NUMBER),
    /** Where to go on, in bytes. */
    OFFSET(Type.NUMBER),
    /** Only what belongs to this project. */
    PROJECT(Type.TEXT),
    /** Words that must all occur, in any case. */
    Q(Type.TEXT),
    /** Only if the ids of all Raft groups still have this fingerprint; else CONFLICT. */
    RAFT_GROUPS(Type.TEXT),
    /** Only what was refused. */
    REFUSED(Type.BOOLEAN),
    /** Reverse the order. */
    REVERSE(Type.BOOLEAN),
    /** Only if the volume still has this revision; else STALE_REVISION. */
    REVISION(Type.TEXT),
    /** Only events of at least this severity: info, warn or error. */
    SEVERITY(Type.TEXT),
    /** Only what is later than this, in milliseconds since 1970. */
    SINCE(Type.NUMBER),
    /** How many matches come before the page. */
    SKIP(Type.NUMBER),
    /** By name, which is the default; or the highest first by size, use, load (IOPS) or created. */
    SORT(Type.TEXT),
    /** Only volumes with this tag: KEY or KEY=VALUE. It may be given several times. */
    TAG(Type.TEXTS),
    /** A newer snapshot to compare with; else the volume as it is now. */
    TO(Type.TEXT),
    /** Only what is not later than this, in milliseconds since 1970. */
    UNTIL(Type.NUMBER),
    /**
     * Wait so long for the gateway, such as {@code 30s}, at most 60s. After 504 the order stands.
     */
    WAIT(Type.TIME),
    /** Nodes that are powered off, by commas. A migration ends without them. */
    WITHOUT(Type.TEXT),
    /** Delete its snapshots with it. */
    WITH_SNAPSHOTS(Type.BOOLEAN);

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

    Parameter(Type type) {
        this.type = type;
    }

    /** As it stands in a query, such as {@code with-snapshots}. */
    public String word() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    public Type type() {
        return type;
    }
}
