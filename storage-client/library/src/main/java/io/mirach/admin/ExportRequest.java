package io.mirach.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.Attachment;
import io.mirach.model.Audience;
import io.mirach.model.HasDefault;
import java.util.Objects;
import java.util.Optional;

/**
 * Orders a gateway to attach a volume and to offer it.
 *
 * @param gateway its name; may be left out if there is only one
 * @param mode READ_WRITE if left out
 * @param force take the volume from whoever is in the way, at once; may be left out
 * @param migrationWindowMs any positive number for a live migration: the present holder goes on
 *     until the first write through this gateway. May be left out
 * @param audience who alone may open it; may be left out
 */
public record ExportRequest(
        Optional<String> gateway,
        @HasDefault Attachment.Mode mode,
        Boolean force,
        Optional<Long> migrationWindowMs,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Audience> audience) {
    public ExportRequest {
        Objects.requireNonNull(gateway, "gateway");
        mode = Objects.requireNonNullElse(mode, Attachment.Mode.READ_WRITE);
        force = Objects.requireNonNullElse(force, false);
        migrationWindowMs = Objects.requireNonNullElse(migrationWindowMs, Optional.empty());
    }

    /** Refused if others are in the way. */
    public ExportRequest(Optional<String> gateway, Attachment.Mode mode) {
        this(gateway, mode, false, Optional.empty(), Optional.empty());
    }
}
