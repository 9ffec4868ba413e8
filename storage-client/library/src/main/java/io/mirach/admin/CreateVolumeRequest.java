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
 * @param limits on its requests and bytes per second, from level 4 on
 * @param pool where it lies, from level 4 on; else in the pool "default"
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

    /** In the default pool and project, with default settings. */
    public static CreateVolumeRequest of(String name, long sizeBytes, int extentBytes) {
        return new CreateVolumeRequest(
                name,
                sizeBytes,
                extentBytes,
                VolumeLabels.NONE,
                Optional.empty(),
                Optional.empty(),
                VolumeOptions.Change.NONE);
    }

    /** In the default pool. */
    public CreateVolumeRequest(
            String name,
            long sizeBytes,
            Integer extentBytes,
            Boolean strictReads,
            VolumeLabels labels,
            Optional<IoLimitsChange> limits) {
        this(name, sizeBytes, extentBytes, strictReads, labels, limits, Optional.empty());
    }

    /** Without limits. */
    public CreateVolumeRequest(
            String name,
            long sizeBytes,
            Integer extentBytes,
            Boolean strictReads,
            VolumeLabels labels) {
        this(name, sizeBytes, extentBytes, strictReads, labels, Optional.empty());
    }

    /**
     * Programs of release 0.1 link to this one. Without the next two it would make calls ambiguous.
     */
    public CreateVolumeRequest(
            String name,
            long sizeBytes,
            int extentBytes,
            Boolean strictReads,
            VolumeLabels labels) {
        this(name, sizeBytes, Integer.valueOf(extentBytes), strictReads, labels);
    }

    public CreateVolumeRequest(
            String name,
            long sizeBytes,
            int extentBytes,
            boolean strictReads,
            VolumeLabels labels) {
        this(name, sizeBytes, Integer.valueOf(extentBytes), Boolean.valueOf(strictReads), labels);
    }

    public CreateVolumeRequest(
            String name,
            long sizeBytes,
            Integer extentBytes,
            boolean strictReads,
            VolumeLabels labels) {
        this(name, sizeBytes, extentBytes, Boolean.valueOf(strictReads), labels);
    }

    /** Its reads trust the leader's lease; without labels. */
    public CreateVolumeRequest(String name, long sizeBytes, int extentBytes) {
        this(name, sizeBytes, extentBytes, false, VolumeLabels.NONE);
    }

    /** With no other option than strict reads. */
    public CreateVolumeRequest(
            String name,
            long sizeBytes,
            Integer extentBytes,
            Boolean strictReads,
            VolumeLabels labels,
            Optional<IoLimitsChange> limits,
            Optional<String> pool) {
        this(
                name,
                sizeBytes,
                extentBytes,
                labels,
                limits,
                pool,
                VolumeOptions.Change.NONE.withIfPresent(
                        VolumeOption.STRICT_READS, Optional.ofNullable(strictReads)));
    }

    public Boolean strictReads() {
        return options.find(VolumeOption.STRICT_READS).orElseThrow();
    }
}
