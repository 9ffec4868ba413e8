package io.mirach.ops.chaos.fault;

import io.mirach.ops.chaos.workload.Workload;
import io.mirach.ops.chaos.workload.registers.Holders;
import io.mirach.ops.chaos.workload.registers.RegistersWorkload;

/** The volume goes to other clients, while those before go on as if nothing had happened. */
final class TakeOver implements Fault {
    private interface Change {
        String make(Holders holders) throws InterruptedException;
    }

    private final String name;
    private final String description;
    private final Change change;

    private TakeOver(String name, String description, Change change) {
        this.name = name;
        this.description = description;
        this.change = change;
    }

    static Fault byAnother() {
        return new TakeOver(
                "take-over",
                "another client attaches; the fenced one keeps sending",
                Holders::takeOver);
    }

    static Fault byMigration() {
        return new TakeOver(
                "migrate",
                "two clients hold the volume, then one alone; the other keeps sending",
                Holders::migrate);
    }

    static Fault bySharing() {
        return new TakeOver(
                "share",
                "three clients share the volume from now on, or one of them is evicted and another joins",
                Holders::share);
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public String description() {
        return description;
    }

    @Override
    public Class<? extends Workload> needs() {
        return RegistersWorkload.class;
    }

    @Override
    public boolean suitsMoves() {
        return true;
    }

    @Override
    public String strike(Scene scene) throws InterruptedException {
        String what = change.make(scene.needed(RegistersWorkload.class).holders());
        // The fenced ones send, and their late copies arrive.
        scene.pause(1_000, 3_000);
        return what;
    }
}
