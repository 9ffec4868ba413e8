package io.mirach.model.trust;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Who sent a request.
 *
 * @param name empty if it is not known
 * @param projects as in its {@link Grant}
 * @param digest of the key or token that proves it; empty if none does
 * @param address where the request came from, for people
 */
public record Caller(Role role, String name, List<String> projects, String digest, String address) {
    public Caller {
        Objects.requireNonNull(role, "role");
        Objects.requireNonNull(name, "name");
        projects = List.copyOf(projects);
        Objects.requireNonNull(digest, "digest");
        Objects.requireNonNull(address, "address");
    }

    public static Caller of(String digest, Grant grant, String address) {
        return new Caller(grant.role(), grant.name(), grant.projects(), digest, address);
    }

    public static Caller anyone(String address) {
        return new Caller(Role.ANYONE, "", List.of(), "", address);
    }

    public static Caller stranger(String address) {
        return new Caller(Role.STRANGER, "", List.of(), "", address);
    }

    /** A user of the operating system, at the admin socket of a node. */
    public static Caller local(String user, String node) {
        return new Caller(Role.LOCAL, user, List.of(), "", node);
    }

    /** The name under which the holder of a token attaches volumes. */
    public static String holder(String name, String tokenDigest) {
        return name + "@" + Trust.idOf(tokenDigest);
    }

    public boolean may(Permission permission) {
        return permission.isGivenTo(role);
    }

    /** The one project that it is confined to. */
    public Optional<String> tenant() {
        return role.isTenant() ? Optional.of(projects.get(0)) : Optional.empty();
    }

    /** Whether it may use every epoch and see every volume. */
    @JsonIgnore
    public boolean isUnchecked() {
        return role == Role.NODE || role == Role.ANYONE;
    }

    /** Whether attachments under that name are its own. */
    public boolean isHolder(String holder) {
        if (role.isUser()) {
            return holder.endsWith(holder("", digest));
        }
        return isUnchecked() || (role == Role.GATEWAY && holder.equals(name));
    }

    /** Whether it may use a volume as it likes, without an order to offer it. */
    public boolean isFreeToUse(Volume volume) {
        if (role == Role.GATEWAY || role.isTenant()) {
            // One that is being deleted may be of an earlier project of that name.
            return (projects.contains(volume.project()) && volume.state() != Volume.State.DELETING)
                    || projects.contains(Grant.ALL_PROJECTS);
        }
        return may(Permission.USE_BLOCKS);
    }

    /** Whether an attachment is its own, and a tenant's volume still in its project. */
    public boolean mayUse(ClusterImage image, Attachment attachment) {
        return isHolder(attachment.gateway())
                && (!role.isTenant() || isFreeToUse(image.volumes().get(attachment.volume())));
    }

    /** Whether it may read the snapshots of a volume. */
    public boolean mayRead(ClusterImage image, Volume volume) {
        return isFreeToUse(volume)
                || (role == Role.GATEWAY && image.accessTo(volume.id()).exportAt(name).isPresent());
    }

    /** Whether it gets a volume's record. A holder that has lost it still learns why. */
    public boolean sees(ClusterImage image, Volume volume) {
        return isFreeToUse(volume)
                || image.access().gatewaysOf(volume.id()).stream().anyMatch(this::isHolder);
    }

    /** For messages: {@code operator alice}. */
    public String described() {
        return name.isEmpty() ? "a caller without a credential" : role.word() + " " + name;
    }
}
