package io.mirach.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class WebPageGuardTest {
    private static boolean passes(String address, String method, Map<String, String> headers)
            throws UnknownHostException {
        InetAddress listening =
                InetAddress.getByAddress(
                        "Dev.example.org", InetAddress.getByName(address).getAddress());
        return new WebPageGuard(new InetSocketAddress(listening, 7480))
                .refusal(method, name -> Optional.ofNullable(headers.get(name)))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "127.0.0.1:7480",
                "127.0.0.1",
                "[::1]:7480",
                "[::ffff:127.0.0.1]:7480",
                "10.0.2.2:7480",
                "LOCALHOST.:9000",
                "laptop:7480",
                "dev.example.org:7480",
                "mirach.localhost",
                "host.docker.internal:7480"
            })
    void programsCallLoopbackByAnyLocalName(String host) throws Exception {
        assertThat(passes("127.0.0.1", "POST", Map.of("Host", host))).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "page.example.com:7480",
                "page.example.com.",
                "127.0.0.1.example.com",
                "localhost.example.com",
                "www.dev.example.org"
            })
    void aPublicNameIsRefusedOnLoopbackOnly(String host) throws Exception {
        assertThat(passes("127.0.0.1", "GET", Map.of("Host", host))).isFalse();
        assertThat(passes("192.0.2.1", "POST", Map.of("Host", host))).isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "Origin, http://page.example.com, false",
        "Origin, http://node:8080, false",
        "Origin, http://other-node:7480, false",
        "Origin, null, false",
        "Origin, http://node:7480, true",
        "Sec-Fetch-Site, cross-site, false",
        "Sec-Fetch-Site, same-site, false",
        "Sec-Fetch-Site, same-origin, true"
    })
    void pagesOfOtherOriginsMayLinkButChangeNothing(String header, String value, boolean may)
            throws Exception {
        Map<String, String> headers = Map.of("Host", "node:7480", header, value);
        assertThat(passes("192.0.2.1", "POST", headers)).isEqualTo(may);
        assertThat(passes("127.0.0.1", "DELETE", headers)).isEqualTo(may);
        assertThat(passes("127.0.0.1", "GET", headers)).isTrue();
    }
}
