/*
 * RocksDB's CRC32C by the processor's instruction.
 *
 * RocksDB's Java package is built for any x86-64 processor, so it computes CRC32C from tables: 4.3 us per
 * 4 KiB, once when a block is flushed, once whenever it is read or moved. Preloaded into a node (see
 * bin/mirach), this function stands before RocksDB's own of the same name and takes 0.3 us. The checksums
 * are the same, so data may be used with it and without.
 *
 * Three runs of fixed length go through the instruction side by side, since each result takes three cycles
 * to come; their remainders are then moved to where they belong by a multiplication without carries. After
 * V. Gopal et al., "Fast CRC Computation for iSCSI Polynomial Using CRC32 Instruction", Intel, 2011.
 */
#include <nmmintrin.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <wmmintrin.h>

#define RUN_BYTES 1360 /* three of them fill the value of a block, but for a few bytes */
#define PAST_ONE_RUN 0x3f70cc6f  /* x^(8 * 1360 - 33) mod the polynomial, bits reversed */
#define PAST_TWO_RUNS 0x5aa1f3cf /* x^(8 * 2720 - 33) */

#define TARGET __attribute__((target("sse4.2,pclmul")))

static inline TARGET uint64_t next(uint64_t crc, const char *at) {
    uint64_t word;
    memcpy(&word, at, sizeof word);
    return _mm_crc32_u64(crc, word);
}

/* The remainder of what it was of, followed by so many zeroes as the factor stands for. */
static inline TARGET uint64_t moved(uint64_t crc, uint32_t factor) {
    __m128i product = _mm_clmulepi64_si128(_mm_cvtsi64_si128((int64_t)crc), _mm_cvtsi32_si128((int)factor), 0);
    return _mm_crc32_u64(0, (uint64_t)_mm_cvtsi128_si64(product));
}

/* rocksdb::crc32c::Extend(uint32_t, const char *, size_t) */
TARGET uint32_t _ZN7rocksdb6crc32c6ExtendEjPKcm(uint32_t before, const char *data, size_t bytes) {
    uint64_t crc = before ^ 0xffffffffu;
    for (; bytes >= 3 * RUN_BYTES; data += 3 * RUN_BYTES, bytes -= 3 * RUN_BYTES) {
        uint64_t second = 0;
        uint64_t third = 0;
        for (size_t i = 0; i < RUN_BYTES; i += 8) {
            crc = next(crc, data + i);
            second = next(second, data + RUN_BYTES + i);
            third = next(third, data + 2 * RUN_BYTES + i);
        }
        crc = moved(crc, PAST_TWO_RUNS) ^ moved(second, PAST_ONE_RUN) ^ third;
    }
    for (; bytes >= 8; data += 8, bytes -= 8) {
        crc = next(crc, data);
    }
    for (; bytes > 0; data++, bytes--) {
        crc = _mm_crc32_u8((uint32_t)crc, (uint8_t)*data);
    }
    return (uint32_t)crc ^ 0xffffffffu;
}
