package io.mirach.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.trust.Sha256;
import io.mirach.protocol.MirachException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class JoinCodeTest {
    private static final JoinCode CODE =
            new JoinCode(
                    "gateway",
                    Sha256.ofText("secret"),
                    Map.of(
                            "10.0.0.1:7480",
                            Sha256.ofText("a"),
                            "[fd00::2]:7480",
                            Sha256.ofText("b")));

    @Test
    void isReadAsMailLeavesIt() {
        String text = CODE.text();

        assertThat(
                        JoinCode.parse(
                                "gateway",
                                " "
                                        + text.substring(0, 70)
                                        + "\r\n\u00a0"
                                        + text.substring(70)
                                        + "\n"))
                .isEqualTo(CODE);
        assertThat(CODE.toString()).doesNotContain(CODE.secret());
    }

    @Test
    void everyPartOfOneAndEveryTypoIsRefused() {
        String text = CODE.text();
        for (int at = 0; at < text.length() - 1; at++) {
            String typo =
                    text.substring(0, at)
                            + (text.charAt(at) == 'x' ? 'y' : 'x')
                            + text.substring(at + 1);
            for (String wrong : List.of(text.substring(0, at), typo)) {
                assertThatThrownBy(() -> JoinCode.parse("gateway", wrong))
                        .isInstanceOf(MirachException.class)
                        .hasMessageContaining("no code");
            }
        }
    }

    @Test
    void oneOfAnotherKindSaysWhereItBelongs() {
        assertThatThrownBy(() -> JoinCode.parse("node", CODE.text()))
                .isInstanceOfSatisfying(
                        MirachException.class,
                        e -> assertThat(e.remedy()).isEqualTo("mirach gateway join"));
    }
}
