package io.mirach.admin;

import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import io.mirach.model.IoLimitsChange;
import io.mirach.model.OptionsReader;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOption;
import io.mirach.model.VolumeOptions;
import java.util.Objects;
import java.util.Optional;

/**
 * Settings of a volume to change; what is left out stays.
 *
 * @param options its plain settings
 * @param limits on its requests and bytes per second
 * @param labels its project and tags
 */
@JsonPropertyOrder({"options"})
@JsonDeserialize(using = OptionsReader.class)
public record VolumeSettings(
        Optional<IoLimitsChange> limits,
        Optional<VolumeLabels.Change> labels,
        @JsonUnwrapped VolumeOptions.Change options) {
    public VolumeSettings {
        Objects.requireNonNull(options, "options");
        limits = Objects.requireNonNullElse(limits, Optional.empty());
        labels = Objects.requireNonNullElse(labels, Optional.empty());
    }

    public VolumeSettings(Optional<Boolean> strictReads, Optional<IoLimitsChange> limits) {
        this(
                limits,
                Optional.empty(),
                VolumeOptions.Change.NONE.withIfPresent(
                        VolumeOption.STRICT_READS,
                        Objects.requireNonNullElse(strictReads, Optional.empty())));
    }

    public Optional<Boolean> strictReads() {
        return options.find(VolumeOption.STRICT_READS);
    }
}
