package io.mirach.server.probation;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Findings by who told them. What a source tells replaces what it told before. Not thread-safe. */
public final class HeardFindings {
    private record Told(List<Finding> findings, long atNanos) {
        Stream<Finding> at(long nowNanos) {
            long ageMs = TimeUnit.NANOSECONDS.toMillis(nowNanos - atNanos);
            return findings.stream()
                    .map(finding -> finding.after(ageMs))
                    .filter(finding -> finding.leftMs() > 0);
        }
    }

    private final Map<String, Told> bySource = new TreeMap<>();

    public void heard(String source, List<Finding> findings, long nowNanos) {
        if (findings.isEmpty()) {
            bySource.remove(source);
        } else {
            List<Finding> bounded = findings.stream().map(HeardFindings::bounded).toList();
            bySource.put(source, new Told(bounded, nowNanos));
        }
    }

    /** Its times are another node's word. A very negative one would overflow as it ages. */
    private static Finding bounded(Finding told) {
        return new Finding(
                told.dataDir(),
                told.cause(),
                told.evidence(),
                withinLongestTerm(told.leftMs()),
                withinLongestTerm(told.activeMs()),
                told.groups());
    }

    private static long withinLongestTerm(long ms) {
        return Math.max(0, Math.min(ms, ProbationTerm.LONGEST.toMillis()));
    }

    public void clear() {
        bySource.clear();
    }

    /** Those that have not expired. */
    public List<Finding> all(long nowNanos) {
        bySource.values().removeIf(told -> told.at(nowNanos).findAny().isEmpty());
        return bySource.values().stream().flatMap(told -> told.at(nowNanos)).toList();
    }

    /**
     * For sources that are probers, with at most one finding for each data dir: the second worst of
     * each. A dir has at most three probers, so two are a majority, and one convicts nobody.
     */
    public List<Finding> seconded(long nowNanos) {
        Map<UUID, List<Finding>> byDataDir = new LinkedHashMap<>();
        for (Finding finding : all(nowNanos)) {
            byDataDir.computeIfAbsent(finding.dataDir(), dir -> new ArrayList<>()).add(finding);
        }
        Comparator<Finding> mildestFirst =
                Comparator.comparing(Finding::rank).thenComparingLong(Finding::leftMs);
        return byDataDir.values().stream()
                .flatMap(each -> each.stream().sorted(mildestFirst.reversed()).skip(1).limit(1))
                .toList();
    }
}
