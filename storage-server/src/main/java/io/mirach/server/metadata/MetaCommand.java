package io.mirach.server.metadata;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.mirach.model.ClusterImage;

/**
 * A change of the cluster map, as it is logged. Ids are drawn at apply from counters in the state;
 * times and random numbers come in the command. Every one may arrive twice.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "command")
@JsonSubTypes({
    @JsonSubTypes.Type(value = NodeCommand.FormCluster.class, name = "form-cluster"),
    @JsonSubTypes.Type(value = NodeCommand.UpdateNode.class, name = "update-node"),
    @JsonSubTypes.Type(value = NodeCommand.RelocateNode.class, name = "relocate-node"),
    @JsonSubTypes.Type(value = NodeCommand.AddNode.class, name = "add-node"),
    @JsonSubTypes.Type(value = NodeCommand.NodeJoined.class, name = "node-joined"),
    @JsonSubTypes.Type(value = NodeCommand.SetDuty.class, name = "set-duty"),
    @JsonSubTypes.Type(value = NodeCommand.RemoveNode.class, name = "remove-node"),
    @JsonSubTypes.Type(value = DiskCommand.AddDisk.class, name = "add-disk"),
    @JsonSubTypes.Type(value = DiskCommand.DrainDisk.class, name = "drain-disk"),
    @JsonSubTypes.Type(value = DiskCommand.RemoveDisk.class, name = "remove-disk"),
    @JsonSubTypes.Type(value = LayoutCommand.SetPool.class, name = "set-pool"),
    @JsonSubTypes.Type(value = LayoutCommand.SetLevelling.class, name = "set-levelling"),
    @JsonSubTypes.Type(value = LayoutCommand.AddGroups.class, name = "add-groups"),
    @JsonSubTypes.Type(value = LayoutCommand.ResizeMetaGroup.class, name = "resize-meta-group"),
    @JsonSubTypes.Type(value = GroupCommand.MoveReplica.class, name = "move-replica"),
    @JsonSubTypes.Type(value = GroupCommand.EndMove.class, name = "end-move"),
    @JsonSubTypes.Type(value = GroupCommand.PreferLeader.class, name = "prefer-leader"),
    @JsonSubTypes.Type(value = GroupCommand.ActivateGroup.class, name = "activate-group"),
    @JsonSubTypes.Type(value = GroupCommand.RecoverGroup.class, name = "recover-group"),
    @JsonSubTypes.Type(value = GroupCommand.GroupRecovered.class, name = "group-recovered"),
    @JsonSubTypes.Type(value = GroupCommand.DiscardReplaced.class, name = "discard-replaced"),
    @JsonSubTypes.Type(value = GroupCommand.OrderScrub.class, name = "order-scrub"),
    @JsonSubTypes.Type(value = GroupCommand.Scrubbed.class, name = "scrubbed"),
    @JsonSubTypes.Type(value = GroupCommand.ReplicaRebuilt.class, name = "replica-rebuilt"),
    @JsonSubTypes.Type(value = GroupCommand.NoteProof.class, name = "note-proof"),
    @JsonSubTypes.Type(value = VolumeCommand.CreateVolume.class, name = "create-volume"),
    @JsonSubTypes.Type(value = ReplayOnly.SetStrictReads.class, name = "set-strict-reads"),
    @JsonSubTypes.Type(value = VolumeCommand.SetOptions.class, name = "set-volume-options"),
    @JsonSubTypes.Type(value = VolumeCommand.SetIoLimits.class, name = "set-io-limits"),
    @JsonSubTypes.Type(value = VolumeCommand.SetLabels.class, name = "set-labels"),
    @JsonSubTypes.Type(value = VolumeCommand.SetSchedule.class, name = "set-schedule"),
    @JsonSubTypes.Type(value = ReplayOnly.SetProject.class, name = "set-project"),
    @JsonSubTypes.Type(value = VolumeCommand.SetProjectLimits.class, name = "set-project-limits"),
    @JsonSubTypes.Type(value = VolumeCommand.RemoveProject.class, name = "remove-project"),
    @JsonSubTypes.Type(value = VolumeCommand.ResizeVolume.class, name = "resize-volume"),
    @JsonSubTypes.Type(value = VolumeCommand.VolumeResized.class, name = "volume-resized"),
    @JsonSubTypes.Type(value = VolumeCommand.VolumeOpened.class, name = "volume-opened"),
    @JsonSubTypes.Type(value = VolumeCommand.TrashVolume.class, name = "trash-volume"),
    @JsonSubTypes.Type(
            value = VolumeCommand.TrashVolumeKeepingSnapshots.class,
            name = "trash-volume-keeping-snapshots"),
    @JsonSubTypes.Type(value = AboutVolume.class, name = "about-volume"),
    @JsonSubTypes.Type(value = VolumeCommand.RestoreVolume.class, name = "restore-volume"),
    @JsonSubTypes.Type(value = VolumeCommand.PurgeVolume.class, name = "purge-volume"),
    @JsonSubTypes.Type(value = VolumeCommand.DeleteVolume.class, name = "delete-volume"),
    @JsonSubTypes.Type(
            value = VolumeCommand.DeleteVolumeAndSnapshots.class,
            name = "delete-volume-and-snapshots"),
    @JsonSubTypes.Type(value = SnapshotCommand.CreateSnapshot.class, name = "create-snapshot"),
    @JsonSubTypes.Type(
            value = SnapshotCommand.CreateSnapshotSet.class,
            name = "create-snapshot-set"),
    @JsonSubTypes.Type(
            value = SnapshotCommand.SnapshotSetSealed.class,
            name = "snapshot-set-sealed"),
    @JsonSubTypes.Type(value = SnapshotCommand.LayerSealed.class, name = "layer-sealed"),
    @JsonSubTypes.Type(value = SnapshotCommand.AbortSnapshot.class, name = "abort-snapshot"),
    @JsonSubTypes.Type(value = SnapshotCommand.RecordDigest.class, name = "record-digest"),
    @JsonSubTypes.Type(value = SnapshotCommand.ConfirmDigest.class, name = "confirm-digest"),
    @JsonSubTypes.Type(value = VolumeCommand.VolumeDropped.class, name = "volume-dropped"),
    @JsonSubTypes.Type(value = SnapshotCommand.RollBack.class, name = "roll-back"),
    @JsonSubTypes.Type(value = SnapshotCommand.DeleteSnapshot.class, name = "delete-snapshot"),
    @JsonSubTypes.Type(
            value = SnapshotCommand.SnapshotsForgotten.class,
            name = "snapshots-forgotten"),
    @JsonSubTypes.Type(value = SnapshotCommand.ProtectSnapshot.class, name = "protect-snapshot"),
    @JsonSubTypes.Type(value = VolumeCommand.CloneVolume.class, name = "clone-volume"),
    @JsonSubTypes.Type(value = VolumeCommand.CloneHead.class, name = "clone-head"),
    @JsonSubTypes.Type(value = CloneOnTwin.class, name = "clone-on-twin"),
    @JsonSubTypes.Type(value = VolumeCommand.FlattenVolume.class, name = "flatten-volume"),
    @JsonSubTypes.Type(value = VolumeCommand.VolumeFlattened.class, name = "volume-flattened"),
    @JsonSubTypes.Type(value = AccessCommand.Attach.class, name = "attach"),
    @JsonSubTypes.Type(
            value = AccessCommand.AdmissionInstalled.class,
            name = "admission-installed"),
    @JsonSubTypes.Type(value = AccessCommand.Release.class, name = "release"),
    @JsonSubTypes.Type(value = AccessCommand.Revoke.class, name = "revoke"),
    @JsonSubTypes.Type(value = AccessCommand.EndMigration.class, name = "end-migration"),
    @JsonSubTypes.Type(value = AccessCommand.Arrive.class, name = "arrive"),
    @JsonSubTypes.Type(value = AccessCommand.SetExport.class, name = "set-export"),
    @JsonSubTypes.Type(
            value = AccessCommand.SetExportKeepingMode.class,
            name = "set-export-keeping-mode"),
    @JsonSubTypes.Type(value = AccessCommand.RemoveExport.class, name = "remove-export"),
    @JsonSubTypes.Type(value = HostCommand.Order.class, name = "order-host"),
    @JsonSubTypes.Type(
            value = HostCommand.OrderWithSecrets.class,
            name = "order-host-with-secrets"),
    @JsonSubTypes.Type(value = HostCommand.Migrate.class, name = "migrate-host"),
    @JsonSubTypes.Type(value = HostCommand.Withdraw.class, name = "withdraw-host"),
    @JsonSubTypes.Type(value = HostCommand.TakeOver.class, name = "take-over"),
    @JsonSubTypes.Type(value = HostCommand.ChangeReservations.class, name = "reserve"),
    @JsonSubTypes.Type(value = NodeCommand.AddGateway.class, name = "add-gateway"),
    @JsonSubTypes.Type(value = NodeCommand.RemoveGateway.class, name = "remove-gateway"),
    @JsonSubTypes.Type(value = NodeCommand.EvictGateway.class, name = "evict-gateway"),
    @JsonSubTypes.Type(value = LevelCommand.Raising.class, name = "raising"),
    @JsonSubTypes.Type(value = LevelCommand.Raised.class, name = "raised"),
    @JsonSubTypes.Type(value = VolumeCommand.RenameVolume.class, name = "rename-volume"),
    @JsonSubTypes.Type(
            value = VolumeCommand.TrashVolumeDeferred.class,
            name = "trash-volume-deferred"),
    @JsonSubTypes.Type(
            value = SnapshotCommand.DeleteSnapshotDeferred.class,
            name = "delete-snapshot-deferred"),
    @JsonSubTypes.Type(value = CreateOnce.class, name = "create-once"),
    @JsonSubTypes.Type(value = RecordEvents.class, name = "record-events"),
    @JsonSubTypes.Type(value = AlertCommand.Add.class, name = "add-alert"),
    @JsonSubTypes.Type(value = AlertCommand.Remove.class, name = "remove-alert"),
    @JsonSubTypes.Type(value = AlertCommand.Test.class, name = "test-alert"),
    @JsonSubTypes.Type(value = AlertCommand.Tested.class, name = "alert-tested"),
    @JsonSubTypes.Type(value = AlertCommand.Begun.class, name = "alert-begun"),
    @JsonSubTypes.Type(value = AlertCommand.Attempted.class, name = "alert-attempted"),
    @JsonSubTypes.Type(value = MoveCommand.BeginMove.class, name = "begin-move"),
    @JsonSubTypes.Type(value = MoveCommand.AdvanceMove.class, name = "advance-move"),
    @JsonSubTypes.Type(value = MoveCommand.ChangePool.class, name = "change-pool"),
    @JsonSubTypes.Type(value = MoveCommand.RetireGroups.class, name = "retire-groups"),
    @JsonSubTypes.Type(value = MoveCommand.RemovePool.class, name = "remove-pool"),
    @JsonSubTypes.Type(value = MoveCommand.RemoveGroup.class, name = "remove-group"),
    @JsonSubTypes.Type(value = KeyCommand.AddMasterKey.class, name = "add-master-key"),
    @JsonSubTypes.Type(
            value = KeyCommand.AddMasterKeyVersion.class,
            name = "add-master-key-version"),
    @JsonSubTypes.Type(value = KeyCommand.CheckMasterKey.class, name = "check-master-key"),
    @JsonSubTypes.Type(value = KeyCommand.EncryptProject.class, name = "encrypt-project"),
    @JsonSubTypes.Type(value = KeyCommand.DisableMasterKey.class, name = "disable-master-key"),
    @JsonSubTypes.Type(value = KeyCommand.EnableMasterKey.class, name = "enable-master-key"),
    @JsonSubTypes.Type(value = KeyCommand.ShredProject.class, name = "shred-project"),
    @JsonSubTypes.Type(value = KeyCommand.ReleaseDataKey.class, name = "release-data-key"),
    @JsonSubTypes.Type(value = AllOf.class, name = "all-of"),
    @JsonSubTypes.Type(value = UnlessRecovered.class, name = "unless-recovered"),
    @JsonSubTypes.Type(value = Guarded.class, name = "guarded"),
    @JsonSubTypes.Type(value = BackupCommand.class, name = "backups"),
    @JsonSubTypes.Type(value = RecoveryCommand.AdoptVolume.class, name = "adopt-volume"),
    @JsonSubTypes.Type(value = RecoveryCommand.StockTaken.class, name = "stock-taken"),
    @JsonSubTypes.Type(value = RecoveryCommand.RecoveryChecked.class, name = "recovery-checked"),
    @JsonSubTypes.Type(value = DoubtCommand.RecoverAndMark.class, name = "recover-and-mark"),
    @JsonSubTypes.Type(value = DoubtCommand.TakeStockAndMark.class, name = "take-stock-and-mark"),
    @JsonSubTypes.Type(value = DoubtCommand.Mark.class, name = "mark-volumes"),
    @JsonSubTypes.Type(value = DoubtCommand.Repair.class, name = "repair-volume"),
    @JsonSubTypes.Type(value = DoubtCommand.Accept.class, name = "accept-volume"),
    @JsonSubTypes.Type(value = DoubtCommand.AcceptLostWrites.class, name = "accept-lost-writes"),
    @JsonSubTypes.Type(value = TrustCommand.Secure.class, name = "secure"),
    @JsonSubTypes.Type(value = TrustCommand.SetClosed.class, name = "set-closed"),
    @JsonSubTypes.Type(value = TrustCommand.SetRecoveryKey.class, name = "set-recovery-key"),
    @JsonSubTypes.Type(value = TrustCommand.Invite.class, name = "invite"),
    @JsonSubTypes.Type(value = TrustCommand.Redeem.class, name = "redeem"),
    @JsonSubTypes.Type(value = TrustCommand.AddToken.class, name = "add-token"),
    @JsonSubTypes.Type(value = TrustCommand.AddClient.class, name = "add-client"),
    @JsonSubTypes.Type(value = TrustCommand.Enrol.class, name = "enrol-gateway"),
    @JsonSubTypes.Type(value = TrustCommand.Renew.class, name = "renew-token"),
    @JsonSubTypes.Type(value = TrustCommand.SetSso.class, name = "set-sso"),
    @JsonSubTypes.Type(value = TrustCommand.RemoveSso.class, name = "remove-sso"),
    @JsonSubTypes.Type(value = TrustCommand.SsoLogin.class, name = "sso-login"),
    @JsonSubTypes.Type(value = TrustCommand.Revoke.class, name = "revoke-access"),
    @JsonSubTypes.Type(value = TrustCommand.Confirm.class, name = "confirm-access"),
    @JsonSubTypes.Type(value = SealCommand.ShareKey.class, name = "share-sealing-key"),
    @JsonSubTypes.Type(value = SealCommand.SealSecrets.class, name = "seal-secrets"),
    @JsonSubTypes.Type(value = AlertCommand.AddSealed.class, name = "add-sealed-alert"),
    @JsonSubTypes.Type(value = TrustCommand.Rotate.class, name = "rotate-ca"),
    @JsonSubTypes.Type(value = TrustCommand.Certified.class, name = "certified"),
    @JsonSubTypes.Type(value = ReplayOnly.Ordered.class, name = "ordered"),
    @JsonSubTypes.Type(value = CheckedOrder.class, name = "checked-order"),
    @JsonSubTypes.Type(value = AuditCommand.Noted.class, name = "noted"),
    @JsonSubTypes.Type(value = AuditCommand.Refused.class, name = "refused"),
    @JsonSubTypes.Type(value = AuditCommand.Delivered.class, name = "audit-delivered")
})
public sealed interface MetaCommand
        permits NodeCommand,
                KeyCommand,
                DiskCommand,
                LayoutCommand,
                AllOf,
                CloneOnTwin,
                UnlessRecovered,
                Guarded,
                BackupCommand,
                AboutVolume,
                GroupCommand,
                VolumeCommand,
                SnapshotCommand,
                AccessCommand,
                HostCommand,
                LevelCommand,
                TrustCommand,
                RecoveryCommand,
                DoubtCommand,
                AuditCommand,
                CheckedOrder,
                RecordEvents,
                AlertCommand,
                SealCommand,
                MoveCommand,
                ReplayOnly,
                CreateOnce {
    /**
     * What this makes of a state. Pure; a refusal leaves the state as it is.
     *
     * @param image the state's cluster map; {@link MetaTransition#apply} has checked that there is
     *     one
     */
    MetaTransition apply(MetaState state, ClusterImage image);

    /**
     * The level that must be in force before a leader logs this; 0 if every serving one will do.
     */
    default int level() {
        return 0;
    }

    /** For the audit log. A command that holds a secret says something else. */
    default String described() {
        return MetaCommandCodec.describe(this);
    }
}
