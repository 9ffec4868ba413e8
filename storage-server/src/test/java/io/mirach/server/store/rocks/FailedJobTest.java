package io.mirach.server.store.rocks;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.server.store.failure.StoreException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

class FailedJobTest {
    private static RocksDBException ioError(Status.SubCode subCode, String text) {
        return new RocksDBException(text, new Status(Status.Code.IOError, subCode, text));
    }

    @ParameterizedTest
    @CsvSource({
        "Too many open files, SHORTAGE",
        "Too many open files in system, SHORTAGE",
        "Cannot allocate memory, SHORTAGE",
        "Input/output error, UNREADABLE"
    })
    void aFileIsNotDamagedByWhatTheProcessLacks(String why, FailedJob.Kind kind) {
        RocksDBException error =
                ioError(
                        Status.SubCode.None,
                        "While open a file for random read: /d/000012.sst: " + why);
        assertThat(FailedJob.compaction("pg", error).kind()).isEqualTo(kind);
        assertThat(StoreException.ofRead("read", error).isCorruption())
                .isEqualTo(kind == FailedJob.Kind.UNREADABLE);
    }

    @ParameterizedTest
    @CsvSource({"000012.sst, SHORTAGE", "MANIFEST-000005, FATAL", "000013.dbtmp, FATAL"})
    void aFullDiskIsHarmlessOnlyForACompactionsOwnFiles(String file, FailedJob.Kind kind) {
        String text = "While appending to file: /d/" + file + ": No space left on device";
        assertThat(FailedJob.compaction("pg", ioError(Status.SubCode.NoSpace, text)).kind())
                .isEqualTo(kind);
    }
}
