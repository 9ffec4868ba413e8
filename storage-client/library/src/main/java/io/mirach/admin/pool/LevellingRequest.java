package io.mirach.admin.pool;

import io.mirach.model.Layout;
import java.util.Objects;

/** Pauses levelling, or lets it go on. */
public record LevellingRequest(Layout.Levelling state) {
    public LevellingRequest {
        Objects.requireNonNull(state, "state");
    }
}
