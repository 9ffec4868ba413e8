package io.mirach.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Objects;
import java.util.Optional;

/**
 * Where placement groups lie. A group is in one pool for life, and a volume is in one with its
 * clones.
 *
 * @param deviceClass of the disks that hold its replicas
 * @param replicas 3 or 5
 * @param domain what may be lost as a whole
 * @param leadingZone where its groups are led, if they can be
 * @param fixedGroups it gets no more groups than so many; empty: their number follows the disks
 * @param maxBytes bounds the sum of its volumes' sizes
 * @param stripes for volumes that are created in it or moved to it, and have no number themselves
 */
public record Pool(
        String name,
        String deviceClass,
        int replicas,
        Domain domain,
        Optional<String> leadingZone,
        Optional<Integer> fixedGroups,
        Optional<Long> maxBytes,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Integer> stripes) {
    /** The pool of volumes for which none is named. */
    public static final String DEFAULT = "default";

    /** The class of disks for which none is named. */
    public static final String DEFAULT_CLASS = "default";

    public static final int DEFAULT_REPLICAS = 3;
    public static final int MAX_GROUPS = 10_000;

    /** A kind of failure domain. */
    public enum Domain {
        NODE,
        RACK,
        ZONE;

        /** Which of them a node is in; empty if it does not say. */
        public Optional<String> of(StorageNode node) {
            return switch (this) {
                case NODE -> Optional.of(node.name());
                case RACK ->
                        node.rack().isEmpty()
                                ? Optional.empty()
                                : Optional.of(node.zone() + "/" + node.rack());
                case ZONE -> Optional.of(node.zone()).filter(zone -> !zone.isEmpty());
            };
        }
    }

    public Pool {
        checkName("pool", name);
        checkName("class", deviceClass);
        Objects.requireNonNull(domain, "domain");
        if (replicas != 3 && replicas != 5) {
            throw new IllegalArgumentException("a pool has 3 or 5 replicas, not " + replicas);
        }
        if (fixedGroups.filter(count -> count < 1 || count > MAX_GROUPS).isPresent()) {
            throw new IllegalArgumentException(
                    "a pool has 1 to " + MAX_GROUPS + " placement groups");
        }
        if (maxBytes.orElse(0L) < 0) {
            throw new IllegalArgumentException("a pool's quota is a size from 0 on");
        }
        stripes.ifPresent(Stripes::check);
        stripes = stripes.filter(count -> count != Stripes.AUTO);
    }

    /** The pool that a cluster begins with. */
    public static Pool first(String deviceClass, Optional<Integer> fixedGroups) {
        return new Pool(
                DEFAULT,
                deviceClass,
                DEFAULT_REPLICAS,
                Domain.NODE,
                Optional.empty(),
                fixedGroups,
                Optional.empty(),
                Optional.empty());
    }

    /** Returns the name of a pool or class, or throws IllegalArgumentException. */
    public static String checkName(String kind, String name) {
        if (name == null || !VolumeName.isValid(name)) {
            throw new IllegalArgumentException(
                    "a " + kind + " name must match [a-z0-9][a-z0-9._-]{0,62}: " + name);
        }
        return name;
    }

    /** So many replicas of a group may share a domain: the others are a majority. */
    public int mostPerDomain() {
        return domain == Domain.NODE ? 1 : replicas / 2;
    }
}
