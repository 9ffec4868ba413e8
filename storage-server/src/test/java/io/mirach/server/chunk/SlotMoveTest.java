package io.mirach.server.chunk;

import static io.mirach.server.chunk.Commands.BLOCKS_PER_EXTENT;
import static io.mirach.server.chunk.Commands.EPOCH;
import static io.mirach.server.chunk.Commands.EXTENT_BYTES;
import static io.mirach.server.chunk.Commands.HEAD;
import static io.mirach.server.chunk.Commands.PG;
import static io.mirach.server.chunk.Commands.VOLUME;
import static io.mirach.server.chunk.Commands.order;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.BlockRange;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Slot;
import io.mirach.model.VolumeKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.cluster.SlotOrder;
import io.mirach.protocol.data.BlockStatusRequest;
import io.mirach.server.recovery.SlotClaims;
import io.mirach.server.store.StoreTampering;
import io.mirach.server.store.copy.BlockCopy;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.format.LayerWork;
import io.mirach.server.store.format.MoveCursor;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class SlotMoveTest extends TwoGroups {
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void laterRoundsBringWritesAndDiscards(boolean hasJournal) {
        write(source, BLOCK, 1);
        write(source, BLOCK + 1, 2);
        inBoth(() -> Commands.seal(HEAD, SECOND, HEAD.value()));
        write(source, BLOCK + 2, 3);
        begin();
        ok(target, pages().round());
        write(source, BLOCK, 4);
        write(source, BLOCK + 1, 0);
        write(source, BLOCK + 2, 0);
        if (!hasJournal) {
            source.loseJournal();
        }
        assertThat(pages().difference()).isEmpty();
        target.restart();
        cutOver();

        assertThat(IntStream.range(0, 3).map(i -> read(target, HEAD, BLOCK + i)))
                .containsExactly(1, 2, 0);
        assertThat(IntStream.range(0, 3).map(i -> read(target, SECOND, BLOCK + i)))
                .containsExactly(4, 0, 0);
    }

    @Test
    void aRoundWithMoreExtentsThanOneListingHasThemAll() {
        List<Long> blocks =
                LongStream.range(0, 4200)
                        .map(i -> BLOCK + i * Slot.COUNT * BLOCKS_PER_EXTENT)
                        .boxed()
                        .toList();
        begin();
        for (int value = 1; value <= 2; value++) {
            List<ByteBuf> writes = new ArrayList<>();
            for (long block : blocks) {
                writes.add(writing(source, block, value, ++sequence));
            }
            ok(source, writes);
            ok(target, pages().round());
        }
        cutOver();

        assertThat(blocks).allMatch(block -> read(target, HEAD, block) == 2);
    }

    @Test
    void aMergePausesAndThenKeepsWhatHasArrivedBehindItsCursor() {
        inBoth(() -> Commands.seal(HEAD, SECOND, HEAD.value()));
        write(source, BLOCK, 7);
        IntStream.range(0, 3).forEach(i -> write(target, 2 * BLOCKS_PER_EXTENT + i, 1));
        inBoth(() -> Commands.seal(SECOND, THIRD, SECOND.value()));
        inBoth(() -> Commands.keep(SECOND.value(), SECOND.value()));
        ok(target, merging(0));
        begin();

        assertThat(code(source, merging(0))).isEqualTo(ErrorCode.CONFLICT);
        cutOver();
        ok(target, placing(0b110), purging(HEAD));
        while (target.machine.hasLayer(SECOND)) {
            ok(
                    target,
                    merging(
                            target.machine
                                    .tables()
                                    .layer(HEAD)
                                    .orElseThrow()
                                    .work()
                                    .orElseThrow()
                                    .nextBlock()));
        }
        assertThat(read(target, SECOND, BLOCK)).isEqualTo(7);
    }

    @Test
    void aPausedFlattenCopiesWhatHasArrivedBehindItsCursor() {
        write(source, BLOCK, 7);
        IntStream.range(0, 3).forEach(i -> write(target, 2 * BLOCKS_PER_EXTENT + i, 1));
        inBoth(() -> Commands.seal(HEAD, SECOND, HEAD.value()));
        ok(source, opening(CLONE, CLONE_HEAD, Optional.of(HEAD.value()), 0, 1));
        ok(target, opening(CLONE, CLONE_HEAD, Optional.of(HEAD.value()), 2));
        Supplier<Optional<LayerWork>> work =
                () -> target.machine.tables().layer(CLONE_HEAD).orElseThrow().work();
        Runnable step =
                () ->
                        ok(
                                target,
                                ChunkCommandCodec.encode(
                                        new ChunkCommand.CopyParents(
                                                CLONE_HEAD,
                                                work.get().orElseThrow().nextBlock(),
                                                1),
                                        ByteBufAllocator.DEFAULT));
        code(target, order(new GroupOrder.Flatten(PG, CLONE)));
        step.run();
        assertThat(SimulatedChunks.volumesOf(target.machine).get(CLONE).origin())
                .hasValueSatisfying(origin -> assertThat(origin.flattens()).isTrue());

        ok(
                source,
                order(
                        new SlotOrder.BeginMove(
                                PG, VOLUME, MOVE, false, 0b011, MOVING, List.of(VOLUME, CLONE))));
        ok(
                target,
                order(
                        new SlotOrder.BeginMove(
                                PG, VOLUME, MOVE, true, 0b100, MOVING, List.of(VOLUME, CLONE))));
        cutOver();
        ok(target, placing(0b110), purging(HEAD));
        while (work.get().isPresent()) {
            step.run();
        }
        assertThat(target.machine.store().extent(CLONE_HEAD, 1, BLOCKS_PER_EXTENT))
                .hasValueSatisfying(record -> assertThat(record.present().cardinality()).isOne());
    }

    @Test
    void aRepairFromBeforeALayerWasMadeAnewIsOutdated() {
        write(source, BLOCK, 7);
        BlockCopy copy = source.machine.copy(HEAD, BLOCK).orElseThrow();
        ok(source, placing(0));

        assertThat(source.machine.repair(copy)).isCompletedWithValue(Repair.OUTDATED);
    }

    @Test
    void reportsCountAMovingBlockInOneGroupAndDisksInBoth() {
        write(source, BLOCK, 1);
        begin();
        ok(target, pages().round());

        assertThat(stored(source.machine.countStored().ofServedSlots())).isEqualTo(4096);
        assertThat(stored(target.machine.countStored().ofServedSlots())).isZero();
        assertThat(stored(target.machine.countStored())).isEqualTo(4096);
    }

    private static long stored(StoredCount count) {
        assertThat(count.step(100)).isTrue();
        return count.shares().get(VOLUME).totalBytes();
    }

    @Test
    void aLatePageChangesNothing() {
        write(source, BLOCK, 1);
        begin();
        List<ByteBuf> late = pages().round();
        ok(target, pages().round());
        write(source, BLOCK, 2);
        ok(target, pages().round());

        assertThat(target.apply(late))
                .extracting(ChunkReply::code)
                .containsOnly(ErrorCode.STALE_SEQUENCE);
        cutOver();
        assertThat(read(target, HEAD, BLOCK)).isEqualTo(2);
    }

    @Test
    void aPageWaitsForTheSealThatTheSourceHasHad() {
        begin();
        ok(source, Commands.seal(HEAD, SECOND, HEAD.value()));
        write(source, BLOCK, 1);

        assertThat(target.apply(pages().round()).get(0).code()).isEqualTo(ErrorCode.UNKNOWN_LAYER);
        ok(target, Commands.seal(HEAD, SECOND, HEAD.value()));
        cutOver();
        assertThat(List.of(read(target, HEAD, BLOCK), read(target, SECOND, BLOCK)))
                .containsExactly(0, 1);
    }

    @Test
    void readersSeeWhatArrivesInALayerThatTheTargetHasSealedFirst() {
        begin();
        ok(
                target,
                Commands.seal(HEAD, SECOND, HEAD.value()),
                Commands.seal(SECOND, THIRD, SECOND.value()));
        // As during an earlier stay of the slot.
        target.machine
                .store()
                .read(
                        List.of(THIRD, SECOND, HEAD),
                        BLOCKS_PER_EXTENT,
                        BLOCK,
                        1,
                        ByteBufAllocator.DEFAULT)
                .data()
                .release();
        write(source, BLOCK, 1);
        cutOver();

        assertThat(read(target, THIRD, BLOCK)).isEqualTo(1);
    }

    @Test
    void aPageIsRefusedIfOnlyOneGroupHasForgottenItsBase() {
        inBoth(() -> Commands.seal(HEAD, SECOND, HEAD.value()));
        write(source, BLOCK, 1);
        begin();
        ok(target, Commands.keep(HEAD.value()));

        assertThat(target.apply(pages().round()).get(0).code()).isEqualTo(ErrorCode.CONFLICT);
    }

    @Test
    void aWriteWhoseAnswerWasLostTakesEffectOnce() {
        begin();
        write(source, BLOCK, 1);
        write(source, BLOCK, 2);
        cutOver();

        assertThat(code(source, writing(source, BLOCK, 1, 1))).isEqualTo(ErrorCode.WRONG_PG);
        ok(target, writing(target, BLOCK, 1, 1));
        assertThat(read(target, HEAD, BLOCK)).isEqualTo(2);
    }

    @Test
    void aCloneThatOpensDuringTheFreezeIsServedByNeitherGroup() {
        inBoth(() -> Commands.seal(HEAD, SECOND, HEAD.value()));
        begin();
        freeze();
        ok(source, opening(CLONE, CLONE_HEAD, Optional.of(HEAD.value()), 0, 1));
        ok(target, opening(CLONE, CLONE_HEAD, Optional.of(HEAD.value()), 1, 2));

        Supplier<Stream<Long>> served =
                () ->
                        Stream.of(source, target)
                                .map(
                                        group ->
                                                group.machine
                                                        .tables()
                                                        .volume(CLONE)
                                                        .orElseThrow()
                                                        .volume()
                                                        .slotBits());
        assertThat(served.get()).containsExactly(0b001L, 0b100L);
        cutOver();
        assertThat(served.get()).containsExactly(0b001L, 0b110L);
    }

    @Test
    void stocktakingGivesAClonesSlotToATargetThatIsAheadOfItsFrozenSource() {
        inBoth(() -> Commands.seal(HEAD, SECOND, HEAD.value()));
        begin();
        inBoth(() -> opening(CLONE, CLONE_HEAD, Optional.of(HEAD.value()), 0));
        cutOver();
        ok(target, placing(0b110));

        assertThat(Stream.of(VOLUME, CLONE).map(claims()::slotBits))
                .containsOnly(
                        Map.of(new PlacementGroupId(1), 0b001L, new PlacementGroupId(2), 0b110L));
        assertThat(claims().isLeftBehind(CLONE)).isFalse();
    }

    private SlotClaims claims() {
        return claims(entry -> entry);
    }

    private SlotClaims claims(UnaryOperator<HeldVolumes.Entry> sent) {
        SlotClaims claims = new SlotClaims();
        HeldVolumes.of(source.machine.tables(), 0)
                .volumes()
                .forEach(each -> claims.add(new PlacementGroupId(1), sent.apply(each)));
        HeldVolumes.of(target.machine.tables(), 0)
                .volumes()
                .forEach(each -> claims.add(new PlacementGroupId(2), sent.apply(each)));
        return claims;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aCloneIsLeftBehindOnlyIfItsSourceHasMissedTheFreeze(boolean hasMissedIt) {
        inBoth(() -> Commands.seal(HEAD, SECOND, HEAD.value()));
        begin();
        ok(target, pages().round());
        ok(
                target,
                SlotCommandCodec.encode(
                        new SlotCommand.Open(VOLUME, MOVE, pages().state().completeThrough())));
        ok(source, opening(CLONE, CLONE_HEAD, Optional.of(HEAD.value()), 0, 1));
        if (!hasMissedIt) {
            freeze();
        }

        assertThat(claims().isLeftBehind(CLONE)).isEqualTo(hasMissedIt);
        assertThat(claims().isLeftBehind(VOLUME)).isFalse();
        assertThat(claims(SlotMoveTest::ofRelease6).isLeftBehind(CLONE)).isEqualTo(hasMissedIt);
    }

    private static HeldVolumes.Entry ofRelease6(HeldVolumes.Entry entry) {
        return new HeldVolumes.Entry(
                entry.volume(), entry.slotBits(), entry.held(), entry.moved(), Optional.empty());
    }

    @Test
    void aReadThatOverlapsTheCutoverIsNotAnswered() {
        write(source, BLOCK, 1);
        begin();
        DataRead read = reading(HEAD, BLOCK);
        DataRead.Begun begun = read.begin(source.machine);
        begun.blocks().fromDisk().fetch();
        freeze();

        assertThat(read.finish(source.machine, begun)).isEmpty();
    }

    @Test
    void anEmptiedSourceIsNotRevivedByALateOpening() {
        write(source, BLOCK, 1);
        ok(
                source,
                placing(0),
                opening(VOLUME, HEAD, Optional.empty(), 0, 1),
                Commands.admit(VOLUME, 1, EPOCH));
        source.restart();

        assertRefused(ErrorCode.WRONG_PG, () -> read(source, HEAD, BLOCK));
        assertThat(code(source, writing(source, BLOCK, 2, 2))).isEqualTo(ErrorCode.WRONG_PG);
        assertThat(code(source, beginning(false, 0b011))).isEqualTo(ErrorCode.STALE_MAP);
        assertThat(
                        SimulatedChunks.heldSlots(
                                source.machine,
                                source.machine.tables().volume(VOLUME).orElseThrow().volume()))
                .isZero();
    }

    @Test
    void aCloneThatALateOpeningRevivesDoesNotKeepSlotsFromThePurge() {
        write(source, BLOCK, 1);
        inBoth(() -> Commands.seal(HEAD, SECOND, HEAD.value()));
        begin();
        cutOver();
        GroupOrder opening =
                new GroupOrder.OpenVolume(
                        PG,
                        CLONE,
                        EXTENT_BYTES,
                        1L << 40,
                        List.of(0, 1),
                        CLONE_HEAD,
                        Optional.of(HEAD.value()),
                        Optional.empty(),
                        Optional.empty());
        ok(source, order(new SlotOrder.OpenWhole(PG, CLONE, MOVE - 1, 0b011, List.of(opening))));
        ok(source, placing(0b001), purging(HEAD));

        assertThat(
                        SimulatedChunks.heldSlots(
                                source.machine,
                                source.machine.tables().volume(VOLUME).orElseThrow().volume()))
                .isZero();
    }

    @Test
    void aGroupThatHasMissedAFlattenNeitherJoinsNorPurgesWhatTheCloneReads() {
        write(source, BLOCK, 1);
        ok(
                source,
                Commands.seal(HEAD, SECOND, HEAD.value()),
                opening(CLONE, CLONE_HEAD, Optional.of(HEAD.value()), 0, 1));

        assertThat(code(source, beginning(false, 0b011))).isEqualTo(ErrorCode.CONFLICT);
        ok(source, placing(0b001), purging(HEAD));
        assertThat(
                        source.machine
                                .store()
                                .extent(HEAD, 1, BLOCKS_PER_EXTENT)
                                .orElseThrow()
                                .present()
                                .cardinality())
                .isOne();
    }

    private static List<BlockRange> status(Replica group, OptionalLong slotBits) {
        return new StatusRead(
                        new ReadTarget(
                                VOLUME, Optional.empty(), HEAD, true, VolumeKey.NO_TAG, false),
                        new BlockStatusRequest(
                                PG,
                                VOLUME,
                                Optional.empty(),
                                HEAD,
                                new BlockRange(0, 64),
                                10,
                                Optional.empty(),
                                slotBits))
                .untilSteady(group.machine)
                .allocated();
    }

    @Test
    void aBlockStatusIsOfTheNamedSlotsOrFails() {
        write(source, 0, 1);
        write(source, BLOCK, 1);
        begin();
        cutOver();

        assertThat(status(source, OptionalLong.of(0b001))).containsExactly(new BlockRange(0, 1));
        assertThat(status(target, OptionalLong.of(0b110)))
                .containsExactly(new BlockRange(BLOCK, 1));
        assertRefused(ErrorCode.WRONG_PG, () -> status(source, OptionalLong.of(0b011)));
        assertRefused(ErrorCode.CONFLICT, () -> status(source, OptionalLong.empty()));
    }

    @Test
    void aDamagedBlockTravelsOnlyIfNoReplicaHasIt() throws IOException {
        source.sharesFiles = false;
        write(source, BLOCK, 0x71);
        write(source, BLOCK + 1, 0x72);
        begin();
        source.machine.checkpoint();
        source.closeStores();
        StoreTampering.flipABit(source.dir, (byte) 0x71);
        source.openStores();

        assertThatThrownBy(pages()::round).isInstanceOf(DamagedBlockException.class);
        source.damage.allLost = true;
        cutOver();
        assertThatThrownBy(() -> read(target, HEAD, BLOCK))
                .isInstanceOf(DamagedBlockException.class);
        assertThat(read(target, HEAD, BLOCK + 1)).isEqualTo(0x72);
        assertThat(pages().difference()).isEmpty();
    }

    @Test
    void theComparisonFindsABlockThatARoundHasMissed() {
        write(source, BLOCK, 1);
        begin();
        ok(target, pages().round());
        write(source, BLOCK, 2);
        write(source, BLOCK + 1, 3);
        List<ByteBuf> nothing =
                List.of(
                        SlotCommandCodec.putPage(
                                VOLUME,
                                MOVE,
                                new SlotCommand.Stretch(
                                        pages().state().until(),
                                        source.machine.visibleIndex(),
                                        MoveCursor.START,
                                        MoveCursor.END),
                                emptyPage()));
        ok(target, nothing);
        write(source, BLOCK + 1, 4);

        assertThat(pages().difference())
                .contains(new MoveCursor(VOLUME.value(), HEAD.value(), BLOCK));
        write(source, BLOCK, 5);
        assertThat(pages().difference()).isEmpty();
    }

    private static ByteBuf emptyPage() {
        ByteBuf page = Unpooled.buffer();
        MovePage.encode(List.of(), page);
        return page;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aStoppedTargetTakesTheSlotsOnlyFromASourceThatIsBehind(boolean isBehind) {
        write(source, BLOCK, 1);
        begin();
        ok(target, pages().round());
        long copied = pages().state().completeThrough();
        ok(target, order(new SlotOrder.StopMoves(PG, MOVE, MOVE, isBehind ? copied - 1 : copied)));

        assertThat(
                        code(
                                target,
                                SlotCommandCodec.encode(
                                        new SlotCommand.Open(VOLUME, MOVE, copied))))
                .isEqualTo(isBehind ? ErrorCode.OK : ErrorCode.STALE_MAP);
        assertThat(target.machine.tables().servedIn(VOLUME)).isEqualTo(isBehind ? 0b110 : 0b100);
    }
}
