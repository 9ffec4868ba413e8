package io.mirach.server.admin.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.protocol.MirachException;
import java.util.List;
import org.junit.jupiter.api.Test;

class QueryTest {
    private static Query query(String raw) {
        return new Query(
                raw, List.of(Parameter.NOW, Parameter.ID, Parameter.WAIT, Parameter.AFTER));
    }

    @Test
    void booleansAreReadAsOtherLanguagesWriteThem() {
        for (String yes : List.of("true", "True", "TRUE", "1", "yes", "on", "1&now=true")) {
            query("now=" + yes).requireUnderstood();
            assertThat(query("now=" + yes).isSet(Parameter.NOW)).as(yes).isTrue();
        }
        for (String no : List.of("false", "False", "0", "no", "off")) {
            query("now=" + no).requireUnderstood();
            assertThat(query("now=" + no).isSet(Parameter.NOW)).as(no).isFalse();
        }
        assertThat(query("wait=True").patience()).hasSeconds(60);
        assertThat(query("wait=1").patience()).hasSeconds(1);
    }

    @Test
    void whatCouldMeanTwoThingsIsNotUnderstood() {
        for (String raw :
                List.of(
                        "Id=1",
                        "id=",
                        "id=%zz",
                        "%zz",
                        "=1",
                        "id=1&id=2",
                        "id=1;now=1",
                        "now",
                        "now=2",
                        "wait=soon")) {
            assertThatThrownBy(query(raw)::requireUnderstood, "%s", raw)
                    .isInstanceOf(MirachException.class);
        }
    }

    @Test
    void theLeaderGetsOneSpelling() {
        assertThat(query("now=True&&after=a|b%3A1&x=%").encoded())
                .isEqualTo("?now=true&after=a%7Cb%3A1&x=%25");
        assertThat(query("").encoded()).isEmpty();
    }
}
