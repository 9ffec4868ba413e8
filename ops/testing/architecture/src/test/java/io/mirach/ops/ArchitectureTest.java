package io.mirach.ops;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.library.dependencies.Slice;
import java.util.stream.Stream;

/** Which package may know which: the arrows of ARCHITECTURE.md. */
@AnalyzeClasses(packages = "io.mirach", importOptions = ImportOption.DoNotIncludeTests.class)
@ArchTag("slow")
class ArchitectureTest {
    /** What a package that contributes commands to the CLI may know of it. */
    private static final DescribedPredicate<JavaClass> COMMAND_CONTRACT =
            resideInAPackage("io.mirach.command");

    private static final String STORE = "io.mirach.server.store";
    private static final String CHAOS = "io.mirach.ops.chaos";
    private static final String CSI = "io.mirach.ops.csi";

    @ArchTest static final ArchRule modelKnowsNothing = knowsOnly("model");
    @ArchTest static final ArchRule scheduler = knowsOnly("protocol.scheduler");
    @ArchTest static final ArchRule protocol = knowsOnly("protocol", "model");
    @ArchTest static final ArchRule tls = knowsOnly("tls", "protocol", "model");
    @ArchTest static final ArchRule client = knowsOnly("client", "tls", "protocol", "model");
    @ArchTest static final ArchRule os = knowsOnly("os");

    @ArchTest
    static final ArchRule key = knowsOnly("key", "config", "os", "tls", "protocol", "model");

    @ArchTest static final ArchRule serving = knowsOnly("serving", "client", "os");

    @ArchTest
    static final ArchRule nbd = knowsOnly("nbd", "serving", "client", "protocol", "model");

    @ArchTest
    static final ArchRule nvme = knowsOnly("nvme", "serving", "os", "client", "protocol", "model");

    @ArchTest static final ArchRule config = knowsOnly("config", "tls", "protocol");

    @ArchTest
    static final ArchRule gateway =
            knowsOnly(
                    "gateway",
                    "backup",
                    "os",
                    "nbd",
                    "nvme",
                    "serving",
                    "client",
                    "admin",
                    "tls",
                    "config",
                    "metrics",
                    "protocol",
                    "model");

    @ArchTest
    static final ArchRule transfer =
            knowsOnly("transfer", "client", "admin", "config", "os", "tls", "protocol", "model");

    @ArchTest
    static final ArchRule workKnowsNoCommands =
            noClasses()
                    .that()
                    .resideInAnyPackage("io.mirach.transfer..", "io.mirach.backup..")
                    .should()
                    .dependOnClassesThat(resideInAnyPackage("io.mirach.cli..", "picocli.."));

    @ArchTest
    static final ArchRule awsSdkStaysInTheBackupStore =
            noClasses()
                    .that(not(resideInAPackage("io.mirach.backup.store..")))
                    // It makes the buckets of tests.
                    .and()
                    .doNotHaveFullyQualifiedName(CHAOS + ".cluster.S3Server")
                    .should()
                    .dependOnClassesThat(resideInAPackage("software.amazon.."));

    @ArchTest
    static final ArchRule backup =
            knowsOnly(
                    "backup",
                    "transfer",
                    "key",
                    "os",
                    "client",
                    "admin",
                    "config",
                    "tls",
                    "protocol",
                    "model");

    @ArchTest
    static final ArchRule backupHasNoCycles =
            slices().matching("io.mirach.backup.(*)..").should().beFreeOfCycles();

    @ArchTest static final ArchRule admin = knowsOnly("admin", "tls", "protocol", "model");

    @ArchTest static final ArchRule host = knowsOnly("host", "os", "tls", "protocol", "model");

    @ArchTest
    static final ArchRule cli =
            knowsOnly(
                    "cli",
                    "gateway",
                    "nbd",
                    "transfer",
                    "backup",
                    "key",
                    "os",
                    "admin",
                    "host",
                    "load",
                    "config",
                    "tls",
                    "protocol",
                    "model");

    /** The program finds its commands; it does not know them. */
    @ArchTest
    static final ArchRule cliKnowsNoCommands =
            noClasses()
                    .that()
                    .resideInAPackage("io.mirach.cli")
                    .should()
                    .dependOnClassesThat()
                    .resideInAPackage("io.mirach.cli.*..");

    @ArchTest
    static final ArchRule commandsKnowNoOtherRoom =
            slices().matching("io.mirach.cli.(*)..").should().notDependOnEachOther();

    @ArchTest static final ArchRule raftKnowsBytesAndNoVolumes = knowsOnly("raft");

    @ArchTest
    static final ArchRule serverKnowsNoGateway =
            noClasses()
                    .that()
                    .resideInAPackage("io.mirach.server..")
                    .should()
                    .dependOnClassesThat(
                            resideInAnyPackage(
                                    "io.mirach.nbd..",
                                    "io.mirach.nvme..",
                                    "io.mirach.gateway..",
                                    "io.mirach.serving..",
                                    "io.mirach.backup..",
                                    "io.mirach.transfer..",
                                    "io.mirach.cli.."));

    @ArchTest
    static final ArchRule ratisStaysBehindItsSeam =
            noClasses()
                    .that(not(resideInAPackage("io.mirach.raft.ratis..")))
                    .should()
                    .dependOnClassesThat(resideInAPackage("org.apache.ratis.."));

    @ArchTest
    static final ArchRule rocksDbStaysInTheStore =
            noClasses()
                    .that(not(resideInAPackage("io.mirach.server.store..")))
                    .should()
                    .dependOnClassesThat(resideInAPackage("org.rocksdb.."));

    @ArchTest
    static final ArchRule bouncyCastleOnlyIssues =
            noClasses()
                    .that(not(resideInAPackage("io.mirach.server.security")))
                    .should()
                    .dependOnClassesThat(resideInAPackage("org.bouncycastle.."));

    @ArchTest
    static final ArchRule nimbusOnlyForSingleSignOn =
            noClasses()
                    .that(not(resideInAPackage("io.mirach.server.admin.sso")))
                    .should()
                    .dependOnClassesThat(resideInAPackage("com.nimbusds.."));

    @ArchTest
    static final ArchRule jnaOnlyForDisks =
            noClasses()
                    .that(not(resideInAPackage("io.mirach.server.store.direct")))
                    .and()
                    .haveNameNotMatching("io\\.mirach\\.raft\\.(Linux|HugePages)")
                    .should()
                    .dependOnClassesThat(resideInAPackage("com.sun.jna.."));

    @ArchTest static final ArchRule serverHasNoCycles = hasNoCycles("server");

    /** Here a package counts as one with those below it. */
    @ArchTest
    static final ArchRule partsOfTheServerHaveNoCycles =
            slices().matching("io.mirach.server.(*)..").should().beFreeOfCycles();

    @ArchTest static final ArchRule raftHasNoCycles = hasNoCycles("raft");

    @ArchTest static final ArchRule storeFailure = partKnowsOnly(STORE, "failure");
    @ArchTest static final ArchRule storeFormat = partKnowsOnly(STORE, "format", "failure");
    @ArchTest static final ArchRule storeCache = partKnowsOnly(STORE, "cache", "format");
    @ArchTest static final ArchRule storeDirect = partKnowsOnly(STORE, "direct");
    @ArchTest static final ArchRule storeSpace = partKnowsOnly(STORE, "space");

    @ArchTest
    static final ArchRule storeRocks = partKnowsOnly(STORE, "rocks", "format", "space", "failure");

    @ArchTest
    static final ArchRule storeSegment =
            partKnowsOnly(
                    STORE, "segment", "direct", "cache", "rocks", "format", "space", "failure");

    @ArchTest
    static final ArchRule storeGarbage =
            partKnowsOnly(STORE, "garbage", "segment", "rocks", "format", "space", "failure");

    @ArchTest
    static final ArchRule storeDefrag =
            partKnowsOnly(
                    STORE, "defrag", "direct", "segment", "rocks", "format", "space", "failure");

    @ArchTest
    static final ArchRule storeRead =
            partKnowsOnly(
                    STORE, "read", "cache", "direct", "segment", "rocks", "format", "failure");

    @ArchTest
    static final ArchRule storeCopy =
            partKnowsOnly(STORE, "copy", "segment", "rocks", "format", "failure");

    @ArchTest
    static final ArchRule storeFormatIsPure =
            noClasses()
                    .that()
                    .resideInAPackage("io.mirach.server.store.format..")
                    .should()
                    .dependOnClassesThat(
                            resideInAnyPackage("org.rocksdb..", "java.io..", "java.nio.file.."));

    @ArchTest
    static final ArchRule metadataTrust = partKnowsOnly("io.mirach.server.metadata", "trust");

    @ArchTest
    static final ArchRule metadataAudit = partKnowsOnly("io.mirach.server.metadata", "audit");

    @ArchTest
    static final ArchRule metadataEvent = partKnowsOnly("io.mirach.server.metadata", "event");

    @ArchTest
    static final ArchRule metadataAlert = partKnowsOnly("io.mirach.server.metadata", "alert");

    @ArchTest
    static final ArchRule mailLibraryOnlySendsAlerts =
            noClasses()
                    .that(not(resideInAPackage("io.mirach.server.alert")))
                    .should()
                    .dependOnClassesThat(
                            resideInAnyPackage("jakarta.mail..", "org.eclipse.angus.."));

    @ArchTest static final ArchRule metrics = knowsOnly("metrics");

    @ArchTest static final ArchRule load = knowsOnly("load", "model");

    @ArchTest
    static final ArchRule placementIsPure =
            noClasses()
                    .that()
                    .resideInAPackage("io.mirach.server.placement..")
                    .should()
                    .dependOnClassesThat(
                            resideInAnyPackage(
                                    "java.io..",
                                    "java.nio..",
                                    "java.net..",
                                    "java.time..",
                                    "io.netty..",
                                    "io.mirach.raft..",
                                    "io.mirach.protocol.scheduler..",
                                    "io.mirach.client.."))
                    .orShould()
                    .callMethod(System.class, "currentTimeMillis")
                    .orShould()
                    .callMethod(System.class, "nanoTime");

    @ArchTest static final ArchRule simulatedCodeUsesTheScheduler = SchedulerRules.IS_USED;

    @ArchTest static final ArchRule onlyTestsReplaceTheScheduler = SchedulerRules.IS_NOT_REPLACED;

    @ArchTest
    static void onlyARequestHasAConstructorThatOmitsAField(JavaClasses all) {
        RecordConstructorsTest.onlyARequestHasAConstructorThatOmitsAField(all);
    }

    @ArchTest
    static final ArchRule nothingSleeps =
            noClasses()
                    .should()
                    .callMethod(Thread.class, "sleep", long.class)
                    .orShould()
                    .callMethod(Thread.class, "sleep", long.class, int.class);

    @ArchTest
    static final ArchRule opsHasNoCycles =
            slices().matching("io.mirach.ops.(**)").should().beFreeOfCycles();

    @ArchTest static final ArchRule chaosHistory = partKnowsOnly(CHAOS, "history");
    @ArchTest static final ArchRule chaosCluster = partKnowsOnly(CHAOS, "cluster", "history");

    @ArchTest
    static final ArchRule chaosWorkload = partKnowsOnly(CHAOS, "workload", "cluster", "history");

    @ArchTest
    static final ArchRule grpcIsForCsiAlone =
            noClasses()
                    .that(not(resideInAPackage(CSI + "..")))
                    .should()
                    .dependOnClassesThat(resideInAnyPackage("io.grpc..", "com.google.protobuf.."));

    @ArchTest
    static final ArchRule csi =
            knowsOnly(
                    "ops.csi",
                    "ops.storagepod",
                    "admin",
                    "host",
                    "cli",
                    "config",
                    "os",
                    "tls",
                    "protocol",
                    "model");

    @ArchTest static final ArchRule csiRpc = partKnowsOnly(CSI, "rpc", "wire");
    @ArchTest static final ArchRule csiController = partKnowsOnly(CSI, "controller", "rpc", "wire");
    @ArchTest static final ArchRule csiNode = partKnowsOnly(CSI, "node", "rpc", "wire");

    /** No cycle among a package and all those below it. */
    private static ArchRule hasNoCycles(String name) {
        return slices().matching("io.mirach.(**)")
                .that(
                        DescribedPredicate.<Slice>describe(
                                "are in " + name, slice -> slice.getNamePart(1).startsWith(name)))
                .should()
                .beFreeOfCycles();
    }

    /**
     * Of a package's parts, one may know itself and the named ones, but neither the others nor what
     * else the module has.
     */
    private static ArchRule partKnowsOnly(String whole, String name, String... others) {
        String[] known =
                Stream.concat(Stream.of(name), Stream.of(others))
                        .map(part -> whole + "." + part + "..")
                        .toArray(String[]::new);
        String module = whole.substring(0, whole.lastIndexOf('.')) + "..";
        return noClasses()
                .that()
                .resideInAPackage(known[0])
                .should()
                .dependOnClassesThat(
                        resideInAPackage(module)
                                .and(not(resideInAnyPackage(known)))
                                .as("classes outside " + String.join(", ", known)));
    }

    /** A package may know itself, the named ones, and what a contributed command needs. */
    private static ArchRule knowsOnly(String name, String... others) {
        String[] known = new String[others.length + 1];
        known[0] = "io.mirach." + name + "..";
        for (int i = 0; i < others.length; i++) {
            known[i + 1] = "io.mirach." + others[i] + "..";
        }
        DescribedPredicate<JavaClass> unknown =
                resideInAPackage("io.mirach..")
                        .and(not(resideInAnyPackage(known)))
                        .and(not(COMMAND_CONTRACT))
                        .as("classes outside " + String.join(", ", known));
        return noClasses()
                .that()
                .resideInAPackage("io.mirach." + name + "..")
                .should()
                .dependOnClassesThat(unknown);
    }
}
