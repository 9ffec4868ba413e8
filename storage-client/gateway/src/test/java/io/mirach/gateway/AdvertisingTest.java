package io.mirach.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.client.transport.LoopConfig;
import io.mirach.nbd.NbdAddress;
import io.mirach.nbd.NbdLimits;
import io.mirach.nvme.NvmeLimits;
import io.mirach.protocol.HttpEndpoint;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AdvertisingTest {
    private static List<String> uris(String advertise, String... listen) {
        List<NbdAddress> addresses = Stream.of(listen).map(NbdAddress::parse).toList();
        GatewayConfig config =
                new GatewayConfig(
                        "gw",
                        List.of(new HttpEndpoint("127.0.0.1", 1)),
                        addresses,
                        Path.of("/state"),
                        false,
                        NbdLimits.DEFAULT,
                        Duration.ZERO,
                        new LoopConfig(1, LoopConfig.DEFAULT_BUSY_POLL),
                        Duration.ofSeconds(1),
                        Stream.of(advertise.split(" "))
                                .filter(text -> !text.isEmpty())
                                .map(AdvertisedAddress::parse)
                                .toList(),
                        Optional.empty(),
                        Optional.empty(),
                        List.of(),
                        Optional.empty(),
                        Optional.empty(),
                        NvmeLimits.WithoutSecret.LOCAL_ROOT,
                        true);
        return Advertising.uris(config, addresses, false);
    }

    @Test
    void whatItListensOnIsAdvertisedAndEscaped() {
        assertThat(
                        uris(
                                "",
                                "unix:///run/a b/Büro/50%/x?y&z#/s",
                                "tcp://10.0.0.1:1",
                                "tcp://[fe80::1%eth0]:2"))
                .containsExactly(
                        "nbd+unix:///?socket=/run/a%20b/B%C3%BCro/50%25/x%3Fy%26z%23/s",
                        "nbd://10.0.0.1:1", "nbd://[fe80::1%25eth0]:2");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"tcp://0.0.0.0:10809", "tcp://[::]:10809", "tcp://[0:0:0:0:0:0:0:0]:10809"})
    void insteadOfAllAddressesOneOfThisHostIsAdvertised(String listen) throws Exception {
        URI uri = URI.create(uris("", listen).get(0));
        assertThat(uri.getPort()).isEqualTo(10809);
        InetAddress address = InetAddress.getByName(uri.getHost());
        assertThat(address.isAnyLocalAddress()).isFalse();
        assertThat(NetworkInterface.getByInetAddress(address)).isNotNull();
    }

    @Test
    void theConfigurationKnowsBetter() {
        assertThat(uris("nbd.example", "unix:///s", "tcp://0.0.0.0:1", "tcp://10.0.0.1:2"))
                .containsExactly(
                        "nbd+unix:///?socket=/s", "nbd://nbd.example:1", "nbd://nbd.example:2");
        assertThat(uris("[::1]:7 tcp://a:8 fe80::1%eth0", "tcp://0.0.0.0:1"))
                .containsExactly("nbd://[fe80::1%25eth0]:1", "nbd://[::1]:7", "nbd://a:8");
        assertThat(uris("proxy:9", "unix:///s")).contains("nbd://proxy:9");
        assertThatThrownBy(() -> uris("proxy", "unix:///s")).hasMessageContaining("needs a port");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "0.0.0.0", "[::]:1", "::", "a b", "a:0", "a:99999", "a:x", "", "udp://a", "a/b"
            })
    void whatNobodyCanConnectToIsRefused(String text) {
        assertThatThrownBy(() -> AdvertisedAddress.parse(text))
                .isInstanceOf(IllegalArgumentException.class);
    }
}
