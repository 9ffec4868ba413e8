package io.mirach.server.admin.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.DetachRequest;
import io.mirach.admin.ExportRequest;
import io.mirach.admin.InitRequest;
import io.mirach.admin.ResizeRequest;
import io.mirach.admin.ScrubRequest;
import io.mirach.admin.VolumeSettings;
import org.junit.jupiter.api.Test;

class RequestBodyTest {
    private static <T> T read(String json, Class<T> type) {
        return RequestBody.read(json.replace('\'', '"').getBytes(UTF_8), type);
    }

    private static void assertRefused(String json, Class<?> type, String detail) {
        assertThatThrownBy(() -> read(json, type))
                .message()
                .contains(detail)
                .doesNotContain("Exception", "FAIL_ON", "io.mirach");
    }

    @Test
    void aRefusalNamesTheField() {
        assertRefused("{}", DetachRequest.class, "'force' needs true or false");
        assertRefused("{'force': true, 'gatway': 'a'}", DetachRequest.class, "'gatway' is unknown");
        assertRefused("{'pgs': [1, null]}", ScrubRequest.class, "'pgs[1]' must not be null");
        assertRefused("{'labels': {'untag': [null]}}", VolumeSettings.class, "'labels.untag[0]'");
        assertRefused("{'placementGroups': 0}", InitRequest.class, "nodes");
        assertRefused("{'mode': 'rw'}", ExportRequest.class, "READ_WRITE");
        assertRefused("", ExportRequest.class, "the body needs one JSON object");
        assertRefused("{} {}", ExportRequest.class, "the body needs one JSON object");
    }

    @Test
    void numbersAndBooleansAreReadAsOtherLanguagesWriteThem() {
        for (String json :
                new String[] {
                    "{'sizeBytes': '1048576', 'shrink': 'True'}",
                    "{'sizeBytes': 1048576.9, 'shrink': 1}"
                }) {
            assertThat(read(json, ResizeRequest.class))
                    .isEqualTo(new ResizeRequest(1048576, true, false));
        }
    }
}
