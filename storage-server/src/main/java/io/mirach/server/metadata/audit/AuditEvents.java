package io.mirach.server.metadata.audit;

import io.mirach.model.ClusterImage;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.AuditEvent;
import io.mirach.protocol.ErrorCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** What the audit log says of an order. Pure. */
public final class AuditEvents {
    private static final Pattern BEHIND_SUBJECT = Pattern.compile("^(\\S+ /v1/[^/?]+)[/?].*");

    private AuditEvents() {}

    /**
     * At least one for each project whose volumes it changed.
     *
     * @param order without target and outcome
     * @param moved volumes whose move it changed, which the map does not show
     */
    public static List<AuditEvent> of(
            AuditEvent order,
            ClusterImage from,
            ClusterImage to,
            List<VolumeId> moved,
            ErrorCode outcome) {
        Set<String> all = new LinkedHashSet<>();
        Map<String, Set<String>> byProject = new LinkedHashMap<>();
        Stream.concat(to.volumesChangedSince(from).stream(), moved.stream())
                .sorted(Comparator.comparingLong(VolumeId::value))
                .flatMap(
                        id ->
                                Stream.concat(
                                        from.volumes().find(id).stream(),
                                        to.volumes().find(id).stream()))
                .forEachOrdered(
                        volume -> {
                            all.add(volume.name());
                            byProject
                                    .computeIfAbsent(volume.project(), any -> new LinkedHashSet<>())
                                    .add(volume.name());
                        });
        if (all.isEmpty()) {
            return List.of(order.ended("", order.project(), outcome.name()));
        }

        List<AuditEvent> events = new ArrayList<>();
        if (!byProject.containsValue(all)) {
            events.addAll(naming(order, all, "", outcome));
        }
        byProject.forEach(
                (project, names) ->
                        events.addAll(
                                naming(
                                        names.equals(all) ? order : withoutNames(order),
                                        names,
                                        project,
                                        outcome)));
        return events;
    }

    /** As many as the names need. */
    private static List<AuditEvent> naming(
            AuditEvent order, Set<String> names, String project, ErrorCode outcome) {
        List<String> targets = new ArrayList<>();
        for (String name : names) {
            int last = targets.size() - 1;
            if (last >= 0 && targets.get(last).length() + name.length() < AuditEvent.MAX_CHARS) {
                targets.set(last, targets.get(last) + "," + name);
            } else {
                targets.add(name);
            }
        }
        return targets.stream()
                .map(target -> order.ended(target, project, outcome.name()))
                .toList();
    }

    /** A project's administrator reads its records, and must not find other projects' volumes. */
    private static AuditEvent withoutNames(AuditEvent order) {
        return new AuditEvent(
                order.timeMs(),
                order.actor(),
                order.role(),
                order.address(),
                BEHIND_SUBJECT.matcher(order.action()).replaceFirst("$1/..."),
                "part of an order over several projects",
                "",
                "",
                "");
    }

    /**
     * An event of a project that is gone belongs to none: the next of that name must not read it.
     */
    public static AuditLog append(
            AuditLog before, ClusterImage image, List<AuditEvent> events, int kept) {
        AuditLog log = before;
        for (AuditEvent event : events) {
            boolean gone = !image.hasProject(event.project()) || log.isLate(event);
            log =
                    log.withinShares(
                            gone ? event.ended(event.target(), "", event.outcome()) : event, kept);
        }
        return log;
    }
}
