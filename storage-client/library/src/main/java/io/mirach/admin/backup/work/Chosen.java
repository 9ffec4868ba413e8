package io.mirach.admin.backup.work;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mirach.admin.backup.ChoiceView;
import io.mirach.model.backup.Backup;
import io.mirach.protocol.Json;
import java.util.List;

/** The answer to {@link BackupJob.Find}. */
public record Chosen(Backup backup, ChoiceView view) {
    private static final String VIEW = "choice";

    /** The backup's own fields, and one more for the view. */
    public JsonNode toJson() {
        return Json.mapper()
                .<ObjectNode>valueToTree(backup)
                .set(VIEW, Json.mapper().valueToTree(view));
    }

    public static Chosen fromJson(JsonNode json) {
        Backup backup = Json.mapper().convertValue(json, Backup.class);
        return new Chosen(backup, Json.mapper().convertValue(json.get(VIEW), ChoiceView.class));
    }

    public Chosen with(String name, List<String> moreWarnings) {
        return new Chosen(backup, view.with(name, moreWarnings));
    }
}
