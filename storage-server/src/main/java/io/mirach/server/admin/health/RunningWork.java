package io.mirach.server.admin.health;

import io.mirach.admin.PgView;
import io.mirach.admin.watch.OverviewView.Work;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Lists repairs, moves and comparisons. Pure. */
final class RunningWork {
    private RunningWork() {}

    /** What runs comes first. */
    static List<Work> of(List<PgView> groups) {
        List<Work> all = new ArrayList<>();
        for (PgView group : groups) {
            for (PgView.Member member : group.members()) {
                if (member.backfill().isEmpty() && member.unproven().isPresent()) {
                    all.add(
                            comparison(
                                    Work.Kind.PROOF,
                                    group,
                                    Optional.of(member.node()),
                                    member.unproven().get().percent()));
                } else if (member.backfill().isPresent() || member.incoming()) {
                    all.add(copy(group, member));
                }
            }
            group.scrub()
                    .percent()
                    .ifPresent(
                            percent ->
                                    all.add(
                                            comparison(
                                                    Work.Kind.SCRUB,
                                                    group,
                                                    Optional.empty(),
                                                    percent)));
        }
        all.sort(
                Comparator.comparing((Work work) -> work.percent().isEmpty())
                        .thenComparing(Work::kind));
        return all;
    }

    private static Work comparison(
            Work.Kind kind, PgView group, Optional<String> node, int percent) {
        return new Work(
                kind,
                group.id(),
                node,
                Optional.empty(),
                Optional.of(percent),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    private static Work copy(PgView group, PgView.Member member) {
        Optional<PgView.Move> move = group.move().filter(any -> member.incoming());
        Optional<PgView.Backfill> running = member.backfill().filter(copy -> copy.round() > 0);
        return new Work(
                move.map(RunningWork::kind).orElse(Work.Kind.REPAIR),
                group.id(),
                Optional.of(member.node()),
                move.map(PgView.Move::from),
                running.map(
                        copy ->
                                (int)
                                        Math.min(
                                                99,
                                                100
                                                        * copy.doneBytes()
                                                        / Math.max(1, copy.totalBytes()))),
                running.map(copy -> Math.max(0, copy.totalBytes() - copy.doneBytes())),
                running.map(PgView.Backfill::secondsLeft).filter(seconds -> seconds >= 0),
                member.backfill().flatMap(PgView.Backfill::problem));
    }

    private static Work.Kind kind(PgView.Move move) {
        return switch (move.reason()) {
            case AWAY, GONE -> Work.Kind.REPAIR;
            case DRAIN, REBALANCE -> Work.Kind.MOVE;
        };
    }
}
