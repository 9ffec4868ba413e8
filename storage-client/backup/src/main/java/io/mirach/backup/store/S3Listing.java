package io.mirach.backup.store;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;

/**
 * One page of a list, from a server with or without versions.
 *
 * @param next empty on the last page
 */
record S3Listing(List<Version> versions, List<String> folders, Optional<Cursor> next) {
    /**
     * @param id null if the server has no versions
     * @param marker whether it only hides the older ones
     */
    record Version(String key, @Nullable String id, boolean marker) {}

    record Cursor(@Nullable String key, @Nullable String version) {
        static final Cursor START = new Cursor(null, null);
    }

    static S3Listing of(ListObjectVersionsResponse page) {
        return new S3Listing(
                Stream.concat(
                                page.versions().stream()
                                        .map(
                                                each ->
                                                        new Version(
                                                                each.key(),
                                                                each.versionId(),
                                                                false)),
                                page.deleteMarkers().stream()
                                        .map(
                                                each ->
                                                        new Version(
                                                                each.key(),
                                                                each.versionId(),
                                                                true)))
                        .toList(),
                page.commonPrefixes().stream().map(CommonPrefix::prefix).toList(),
                next(
                        page.isTruncated(),
                        new Cursor(page.nextKeyMarker(), page.nextVersionIdMarker())));
    }

    static S3Listing of(ListObjectsV2Response page) {
        return new S3Listing(
                page.contents().stream().map(each -> new Version(each.key(), null, false)).toList(),
                page.commonPrefixes().stream().map(CommonPrefix::prefix).toList(),
                next(page.isTruncated(), new Cursor(page.nextContinuationToken(), null)));
    }

    private static Optional<Cursor> next(@Nullable Boolean truncated, Cursor cursor) {
        if (truncated == null) {
            // The SDK takes any answer with status 200 for an empty list.
            throw new IllegalStateException("the answer is not a list of objects");
        }
        return truncated ? Optional.of(cursor) : Optional.empty();
    }
}
