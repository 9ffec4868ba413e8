package io.mirach.model.trust;

import static io.mirach.model.trust.Role.ADMIN;
import static io.mirach.model.trust.Role.ANYONE;
import static io.mirach.model.trust.Role.AUDITOR;
import static io.mirach.model.trust.Role.GATEWAY;
import static io.mirach.model.trust.Role.LOCAL;
import static io.mirach.model.trust.Role.NODE;
import static io.mirach.model.trust.Role.OPERATOR;
import static io.mirach.model.trust.Role.PLATFORM;
import static io.mirach.model.trust.Role.PROJECT_ADMIN;
import static io.mirach.model.trust.Role.PROJECT_USER;
import static io.mirach.model.trust.Role.VIEWER;

import java.util.Arrays;

/**
 * What a route or an opcode asks of its caller. {@link Role#ANYONE} has all that the first release
 * offered, and nothing that would outlast the closing of the cluster.
 */
public enum Permission {
    PUBLIC("call this", Role.values()),
    LOCATE(
            "find the nodes",
            VIEWER,
            OPERATOR,
            ADMIN,
            PROJECT_USER,
            PROJECT_ADMIN,
            PLATFORM,
            AUDITOR,
            NODE,
            GATEWAY,
            LOCAL,
            ANYONE),
    OBSERVE("look at the whole cluster", VIEWER, OPERATOR, ADMIN, NODE, LOCAL, ANYONE),
    SEE_VOLUMES(
            "look at volumes",
            VIEWER,
            OPERATOR,
            ADMIN,
            PROJECT_USER,
            PROJECT_ADMIN,
            PLATFORM,
            LOCAL,
            ANYONE),
    CHANGE_VOLUMES(
            "change volumes",
            OPERATOR,
            ADMIN,
            PROJECT_USER,
            PROJECT_ADMIN,
            PLATFORM,
            LOCAL,
            ANYONE),
    PURGE("delete volumes past the trash", ADMIN, PROJECT_ADMIN, PLATFORM, LOCAL, ANYONE),
    USE_BLOCKS(
            "read or write volumes",
            OPERATOR,
            ADMIN,
            PROJECT_USER,
            PROJECT_ADMIN,
            PLATFORM,
            NODE,
            GATEWAY,
            ANYONE),
    LIMIT("set I/O limits", OPERATOR, ADMIN, PLATFORM, LOCAL, ANYONE),
    SEE_CAPACITY("look at the free space", VIEWER, OPERATOR, ADMIN, PLATFORM, LOCAL, ANYONE),
    ENROL("enrol or remove gateways", ADMIN, PLATFORM, LOCAL, ANYONE),
    RENEW_TOKEN("renew a token", PLATFORM),
    MAINTAIN("maintain the cluster", OPERATOR, ADMIN, LOCAL, ANYONE),
    ADMINISTER("administer the cluster", ADMIN, LOCAL, ANYONE),
    SEE_ACCESS("see who has access", ADMIN, AUDITOR, LOCAL),
    GRANT("give or take access", ADMIN, LOCAL),
    LOG_OUT("log out", VIEWER, OPERATOR, ADMIN, PROJECT_USER, PROJECT_ADMIN, PLATFORM, AUDITOR),
    CLOSE("close the cluster: that takes an administrator's login, to show that it works", ADMIN),
    SEE_AUDIT("read the audit log", AUDITOR, PROJECT_ADMIN, PLATFORM, LOCAL),
    VERIFY_AUDIT("verify the audit log", AUDITOR, LOCAL),
    AT_THE_NODE("do this: it takes root on a node, through the admin socket", LOCAL),
    OFFER("announce a gateway", GATEWAY, ANYONE),
    FOLLOW_TRUST("learn whose keys are trusted", NODE, GATEWAY, ANYONE),
    RENEW("get a certificate", NODE, GATEWAY),
    REPLICATE("send requests between nodes", NODE, ANYONE),
    ENTER("enter the cluster as a node", NODE),
    OPEN_CONSOLE(
            "get a link that logs a browser in",
            VIEWER,
            OPERATOR,
            ADMIN,
            PROJECT_USER,
            PROJECT_ADMIN,
            PLATFORM,
            AUDITOR),
    SEE_ERASURES(
            "look at certificates of erasure", VIEWER, OPERATOR, ADMIN, AUDITOR, LOCAL, ANYONE),
    RUN_BACKUPS("work on backups", GATEWAY, ANYONE);

    private final String deed;
    // A bit for each role, by its ordinal: looked up once per request.
    private final int roles;

    @SuppressWarnings("EnumOrdinal") // Never stored or sent.
    Permission(String deed, Role... roles) {
        this.deed = deed;
        this.roles = Arrays.stream(roles).mapToInt(role -> 1 << role.ordinal()).sum();
    }

    @SuppressWarnings("EnumOrdinal")
    public boolean isGivenTo(Role role) {
        return (roles & (1 << role.ordinal())) != 0;
    }

    /** Completes the sentence "They may not ...". */
    public String deed() {
        return deed;
    }
}
