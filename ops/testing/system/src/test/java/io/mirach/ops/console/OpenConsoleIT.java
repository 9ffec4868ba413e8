package io.mirach.ops.console;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;

import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.ColorScheme;
import io.mirach.ops.clients.Command;
import io.mirach.ops.clients.RealClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The console of an open cluster, in Chromium. */
class OpenConsoleIT extends ConsoleCases {
    @BeforeAll
    void start(@TempDir Path folder) throws IOException {
        form(folder, false);
        chromium = new Chromium(folder, List.of());
    }

    @Override
    ColorScheme colours() {
        return ColorScheme.LIGHT;
    }

    @Test
    void aVolumeLivesByKeyboardAlone() {
        live(Person.Way.KEYBOARD);
    }

    @Test
    void aVolumeLivesByTheCommandsThatFormsShow() {
        live(Person.Way.COMMAND);
    }

    @Test
    void aVolumeLivesByTheCurlCallsThatFormsShow() {
        live(Person.Way.CURL);
    }

    @Test
    @SuppressWarnings("try") // The guest only has to run.
    void theListDetachesAVolumeThatNobodyOrderedAsItsOwnPageDoes() {
        RealClient.require("qemu-io");
        cluster.mirach("volume create unordered --size 8MiB");
        String uri = cluster.nbdUri("unordered");
        try (Command.Running guest =
                        Command.of("qemu-io", "-f", "raw", "-c", "sleep 600000", uri).start();
                Tab tab = open()) {
            cluster.awaitOutput("gateway ls -o json", "unordered");
            new Person(tab, cluster, Person.Way.CLICKS)
                    .follow("Volumes")
                    .tick("Select unordered")
                    .choose("the selected volumes", "Detach")
                    .press("Detach");
            assertThat(tab.page.getByRole(AriaRole.ALERT)).containsText("is alive and holds");
        }
    }

    @Test
    void aVolumeIsBackedUpRestoredAndFollowed() throws IOException {
        Path store = cluster.prepareBackups();
        cluster.mirach("volume create saved --size 8MiB");
        try (Tab tab = open()) {
            Person clicking = new Person(tab, cluster, Person.Way.CLICKS);
            Person pasting = new Person(tab, cluster, Person.Way.COMMAND);
            tab.visit("/unprotected?q=saved", "Without backups");
            clicking.press("Schedule backups").send("Save");
            tab.shows("Nothing matches");
            clicking.follow("With backups")
                    .choose("nas/saved", "Restore")
                    .type("Name", "saved-look")
                    .send("Restore");
            tab.shows("Done");
            tab.visit("/volumes/saved", "saved");
            pasting.choose("nas/saved", "Edit backup schedule")
                    .type("Retention policy", "every 2d keep 1w1d")
                    .confirm("will be lost", "saved")
                    .send("Save");
            tab.shows("every 2d keep 8d");
            tab.shows("Grace period until");
            pasting.choose("nas/saved", "Restore").type("Name", "saved-too").send("Restore");

            tab.visit("/backup-policies", "Policies");
            clicking.press("New policy")
                    .type("Name", "gold")
                    .type("Tag", "backup=gold")
                    .type("Keep deleted volumes", "30d");
            tab.shows("Nothing expires now");
            clicking.send("Save");
            tab.shows("tag backup=gold");
            tab.shows("Deleted volumes: keep 30d");
            clicking.choose("gold", "Remove").send("Remove");
            tab.shows("No policies");

            Path away = Files.move(store, store.resolveSibling("unmounted"));
            tab.visit("/backups", "With backups");
            clicking.choose("nas/saved", "Back up now").send("Back up");
            tab.shows("Failing");
            tab.checkAccessibility();
            cluster.awaitOutput("status", "BACKUP_FAILING: the backup of saved");
            Files.move(away, store);
            pasting.choose("nas/saved", "Back up now").send("Back up");
            tab.lacks("Failing");

            cluster.mirach("standby create nas/saved --prefix far-");
            tab.visit("/standbys", "Standbys");
            clicking.press("Promote").confirm("will be missing", "far-saved");
            tab.page.keyboard().press("Enter");
            tab.shows("far-saved holds the backup of");
        }
    }

    @Test
    void theTrashCannotBeEmptiedWhileASearchHidesPartOfIt() {
        cluster.mirach("volume create rubbish --size 8MiB");
        cluster.paste("mirach volume rm rubbish", "rubbish");
        try (Tab tab = open()) {
            tab.visit("/trash?q=other", "Trash");
            tab.shows("Nothing matches");
            tab.lacks("Empty the trash");
            new Person(tab, cluster, Person.Way.CLICKS)
                    .follow("Clear the filters")
                    .press("Empty the trash")
                    .confirm("cannot be undone", "rubbish")
                    .send("Delete permanently");
        }
    }
}
