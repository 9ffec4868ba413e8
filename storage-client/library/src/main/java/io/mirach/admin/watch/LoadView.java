package io.mirach.admin.watch;

/**
 * What clients did per second, as the nodes see it.
 *
 * @param writeIops with zeroes and discards
 * @param p99Ms 99 of 100 reads and writes were answered within this time; 0 without any
 */
public record LoadView(
        double readIops,
        double writeIops,
        double readBytesPerSecond,
        double writeBytesPerSecond,
        double p99Ms) {
    public static final LoadView IDLE = new LoadView(0, 0, 0, 0, 0);

    public LoadView {
        // Further digits would triple the size of an hour's answer.
        readIops = thousandths(readIops);
        writeIops = thousandths(writeIops);
        readBytesPerSecond = Math.rint(readBytesPerSecond);
        writeBytesPerSecond = Math.rint(writeBytesPerSecond);
        p99Ms = thousandths(p99Ms);
    }

    private static double thousandths(double value) {
        return Math.rint(value * 1000) / 1000;
    }

    public double iops() {
        return readIops + writeIops;
    }

    /** Percentiles cannot be added. The higher one is a bound for both. */
    public LoadView plus(LoadView other) {
        return new LoadView(
                readIops + other.readIops,
                writeIops + other.writeIops,
                readBytesPerSecond + other.readBytesPerSecond,
                writeBytesPerSecond + other.writeBytesPerSecond,
                Math.max(p99Ms, other.p99Ms));
    }

    /** With its rates multiplied. */
    public LoadView times(double factor) {
        return new LoadView(
                factor * readIops,
                factor * writeIops,
                factor * readBytesPerSecond,
                factor * writeBytesPerSecond,
                p99Ms);
    }
}
