package io.mirach.model.trust;

import com.fasterxml.jackson.annotation.JsonValue;
import java.util.Locale;

/** What a caller is. The {@link Permission}s list the roles that have them. */
public enum Role {
    VIEWER,
    OPERATOR,
    ADMIN,
    PROJECT_USER,
    PROJECT_ADMIN,
    /** The driver of a cloud or cluster manager, in one project. */
    PLATFORM,
    AUDITOR,
    NODE,
    GATEWAY,
    /** An NBD client of gateways. Nodes give it nothing. */
    CLIENT,
    /** Whoever can open a node's admin socket. */
    LOCAL,
    /** A caller without a credential, while the cluster is open. */
    ANYONE,
    /** A caller without a valid credential, otherwise. */
    STRANGER;

    /** Whether it is proven by a token. */
    public boolean isUser() {
        return switch (this) {
            case VIEWER, OPERATOR, ADMIN, PROJECT_USER, PROJECT_ADMIN, PLATFORM, AUDITOR -> true;
            case NODE, GATEWAY, CLIENT, LOCAL, ANYONE, STRANGER -> false;
        };
    }

    /** Whether it is proven by a key. */
    public boolean isMachine() {
        return this == NODE || this == GATEWAY || this == CLIENT;
    }

    /** Whether it is confined to one project. */
    public boolean isTenant() {
        return this == PROJECT_USER || this == PROJECT_ADMIN || this == PLATFORM;
    }

    /** As people write it, such as {@code project-admin}. */
    @JsonValue
    public String word() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /**
     * The kind of name that it has: node, gateway, client or user. Names are unique within a kind.
     */
    public String kind() {
        return isUser() ? "user" : word();
    }
}
