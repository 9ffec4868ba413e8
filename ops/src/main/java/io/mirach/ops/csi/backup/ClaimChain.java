package io.mirach.ops.csi.backup;

import io.mirach.admin.backup.StoredChainView;
import io.mirach.cli.Wording;
import io.mirach.model.Printable;
import io.mirach.model.VolumeName;
import io.mirach.model.backup.Backup;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * A chain of backups of a claim's volume.
 *
 * @param claim NAMESPACE/CLAIM, as in its newest backup
 */
record ClaimChain(
        String claim,
        String volume,
        UUID chain,
        long sizeBytes,
        int backups,
        long begunAtMs,
        long newestAtMs) {
    static String checkStore(String name) {
        if (!VolumeName.isValid(name)) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT, "not the name of a store: '" + name + "'")
                    .withRemedy("mirach backup-store ls");
        }
        return name;
    }

    /** Whichever cluster wrote them. Warns of each chain that cannot be read. */
    static List<ClaimChain> in(List<StoredChainView> stored, PrintWriter err) {
        List<ClaimChain> found = new ArrayList<>();
        for (StoredChainView chain : stored) {
            chain.problem()
                    .map(problem -> "warning: chain " + chain.id() + ": " + problem.message())
                    .ifPresent(warning -> err.println(Printable.line(warning)));
            chain.newest().flatMap(newest -> of(chain, newest)).ifPresent(found::add);
        }
        err.flush();
        found.sort(Comparator.comparing(ClaimChain::claim).thenComparing(ClaimChain::begunAtMs));
        return found;
    }

    private static Optional<ClaimChain> of(StoredChainView chain, Backup newest) {
        return Claim.of(newest.volume().labels().tags())
                .map(
                        claim ->
                                new ClaimChain(
                                        claim.toString(),
                                        chain.volumeName().orElseThrow(),
                                        chain.id(),
                                        newest.volume().sizeBytes(),
                                        chain.backups(),
                                        newest.terms().begunAtMs(),
                                        newest.takenAtMs()));
    }

    /**
     * The only volume that the claim has had. Neither the latest nor the one of a time: a
     * StatefulSet replaces a deleted claim with an empty one, and clusters may share a store.
     *
     * @param allKnown whether each chain of the store could be read
     */
    static String volumeOf(
            List<ClaimChain> all, Claim claim, Optional<String> volume, boolean allKnown) {
        if (volume.isEmpty() && !allKnown) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "a chain that cannot be read may belong to claim " + claim)
                    .withRemedy("choose a volume from 'mirach csi backups' with --volume");
        }
        List<ClaimChain> meant =
                all.stream()
                        .filter(each -> each.claim.equals(claim.toString()))
                        .filter(each -> volume.orElse(each.volume).equals(each.volume))
                        .toList();
        if (meant.isEmpty()) {
            throw new MirachException(
                            ErrorCode.NO_SUCH_BACKUP, "found no such backup of claim " + claim)
                    .withRemedy("mirach csi backups --from STORE");
        }
        if (meant.stream().map(ClaimChain::volume).distinct().count() > 1) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            meant.stream()
                                    .map(ClaimChain::span)
                                    .collect(
                                            Collectors.joining(
                                                    "; ",
                                                    claim + " has had several volumes: ",
                                                    "")))
                    .withRemedy("choose one with --volume");
        }
        return meant.get(0).volume;
    }

    private String span() {
        return volume + " from " + Wording.moment(begunAtMs) + " to " + Wording.moment(newestAtMs);
    }
}
