package io.mirach.ops.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.options.AriaRole;

/** The forms of a closed cluster that a {@link VolumeLife} does not pass. */
final class OtherForms {
    private final Tab tab;
    private final ConsoleCluster cluster;
    private final Person person;

    OtherForms(Tab tab, ConsoleCluster cluster, Person.Way way) {
        this.tab = tab;
        this.cluster = cluster;
        this.person = new Person(tab, cluster, way);
    }

    void use() {
        String one = person.own("one");
        String two = person.own("two");
        cluster.mirach("volume create " + one + " --size 8MiB");
        cluster.mirach("volume create " + two + " --size 8MiB");
        ofMany(one, two);
        ofSnapshot(one);
        ofVolume(two);
        ofAccess(person.own("web"));
        ofPool(person.own("fast"));
        ofNode();
    }

    private void ofMany(String one, String two) {
        person.follow("Volumes").tick("Select " + one).tick("Select " + two);
        person.press("Snapshot").type("Name", "both").send("Take snapshot");
        person.press("Edit tags").type("Tags to set", "env=a, b").send("Save");
        person.choose("the selected volumes", "Edit QoS limits")
                .type("Read IOPS", "123")
                .type("Write bandwidth per second", "20MiB")
                .send("Save");
        assertThat(cluster.mirach("volume show " + two + " -o json"))
                .contains("\"a, b\"", ": 123,", ": 20971520");
    }

    private void ofSnapshot(String volume) {
        tab.visit("/volumes/" + volume, volume);
        person.choose("snapshot both", "Protect").send("Protect");
        tab.shows("protected");
        person.choose("snapshot both", "Unprotect").send("Unprotect");
        tab.lacks("protected");
        person.choose("snapshot both", "Delete snapshot")
                .confirm("will be lost", "both")
                .send("Delete");
        tab.shows("None yet");
    }

    private void ofVolume(String volume) {
        tab.visit("/volumes/" + volume, volume);
        person.press("Resize").type("Size", "4MiB").confirm("will be lost", volume).send("Resize");
        tab.shows("of 4 MiB");
        String renamed = person.own("new");
        person.choose(volume, "Rename").type("Name", renamed).send("Rename");
        tab.visit("/volumes/" + renamed, renamed);
        person.press("Edit schedule").confirm("will be lost", renamed).send("Save");
        tab.shows("kept for 30d");
    }

    private void ofAccess(String name) {
        person.follow("Projects and access")
                .press("Create project")
                .type("Name", name)
                .type("Provisioned size", "3GiB")
                .send("Create");
        tab.shows("of 3 GiB");
        person.choose(name, "Remove").send("Remove");
        tab.lacks(name);
        person.follow("Users and tokens")
                .press("Create token")
                .type("Name", name)
                .send("Create token");
        person.choose(name, "Revoke").confirm("never trusted again", name).send("Revoke");
        tab.lacks(name);
    }

    private void ofPool(String pool) {
        tab.visit("/pools", "Pools");
        person.press("Create pool").type("Name", pool).type("Placement groups", "1").send("Create");
        tab.shows(pool);
        tab.lacks("Not ready");
        person.follow("Projects and access")
                .choose("default", "Edit quota")
                .type("Size in pool " + pool, "7GiB")
                .send("Save");
        tab.shows(pool + ": 0 B of 7 GiB");
        String volume = person.own("pooled");
        person.follow("Volumes").press("Create volume").type("Name", volume).type("Size", "8MiB");
        tab.named(AriaRole.COMBOBOX, "Pool").selectOption(pool);
        person.send("Create");
        tab.visit("/volumes/" + volume, volume);
        tab.shows(pool);
        person.follow("Nodes").press("Pause rebalancing").send("Pause");
        ofMove(volume, person.own("spare"));
        person.follow("Nodes").press("Resume rebalancing").send("Resume");
        tab.shows("Pause rebalancing");
    }

    /** While rebalancing is paused, so that the move lasts. */
    private void ofMove(String volume, String spare) {
        tab.visit("/volumes/" + volume, volume);
        person.choose(volume, "Move to another pool").send("Move");
        tab.shows("Waiting: rebalancing is paused");
        person.press("Cancel move").send("Move back");
        tab.lacks("Moving to another pool");
        cluster.mirach("pool create " + spare + " --placement-groups 1");
        tab.visit("/pools", "Pools");
        person.choose(spare, "Remove").send("Remove");
        tab.lacks(spare);
    }

    private void ofNode() {
        // Orders may be refused while the meta leader hands over.
        String node =
                cluster.mirach("cluster show -o yaml").contains("metaLeader: node-3")
                        ? "node-2"
                        : "node-3";
        person.follow("Nodes").choose(node, "Start maintenance").send("Start maintenance");
        tab.shows("In maintenance");
        person.choose(node, "End maintenance").send("End maintenance");
        tab.lacks("In maintenance");
    }
}
