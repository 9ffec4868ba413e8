package io.mirach.server.admin.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.VolumeSettings;
import io.mirach.protocol.ErrorCode;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class OptionsInBodiesTest {
    private static <T> T read(String json, Class<T> type) {
        return RequestBody.read(json.replace('\'', '"').getBytes(StandardCharsets.UTF_8), type);
    }

    @Test
    void anOptionMayBeLeftOutOrNull() {
        assertThat(read("{}", VolumeSettings.class).strictReads()).isEmpty();
        assertThat(read("{'strictReads':null}", VolumeSettings.class).strictReads()).isEmpty();
        assertThat(
                        read(
                                        "{'limits':null,'labels':null,'strictReads':false}",
                                        VolumeSettings.class)
                                .strictReads())
                .contains(false);
        assertThat(read("{'name':'db','sizeBytes':1048576}", CreateVolumeRequest.class))
                .isEqualTo(new CreateVolumeRequest("db", 1 << 20, 0));
    }

    @Test
    void aWrongFieldIsRefusedByName() {
        assertThatThrownBy(() -> read("{'strict':true}", VolumeSettings.class))
                .hasMessageContaining(
                        "'strict' is unknown; there are [limits, labels, strictReads");
        assertThatThrownBy(() -> read("{'options':{}}", VolumeSettings.class))
                .hasMessageContaining("'options' is unknown");
        assertThatThrownBy(() -> read("{'strictReads':[]}", VolumeSettings.class))
                .hasMessageContaining("the field 'strictReads' needs true or false");
    }

    @Test
    void stripesOutOfRangeAreRefused() {
        for (int stripes : new int[] {-1, 65}) {
            assertThatThrownBy(() -> read("{'stripes':" + stripes + "}", VolumeSettings.class))
                    .hasFieldOrPropertyWithValue("code", ErrorCode.INVALID_ARGUMENT)
                    .hasMessageContaining("from 1 to 64");
        }
    }
}
