package io.mirach.admin.backup;

import java.util.List;
import java.util.Objects;

/**
 * What promoted volumes hold.
 *
 * @param caughtUp whether the store answered, and had nothing newer. If the backups are also final,
 *     nothing is lost
 * @param warnings what may be missing, and which volumes get no backups
 */
public record PromotionView(
        List<StandbyView.Member> volumes, boolean caughtUp, List<String> warnings) {
    public PromotionView {
        warnings = List.copyOf(Objects.requireNonNullElse(warnings, List.of()));
    }
}
