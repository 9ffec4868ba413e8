package io.mirach.ops;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.lang.ArchRule;
import java.util.regex.Pattern;

/** Keeps nodes and clients fit for the simulation; see {@code docs/internals/simulation.md}. */
final class SchedulerRules {
    // The simulation runs none of these: they are about sockets, HTTP, or the process.
    // CopiedSegment runs its task itself before it waits for it.
    private static final String NOT_SIMULATED =
            String.join(
                    "|",
                    "BusyPoll",
                    "NodeConnection",
                    "NodeConnections",
                    "OwnAddresses",
                    "LeaderForwarding",
                    "NodeFormation",
                    "NodeStartCommand",
                    "CopiedSegment");

    static final ArchRule IS_USED =
            noClasses()
                    .that()
                    .resideInAnyPackage("io.mirach.server..", "io.mirach.client..")
                    .and()
                    .haveNameNotMatching(".*\\.(" + NOT_SIMULATED + ")(\\$.*)?")
                    .should()
                    .accessTargetWhere(
                            isOneOf(
                                    "java",
                                    "System.(nanoTime|currentTimeMillis)",
                                    "(Instant|\\w*Date\\w*).now",
                                    "Clock.system\\w*",
                                    "Thread.(<init>|start|join|sleep)",
                                    "Executors.new\\w+",
                                    "(\\w*ThreadPoolExecutor|ForkJoinPool|Timer).<init>",
                                    "\\w*Future\\w*.(get|join|orTimeout|completeOnTimeout|delayedExecutor)",
                                    "Object.wait",
                                    "TimeUnit.(sleep|timed\\w+)",
                                    "LockSupport.park\\w*",
                                    "(CountDownLatch|Condition).await\\w*",
                                    "Semaphore.acquire\\w*",
                                    "\\w*BlockingQueue.(take|put)",
                                    "ThreadLocalRandom.current",
                                    "Random.<init>",
                                    "Math.random",
                                    "UUID.randomUUID"))
                    .orShould()
                    .accessTargetWhere(
                            DescribedPredicate.<JavaAccess<?>>describe(
                                    "the common pool",
                                    access ->
                                            access.getTarget()
                                                    .getFullName()
                                                    .matches(
                                                            "java.util.concurrent.Complet\\w+.\\w+Async(?!.*Executor).*")))
                    .as(
                            "nodes and clients take time, threads, waits and randomness from the Scheduler");

    static final ArchRule IS_NOT_REPLACED =
            noClasses()
                    .should()
                    .accessTargetWhere(isOneOf("io.mirach", "(Scheduler|FileStores).replace"));

    private SchedulerRules() {}

    private static DescribedPredicate<JavaAccess<?>> isOneOf(String root, String... members) {
        Pattern any = Pattern.compile(String.join("|", members));
        return DescribedPredicate.describe(
                any.pattern(),
                access ->
                        access.getTargetOwner().getName().startsWith(root)
                                && any.matcher(
                                                access.getTargetOwner().getSimpleName()
                                                        + "."
                                                        + access.getName())
                                        .matches());
    }
}
