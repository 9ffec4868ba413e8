package io.mirach.server.admin.health;

import io.mirach.admin.HostOrderView;
import io.mirach.admin.HostOrderView.PathView;
import io.mirach.admin.StatusView.Health;
import io.mirach.model.PathState;
import io.mirach.model.ShellWord;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** What is wrong with a host's path through one gateway. */
record PathFault(Kind kind, HostOrderView order, String gateway) {
    enum Kind {
        /** The gateway is down, holds the attachment, and the host has no other path that works. */
        CUT_OFF,
        /** The gateway is down. */
        DOWN,
        /** The gateway has no address any more that the order allows. */
        NOT_LISTENING,
        INACCESSIBLE,
        /** The host is connected to the other gateway alone. */
        UNUSED
    }

    /** A path that a live gateway has yet to tell of has no fault. */
    static List<PathFault> of(List<HostOrderView> orders, Predicate<String> isUp) {
        List<PathFault> faults = new ArrayList<>();
        for (HostOrderView order : orders) {
            for (PathView path : order.paths()) {
                kindOf(order, path, isUp)
                        .ifPresent(kind -> faults.add(new PathFault(kind, order, path.gateway())));
            }
        }
        return faults;
    }

    private static Optional<Kind> kindOf(
            HostOrderView order, PathView path, Predicate<String> isUp) {
        boolean otherWorks =
                order.paths().stream()
                        .filter(other -> !other.gateway().equals(path.gateway()))
                        .anyMatch(other -> other.connected() && !isInaccessible(other));
        if (!isUp.test(path.gateway())) {
            return Optional.of(path.holds() && !otherWorks ? Kind.CUT_OFF : Kind.DOWN);
        }
        if (path.nvmeUris().isEmpty()) {
            return Optional.of(Kind.NOT_LISTENING);
        }
        if (isInaccessible(path)) {
            return Optional.of(Kind.INACCESSIBLE);
        }
        return otherWorks && path.state().isPresent() && !path.connected()
                ? Optional.of(Kind.UNUSED)
                : Optional.empty();
    }

    private static boolean isInaccessible(PathView path) {
        return path.state().equals(Optional.of(PathState.INACCESSIBLE));
    }

    /** One reason for each kind and gateway, however many hosts it has. */
    static void report(List<PathFault> faults, HealthReasons reasons) {
        Map<Kind, Map<String, List<PathFault>>> alike =
                faults.stream()
                        .collect(
                                Collectors.groupingBy(
                                        PathFault::kind,
                                        () -> new EnumMap<>(Kind.class),
                                        Collectors.groupingBy(
                                                PathFault::gateway,
                                                TreeMap::new,
                                                Collectors.toList())));
        alike.values().stream()
                .flatMap(byGateway -> byGateway.values().stream())
                .forEach(
                        some -> {
                            PathFault first = some.get(0);
                            boolean one = some.size() == 1;
                            reasons.add(
                                    Health.WARN,
                                    first.code(),
                                    first.finding()
                                            + ": "
                                            + first.subject()
                                            + (one ? "" : " and " + (some.size() - 1) + " more"),
                                    first.remedy(),
                                    one
                                            ? List.of()
                                            : some.stream().map(PathFault::subject).toList());
                        });
    }

    private String subject() {
        return order.volume() + " for host " + order.host();
    }

    private String code() {
        return switch (kind) {
            case CUT_OFF -> "GATEWAY_DOWN";
            case DOWN, NOT_LISTENING, INACCESSIBLE -> "PATH_DOWN";
            case UNUSED -> "PATH_UNUSED";
        };
    }

    private String finding() {
        return "gateway "
                + gateway
                + switch (kind) {
                    case CUT_OFF -> " is not heard, and no other path takes over";
                    case DOWN -> " is not heard, so a path is missing";
                    case NOT_LISTENING -> " has no NVMe address for a path";
                    case INACCESSIBLE -> " has an inaccessible path";
                    case UNUSED ->
                            " cannot take over, since the host is connected only to the other one";
                };
    }

    private String remedy() {
        return switch (kind) {
            case CUT_OFF ->
                    "start it again, or fence the host: mirach detach "
                            + order.volume()
                            + " --host "
                            + ShellWord.of(order.host());
            case DOWN ->
                    "start it again; if it is permanently lost: mirach gateway rm "
                            + ShellWord.of(gateway)
                            + " --force";
            case NOT_LISTENING -> "put its NVMe address back under 'listen', and restart it";
            case INACCESSIBLE ->
                    "after a failover this ends within 30 s; else check that the gateway reaches the nodes";
            case UNUSED ->
                    "check the host's network to that gateway, and connect it there too; see docs/attachments.md";
        };
    }
}
