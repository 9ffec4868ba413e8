package io.mirach.admin.backup;

import java.util.List;

/**
 * What promoted volumes hold.
 *
 * @param caughtUp whether the store answered, and had nothing newer
 */
public record PromotionView(List<StandbyView.Member> volumes, boolean caughtUp) {}
