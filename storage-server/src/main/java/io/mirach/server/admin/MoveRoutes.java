package io.mirach.server.admin;

import io.mirach.admin.move.MoveClient;
import io.mirach.admin.move.MoveVolumeRequest;
import io.mirach.admin.move.SlotMovesView;
import io.mirach.admin.move.VolumeMoveView;
import io.mirach.model.trust.Permission;
import io.mirach.server.admin.http.Paging;
import io.mirach.server.admin.volume.NamedVolume;
import org.jspecify.annotations.NullMarked;

/** The admin API's routes about volumes that move. */
@NullMarked
final class MoveRoutes {
    private MoveRoutes() {}

    static void add(ApiRoutes routes) {
        routes.get(MoveClient.MOVES, Permission.SEE_VOLUMES)
                .named("listMoves", "List the volumes that are moving to another pool")
                .paged()
                .lists(
                        VolumeMoveView.class,
                        (admin, request) ->
                                Paging.byName(
                                        request, admin.moveAdmin().all(), VolumeMoveView::volume));
        routes.get(MoveClient.MOVE, Permission.SEE_VOLUMES)
                .named("getVolumeMove", "Show how far a volume has moved")
                .details(
                        "If it is not moving, the state is DONE, and `from` and `to` are its pool.")
                .answers(
                        VolumeMoveView.class,
                        (admin, request) -> admin.moveAdmin().one(NamedVolume.of(request)));
        routes.post(MoveClient.MOVE, Permission.CHANGE_VOLUMES)
                .named("moveVolume", "Start moving a volume to another pool")
                .details("It may be repeated.")
                .body(MoveVolumeRequest.class)
                .answers(
                        VolumeMoveView.class,
                        (admin, request, body) ->
                                admin.moveAdmin().move(NamedVolume.of(request), body));
        routes.post(MoveClient.PREVIEW, Permission.CHANGE_VOLUMES)
                .named("previewVolumeMove", "Show what a move would copy")
                .details("It answers as `moveVolume` would, and changes nothing.")
                .body(MoveVolumeRequest.class)
                .answers(
                        VolumeMoveView.class,
                        (admin, request, body) ->
                                admin.moveAdmin().preview(NamedVolume.of(request), body));
        routes.delete(MoveClient.MOVE, Permission.CHANGE_VOLUMES)
                .named("cancelVolumeMove", "Cancel a volume's move")
                .details("What has moved goes back.")
                .answers(
                        VolumeMoveView.class,
                        (admin, request) -> admin.moveAdmin().cancel(NamedVolume.of(request)));
        routes.post(MoveClient.DISCARD_OLD, Permission.ADMINISTER)
                .named("discardOldCopy", "Delete the old copy that a move has kept")
                .details(
                        "A move keeps it if the new copy differed; see the health check MOVE_DIFFERS.")
                .destroys()
                .answers(
                        VolumeMoveView.class,
                        (admin, request) -> admin.moveAdmin().discardOld(NamedVolume.of(request)));
        routes.get(MoveClient.SLOT_MOVES, Permission.OBSERVE)
                .named("getSlotMoves", "Show what moves between placement groups")
                .answers(SlotMovesView.class, (admin, request) -> admin.moveAdmin().slots());
    }
}
