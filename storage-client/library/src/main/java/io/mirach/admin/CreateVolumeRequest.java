package io.mirach.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import io.mirach.model.HasDefault;
import io.mirach.model.IoLimitsChange;
import io.mirach.model.OptionsReader;
import io.mirach.model.Pool;
import io.mirach.model.Volume;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeName;
import io.mirach.model.VolumeOption;
import io.mirach.model.VolumeOptions;
import java.util.Objects;
import java.util.Optional;

/**
 * A new, thin volume.
 *
 * @param sizeBytes a multiple of 4 KiB
 * @param extentBytes 0, or left out, takes 4 MiB
 * @param options its plain settings
 * @param labels its project and tags; may be left out
 * @param limits on its requests and bytes per second
 * @param pool where it lies; else in the pool "default"
 * @param near a node: placement groups that it leads are preferred, then those with a replica there
 */
@JsonPropertyOrder({"name", "sizeBytes", "extentBytes", "options"})
@JsonDeserialize(using = OptionsReader.class)
public record CreateVolumeRequest(
        String name,
        long sizeBytes,
        Integer extentBytes,
        @HasDefault VolumeLabels labels,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<IoLimitsChange> limits,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> pool,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> near,
        @JsonUnwrapped @HasDefault VolumeOptions.Change options) {
    public CreateVolumeRequest {
        options = VolumeOptions.DEFAULT.with(options).asChange();
        VolumeName.check(name);
        Volume.checkSize(sizeBytes);
        if (extentBytes == null || extentBytes == 0) {
            extentBytes = Volume.DEFAULT_EXTENT_BYTES;
        }
        labels = Objects.requireNonNullElse(labels, VolumeLabels.NONE);
        pool.ifPresent(named -> Pool.checkName("pool", named));
    }

    /** Near no particular node. */
    public CreateVolumeRequest(
            String name,
            long sizeBytes,
            Integer extentBytes,
            VolumeLabels labels,
            Optional<IoLimitsChange> limits,
            Optional<String> pool,
            VolumeOptions.Change options) {
        this(name, sizeBytes, extentBytes, labels, limits, pool, Optional.empty(), options);
    }

    /** In the default pool and project, with default settings. */
    public CreateVolumeRequest(String name, long sizeBytes, int extentBytes) {
        this(
                name,
                sizeBytes,
                extentBytes,
                VolumeLabels.NONE,
                Optional.empty(),
                Optional.empty(),
                VolumeOptions.Change.NONE);
    }

    /** The same in at least so many placement groups; see {@link VolumeOption#STRIPES}. */
    public CreateVolumeRequest withStripes(int count) {
        return new CreateVolumeRequest(
                name,
                sizeBytes,
                extentBytes,
                labels,
                limits,
                pool,
                near,
                options.with(VolumeOption.STRIPES, count));
    }

    public Boolean strictReads() {
        return options.find(VolumeOption.STRICT_READS).orElseThrow();
    }
}
