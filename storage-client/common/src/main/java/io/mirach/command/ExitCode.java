package io.mirach.command;

import io.mirach.protocol.ErrorCode;

/** What {@code mirach} exits with. The numbers never change. */
public enum ExitCode {
    OK(0, "success"),
    FAILED(1, "failure"),
    USAGE(2, "invalid usage, argument or configuration"),
    UNREACHABLE(3, "no node could be reached, or none answered in time"),
    REFUSED(4, "refused in the current state, e.g. VOLUME_IN_USE, VOLUME_EXISTS"),
    NOT_FOUND(5, "the volume, snapshot, project, node or gateway does not exist"),
    UNHEALTHY(
            6,
            "status: health is ERROR; doctor: a check failed; pg verify, audit verify, verify-install: verification failed or is incomplete"),
    UNKNOWN(7, "the outcome is unknown: check the state before you retry"),
    NODE_FAILED(8, "node start only: the node exited because its last disk failed"),
    INTERRUPTED(130, "interrupted by Ctrl-C"),
    READER_GONE(141, "broken pipe: the reader of the output, such as 'head', has exited"),
    TERMINATED(143, "terminated by SIGTERM");

    private final int number;
    private final String meaning;

    ExitCode(int number, String meaning) {
        this.number = number;
        this.meaning = meaning;
    }

    public int number() {
        return number;
    }

    public String meaning() {
        return meaning;
    }

    /** The exit code for a failure. */
    public static ExitCode of(ErrorCode code) {
        return switch (code) {
            case OK -> OK;
            case INVALID_ARGUMENT, INVALID_CONFIG, OUT_OF_RANGE -> USAGE;
            case UNREACHABLE, TIMEOUT, SHUTTING_DOWN -> UNREACHABLE;
            case UNKNOWN_OUTCOME -> UNKNOWN;
            case NO_SUCH_VOLUME,
                    NO_SUCH_SNAPSHOT,
                    NO_SUCH_PROJECT,
                    NO_SUCH_NODE,
                    NO_SUCH_GATEWAY,
                    NO_SUCH_ACCESS,
                    NO_SUCH_DISK,
                    NO_SUCH_POOL,
                    NO_SUCH_ALERT_TARGET,
                    NO_SUCH_BACKUP,
                    NO_SUCH_KEY,
                    NO_SUCH_PLACEMENT_GROUP ->
                    NOT_FOUND;
            case VOLUME_EXISTS,
                    NO_BACKUP_WORKER,
                    VOLUME_IN_USE,
                    VOLUME_NOT_READY,
                    SNAPSHOT_EXISTS,
                    SNAPSHOT_NOT_READY,
                    SNAPSHOT_ABORTED,
                    TOO_MANY_SNAPSHOTS,
                    HAS_SNAPSHOTS,
                    WOULD_SHRINK,
                    OVER_QUOTA,
                    HAS_CLONES,
                    SNAPSHOT_PROTECTED,
                    NOT_ATTACHED,
                    NOT_INITIALISED,
                    ALREADY_INITIALISED,
                    NOT_ENOUGH_NODES,
                    NOT_LEADER,
                    NOT_READY,
                    BACK_PRESSURED,
                    FENCED,
                    READ_ONLY,
                    NO_SPACE,
                    CONFLICT,
                    PRECONDITION_FAILED,
                    STALE_REVISION,
                    RESERVATION_CONFLICT,
                    FORBIDDEN,
                    UNAUTHENTICATED,
                    WRONG_CLUSTER ->
                    REFUSED;
            case WRONG_PG,
                    STALE_MAP,
                    STALE_LAYER,
                    UNKNOWN_LAYER,
                    STALE_SEQUENCE,
                    CHECKSUM_MISMATCH,
                    DAMAGED_BLOCK,
                    BLOCK_LOST,
                    SSO_FAILED,
                    STORE_FAILED,
                    ALERT_FAILED,
                    KEY_UNAVAILABLE,
                    BACKUP_DAMAGED,
                    UNSUPPORTED_VERSION,
                    MALFORMED,
                    FRAME_TOO_LARGE,
                    INTERNAL ->
                    FAILED;
        };
    }
}
