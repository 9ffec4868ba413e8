package io.mirach.admin.backup;

import io.mirach.model.Printable;
import java.util.Map;

/**
 * Says that the keys of an erasure are destroyed. All workers check that.
 *
 * @param answers what the holder of each key said to that
 */
public record DestroyedKeysRequest(Map<String, String> answers) {
    public DestroyedKeysRequest {
        answers = Map.copyOf(answers);
        answers.values().forEach(answer -> Printable.check("an answer", answer, 1000));
    }
}
