package io.mirach.ops.console;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.options.AriaRole;

/** A volume from its creation to its end, through the console's forms. */
final class VolumeLife {
    private final Tab tab;
    private final ConsoleCluster cluster;
    private final Person person;
    private final String volume;
    private final String clone;

    VolumeLife(Tab tab, ConsoleCluster cluster, Person.Way way) {
        this.tab = tab;
        this.cluster = cluster;
        this.person = new Person(tab, cluster, way);
        this.volume = person.own("db");
        this.clone = person.own("copy");
    }

    void live() {
        createAndResize();
        attachAndDetach();
        detachAHost();
        snapshotRollBackAndClone();
        deleteAndRestore();
    }

    private void createAndResize() {
        person.follow("Volumes")
                .press("Create volume")
                .type("Name", volume)
                .type("Size", "8Mi")
                .type("Tags", "a=it's $0")
                .send("Create");
        open(volume);
        tab.shows("a=it's $0");
        person.press("Resize").type("Size", "+8M").send("Resize");
        tab.shows("of 16 MiB");
    }

    private void attachAndDetach() {
        person.press("Attach").send("Attach");
        tab.shows("nbd+unix:///" + volume);
        assertThat(cluster.mirach("gateway ls -o json")).contains(volume);
        person.press("Detach").send("Detach");
        tab.shows("This volume is not attached");
    }

    private void detachAHost() {
        String host = "nqn.2026-01.com.example:host7";
        cluster.orderForHost(volume, host);
        cluster.awaitOutput("attachment ls", " optimized");
        tab.lookAgain();
        tab.shows(host);
        tab.shows("Optimized");
        person.press("Detach host").confirm("is fenced", volume).send("Detach");
        tab.shows("This volume is not attached");
    }

    private void snapshotRollBackAndClone() {
        person.press("Snapshot").type("Name", "first").send("Take snapshot");
        person.choose("snapshot first", "Roll back")
                .type("Keep the present state as", "kept")
                .send("Roll back");
        assertThat(tab.named(AriaRole.BUTTON, "Actions for snapshot kept")).isVisible();
        person.choose("snapshot first", "Clone").type("Name", clone).send("Clone");
        open(clone);
        tab.shows(volume + "@first");
        person.choose(clone, "Delete")
                .tick("Delete permanently, bypassing the trash")
                .confirm("cannot be undone", clone)
                .send("Delete");
    }

    private void deleteAndRestore() {
        open(volume);
        person.choose(volume, "Delete").confirm("2 snapshots", volume).send("Delete");
        assertThat(cluster.mirach("trash ls")).contains(volume).doesNotContain(clone);
        person.follow("Volumes").follow("Trash").press("Restore").send("Restore");
        open(volume);
        assertThat(cluster.mirach("snapshot ls " + volume)).contains("first", "kept");
    }

    private void open(String name) {
        cluster.awaitOutput("volume show " + name + " -o json", "\"AVAILABLE\"");
        person.follow("Volumes").follow(name);
        assertThat(tab.named(AriaRole.HEADING, name)).isVisible();
    }
}
