package io.mirach.ops.chaos.cluster;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The small guest of {@code ops/testing/guest} in QEMU, with an NVMe/TCP client and a shell that
 * runs what it is sent. Confined to one thread, except {@link #close}.
 */
public final class Guest implements AutoCloseable {
    /** Each is a network of its own, so that paths can be cut one by one. */
    public static final int CARDS = 2;

    /** The kernel of trixie-backports. */
    public static final String NEWEST = "newest";

    /** Options of the kernel that leave out its hardening and self-tests: half of a boot. */
    public static final String QUICK_BOOT =
            "mitigations=off cryptomgr.notests init_on_alloc=0 nokaslr rodata=off"
                    + " initcall_blacklist=load_system_certificate_list,ftrace_check_for_weak_functions";

    /** QEMU's model. Without RDRAND, Linux spins for seconds to gather entropy. */
    public static final String CPU = "qemu64,+rdrand";

    private static final String EXIT = "MIRACH-GUEST exit ";

    private record Answer(String exitCode, String output) {}

    private final Path transcript;
    private final Path console;
    private final Process qemu;
    // One at most: a command is sent when the one before is answered.
    private final BlockingQueue<Answer> answers = new LinkedBlockingQueue<>();
    private boolean booted;

    /**
     * Begins to boot.
     *
     * @param kernel as {@code ops/testing/guest/kernel} takes it
     */
    Guest(Path folder, String name, String kernel) {
        this.transcript = folder.resolve(name + ".log");
        this.console = folder.resolve(name + ".console");
        String initramfs = folder.resolve(name + ".cpio").toString();
        Shell.run(script("make-initramfs.sh"), kernel, initramfs, "nvme");
        String image = Shell.run(script("kernel"), kernel).strip();
        // Two CPUs give two I/O queues. With a thread each, one would spin while a busy host stops
        // the other.
        String machine =
                "qemu-system-x86_64 -accel tcg,thread=single -m 512 -smp 2 -no-reboot -display none";
        List<String> words = new ArrayList<>(List.of(machine.split(" ", -1)));
        words.addAll(List.of("-cpu", CPU, "-vga", "none", "-kernel", image, "-initrd", initramfs));
        // A busy host stops the emulated CPUs. The kernel would take its timers for broken, and
        // warn of late interrupts, a skewed clock and slow work items.
        String timers =
                "no_timer_check highres=off tsc=nowatchdog workqueue.cpu_intensive_thresh_us=0";
        String options = "console=ttyS0 quiet panic=-1 mirach.step=obey " + timers + tscRate();
        words.addAll(List.of("-append", options + " " + QUICK_BOOT));
        words.addAll(List.of("-serial", "file:" + console, "-serial", "stdio"));
        for (int card = 0; card < CARDS; card++) {
            words.addAll(List.of("-nic", "user,model=virtio-net-pci,net=10.0." + card + ".0/24"));
        }
        try {
            this.qemu = new ProcessBuilder(words).redirectErrorStream(true).start();
        } catch (IOException e) {
            throw new ChaosException("QEMU cannot be started: " + e.getMessage(), e);
        }
        Thread listener = new Thread(this::listen, "guest");
        listener.setDaemon(true);
        listener.start();
    }

    /**
     * The guest's time stamp counter is this machine's. A guest that is stopped while it measures
     * the rate gets a clock that runs many times too fast. On x86, BogoMIPS is twice that rate.
     */
    private static String tscRate() {
        try (Stream<String> lines = Files.lines(Path.of("/proc/cpuinfo"))) {
            return lines.filter(line -> line.startsWith("bogomips"))
                    .findFirst()
                    .map(line -> Double.parseDouble(line.substring(line.indexOf(':') + 1)))
                    .map(bogoMips -> " tsc_early_khz=" + Math.round(500 * bogoMips))
                    .orElse("");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String script(String name) {
        return Path.of(System.getProperty("mirach.home"), "chaos", "guest", name).toString();
    }

    /** Why no guest with that kernel can run here; empty if one can. May install the newest. */
    public static Optional<String> unavailable(String kernel) {
        return Stream.of("qemu-system-x86_64", "busybox", "cpio", "xz", "nvme", "fio", "mkfs.xfs")
                .filter(program -> !isInstalled(program))
                .findFirst()
                .map(program -> program + " is not installed")
                .or(
                        () ->
                                Optional.of(Shell.tryFor(script("kernel"), kernel))
                                        .filter(found -> found.exitCode() != 0)
                                        .map(found -> found.output().strip()));
    }

    private static boolean isInstalled(String program) {
        return Shell.tryFor("sh", "-c", "PATH=$PATH:/usr/sbin:/sbin; command -v " + program)
                        .exitCode()
                == 0;
    }

    /** What stands for this machine's 127.0.0.1 on a card, and routes to its other addresses. */
    public static String router(int card) {
        return "10.0." + card + ".2";
    }

    private void listen() {
        StringBuilder output = new StringBuilder();
        try (BufferedReader lines = qemu.inputReader(StandardCharsets.UTF_8)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                if (line.startsWith(EXIT)) {
                    answers.add(
                            new Answer(line.substring(EXIT.length()), output.toString().strip()));
                    output.setLength(0);
                } else {
                    output.append(line).append('\n');
                }
            }
        } catch (IOException closed) {
            output.append(closed);
        }
        answers.add(new Answer("unknown", "QEMU has ended; see " + console + "\n" + output));
    }

    /**
     * Runs one line in {@code sh -e}, and returns what it printed. Fails with {@link
     * ChaosException} unless that ends with 0, and in time.
     */
    public String run(String line) throws InterruptedException {
        if (!booted) {
            awaitAnswer("its boot");
            booted = true;
        }
        note("$ " + line);
        try {
            qemu.getOutputStream().write((line + "\n").getBytes(StandardCharsets.UTF_8));
            qemu.getOutputStream().flush();
        } catch (IOException e) {
            throw new ChaosException("QEMU has ended; see " + console, e);
        }
        return awaitAnswer("'" + line + "'");
    }

    private String awaitAnswer(String what) throws InterruptedException {
        Answer answer = answers.poll(Cluster.LIMIT.toSeconds(), TimeUnit.SECONDS);
        if (answer == null) {
            throw new ChaosException("the guest hangs in " + what + "; see " + console);
        }
        note(answer.output());
        if (!answer.exitCode().equals("0")) {
            throw new ChaosException("the guest failed in " + what + ": " + answer.output());
        }
        return answer.output();
    }

    private void note(String text) {
        try {
            Files.writeString(
                    transcript,
                    "%1$tT.%1$tL %2$s%n".formatted(LocalTime.now(ZoneId.systemDefault()), text),
                    StandardOpenOption.CREATE,
                    StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        qemu.destroyForcibly().onExit().join();
    }
}
