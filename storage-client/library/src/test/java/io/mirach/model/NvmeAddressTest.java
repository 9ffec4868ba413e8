package io.mirach.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class NvmeAddressTest {
    @ParameterizedTest
    @CsvSource({
        "nvme://127.0.0.1,           nvme://127.0.0.1:4420",
        "nvme://[::1]:1,             nvme://[0:0:0:0:0:0:0:1]:1",
        "nvme+plain://0.0.0.0:4421,  nvme+plain://0.0.0.0:4421"
    })
    void isWrittenAsItIsRead(String text, String written) {
        assertThat(NvmeAddress.parse(text))
                .hasToString(written)
                .isEqualTo(NvmeAddress.parse(written));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "nvme://192.0.2.1",
                "nvme://0.0.0.0",
                "nvme://localhost",
                "nvme://127.1",
                "nvme://127.0.0.1:70000",
                "nvme+tcp://127.0.0.1",
                "nvme+plain://[fe80::1%eth0]",
                "nvme://[:::]"
            })
    void plainTextNeedsItsSchemeAndAnIpAddress(String text) {
        assertThatIllegalArgumentException().isThrownBy(() -> NvmeAddress.parse(text));
    }
}
