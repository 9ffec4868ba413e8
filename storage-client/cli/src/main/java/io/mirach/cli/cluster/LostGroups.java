package io.mirach.cli.cluster;

import io.mirach.admin.AdminClient;
import io.mirach.admin.ErrorView;
import io.mirach.admin.RecoverRequest;
import io.mirach.admin.RecoveryView;
import io.mirach.model.Printable;
import io.mirach.protocol.ErrorCode;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The placement groups that {@code mirach pg recover all} concerns.
 *
 * @param recoverable with what each would go on from
 * @param refused those without a majority that cannot be recovered so
 */
record LostGroups(List<RecoveryView> recoverable, List<RecoveryView.Refusal> refused) {
    static LostGroups find(AdminClient client, RecoverRequest request) {
        List<RecoveryView> views =
                client.placementGroups().stream()
                        .filter(pg -> pg.id() > 0)
                        .map(
                                pg ->
                                        request.empty()
                                                ? client.emptyRecovery(pg.id())
                                                : client.recovery(pg.id(), request.from()))
                        .toList();
        return new LostGroups(
                views.stream().filter(view -> view.refusal().isEmpty()).toList(),
                views.stream()
                        .flatMap(view -> view.refusal().stream())
                        .filter(why -> !why.code().equals(ErrorCode.CONFLICT.name()))
                        .toList());
    }

    String plan(boolean empty) {
        StringBuilder text =
                new StringBuilder(
                        (empty ? "give up all that is in " : "recover ")
                                + recoverable.size()
                                + " of the placement groups");
        for (RecoveryView view : recoverable) {
            text.append("\n  pg")
                    .append(view.pg())
                    .append(empty ? ": begins empty on " : ": from ")
                    .append(view.survivor().orElseThrow());
            view.replicas().stream()
                    .filter(replica -> !replica.usable())
                    .forEach(
                            replica ->
                                    text.append(
                                            Printable.line(
                                                    "; "
                                                            + replica.node()
                                                            + ": "
                                                            + replica.state())));
        }
        refused.forEach(why -> text.append("\n  left out: ").append(Printable.line(why.detail())));
        List<String> volumes =
                recoverable.stream()
                        .flatMap(view -> view.volumes().stream())
                        .distinct()
                        .sorted()
                        .toList();
        return text
                + "\n  volumes that use them, to be checked afterwards: "
                + (volumes.isEmpty() ? "none" : String.join(", ", volumes));
    }

    /** Those of the recoverable ones that are not served. */
    List<String> unserved(AdminClient client) {
        Set<Integer> ids = recoverable.stream().map(RecoveryView::pg).collect(Collectors.toSet());
        return client.placementGroups().stream()
                .filter(pg -> ids.contains(pg.id()) && pg.leader().isEmpty())
                .map(pg -> "pg" + pg.id())
                .toList();
    }

    void requireNoneRefused() {
        if (!refused.isEmpty()) {
            RecoveryView.Refusal first = refused.get(0);
            throw new ErrorView(
                            first.code(),
                            first.detail()
                                    + (refused.size() > 1
                                            ? "; and " + (refused.size() - 1) + " more"
                                            : ""),
                            first.remedy())
                    .toException();
        }
    }
}
