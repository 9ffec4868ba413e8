package io.mirach.model.trust;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.VolumeName;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What the holder of one key or token is.
 *
 * @param name of the user, node or gateway; in an invitation, empty lets a node bring its own
 * @param projects a tenant's one project, or those whose volumes a gateway may attach unordered
 * @param hosts the names and addresses that a gateway's certificate has
 * @param expiresAtMs of a token, since 1970; 0 for a key, which does not expire
 * @param ordersOf the one project whose volumes may be ordered at a gateway, which gets no others
 * @param lifeMs of a token that its holder may renew
 * @param backups true for a gateway that is a backup worker; else empty
 */
public record Grant(
        Role role,
        String name,
        List<String> projects,
        List<String> hosts,
        long expiresAtMs,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> ordersOf,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Long> lifeMs,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Boolean> backups) {
    /** Among a gateway's projects. */
    public static final String ALL_PROJECTS = "*";

    /** Begins the names of users from single sign-on. No administrator can give such a name. */
    public static final String SSO_PREFIX = "sso:";

    private static final int MAX_LIST = 64;
    private static final Pattern MACHINE = Pattern.compile("([A-Za-z0-9][A-Za-z0-9._-]{0,254})?");
    private static final Pattern USER =
            Pattern.compile("(" + SSO_PREFIX + ")?[\\p{L}\\p{N}][\\p{L}\\p{M}\\p{N}._@+-]{0,127}");
    private static final Pattern HOST = Pattern.compile("[A-Za-z0-9:][A-Za-z0-9._:-]{0,252}");

    public Grant {
        projects = List.copyOf(projects);
        hosts = List.copyOf(hosts);
        require(role.isUser() || role.isMachine(), "the role " + role.word() + " cannot be given");
        require(
                (role.isUser() ? USER : MACHINE).matcher(name).matches(),
                "not a name of a " + role.kind() + ": '" + name + "'");
        require(
                projects.size() <= MAX_LIST && hosts.size() <= MAX_LIST,
                "at most " + MAX_LIST + " projects and hosts");
        if (role.isTenant()) {
            require(projects.size() == 1, "the role " + role.word() + " needs one project");
        } else {
            require(
                    role == Role.GATEWAY || projects.isEmpty(),
                    "the role " + role.word() + " is for all projects");
        }
        projects.stream()
                .filter(project -> role.isTenant() || !project.equals(ALL_PROJECTS))
                .forEach(VolumeName::check);
        require(role.isMachine() || hosts.isEmpty(), "users have no hosts");
        hosts.forEach(host -> require(HOST.matcher(host).matches(), "not a host: '" + host + "'"));
        ordersOf.ifPresent(VolumeName::check);
        require(
                ordersOf.isEmpty() || (role == Role.GATEWAY && projects.isEmpty()),
                "only a gateway without projects can be restricted to a project");
        require(lifeMs.isEmpty() || role == Role.PLATFORM, "only a platform renews its token");
        backups = backups.filter(Boolean::booleanValue);
        require(
                backups.isEmpty()
                        || (role == Role.GATEWAY && projects.equals(List.of(ALL_PROJECTS))),
                "a backup worker is a gateway for all projects");
    }

    /** Of a gateway that takes a project's orders, and gets nothing else. */
    public static Grant forOrdersOf(String project, String gateway) {
        return new Grant(
                Role.GATEWAY,
                gateway,
                List.of(),
                List.of(),
                0,
                Optional.of(project),
                Optional.empty(),
                Optional.empty());
    }

    public static Grant ofNode(String name) {
        return new Grant(
                Role.NODE,
                name,
                List.of(),
                List.of(),
                0,
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new IllegalArgumentException(otherwise);
        }
    }

    /** Whether it is of that node, gateway or user; see {@link Role#kind}. */
    public boolean isOf(String kind, String holder) {
        return role.kind().equals(kind) && name.equals(holder);
    }

    /** Whether it is of a login by single sign-on. */
    public boolean bySso() {
        return name.startsWith(SSO_PREFIX);
    }

    public boolean runsBackups() {
        return backups.isPresent();
    }

    public boolean hasExpired(long nowMs) {
        return expiresAtMs != 0 && expiresAtMs <= nowMs;
    }

    public boolean covers(String project) {
        return projects.contains(project) || projects.contains(ALL_PROJECTS);
    }

    /** Whether the users of a project may order their volumes at this gateway. */
    public boolean serves(String project) {
        return (covers(project) && !runsBackups()) || isForOrdersOf(project);
    }

    public boolean isForOrdersOf(String project) {
        return ordersOf.filter(project::equals).isPresent();
    }

    /** Whether nobody may order that project's volumes at this gateway. */
    public boolean excludes(String project) {
        return ordersOf.isPresent() && !isForOrdersOf(project);
    }

    /** The projects that have to exist for as long as it does. */
    public Stream<String> namedProjects() {
        return Stream.concat(projects.stream(), ordersOf.stream())
                .filter(project -> !project.equals(ALL_PROJECTS));
    }

    public Grant with(String holder, long endMs) {
        return new Grant(role, holder, projects, hosts, endMs, ordersOf, lifeMs, backups);
    }

    public Grant withProjects(List<String> others) {
        return new Grant(role, name, others, hosts, expiresAtMs, ordersOf, lifeMs, backups);
    }
}
