package io.mirach.admin.backup;

import static io.mirach.admin.backup.BackupPaths.filled;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminCalls;
import io.mirach.admin.AdminClient;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.BackupStore;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.UUID;

/** Speaks the API's part about backups. It blocks and fails as its {@link AdminClient} does. */
public final class BackupClient {
    private final AdminCalls calls;

    public BackupClient(AdminClient client) {
        this.calls = client.calls();
    }

    public List<BackupStore> stores() {
        return calls.all(BackupPaths.STORES, BackupStore.class);
    }

    public BackupStore addStore(AddStoreRequest request) {
        return calls.one(BackupCalls.addStore(request), BackupStore.class);
    }

    /** Forgets it and its chains, and deletes nothing there. */
    public void removeStore(String store) {
        calls.call(BackupCalls.removeStore(store));
    }

    public List<StoredChainView> storedChains(String store) {
        return calls.all(filled(BackupPaths.STORED_CHAINS, store), StoredChainView.class);
    }

    public List<BackupView> storedBackups(String store, UUID chain) {
        return calls.all(filled(BackupPaths.STORED_BACKUPS, store, chain), BackupView.class);
    }

    public List<ChainView> schedule(BackupScheduleRequest request) {
        return List.of(calls.one(BackupCalls.schedule(request), ChainView[].class));
    }

    public List<BackupPolicyView> policies() {
        return calls.all(BackupPaths.POLICIES, BackupPolicyView.class);
    }

    public BackupPolicyView setPolicy(BackupPolicyRequest request) {
        return calls.one(BackupCalls.setPolicy(request), BackupPolicyView.class);
    }

    /** Its backups stay. */
    public void removePolicy(String name) {
        calls.call(BackupCalls.removePolicy(name));
    }

    /** Ends a chain; its backups stay. */
    public void unschedule(UUID chain) {
        calls.call(BackupCalls.unschedule(chain));
    }

    public List<ChainView> chains() {
        return calls.all(BackupPaths.CHAINS, ChainView.class);
    }

    public ChainView chain(UUID chain) {
        return calls.one(AdminCall.get(filled(BackupPaths.CHAIN, chain)), ChainView.class);
    }

    /** Of one that has ended. */
    public void removeChain(UUID chain) {
        calls.call(BackupCalls.removeChain(chain));
    }

    /** The oldest first. */
    public List<BackupView> backups(UUID chain) {
        return calls.all(filled(BackupPaths.BACKUPS, chain), BackupView.class);
    }

    /** Orders one of the chain's schedule. It gets a number above the answer's last one. */
    public ChainView backUp(UUID chain) {
        return calls.one(BackupCalls.backUp(chain), ChainView.class);
    }

    public void remove(BackupId backup) {
        calls.call(BackupCalls.remove(backup));
    }

    /** It is done when the backup has another time of verification. */
    public ChainView verify(BackupId backup) {
        return calls.one(BackupCalls.verify(backup), ChainView.class);
    }

    /** It is done when the chain has no upkeep. */
    public ChainView sweep(UUID chain) {
        return calls.one(BackupCalls.sweep(chain), ChainView.class);
    }

    public BackupSummaryView summary() {
        return calls.one(AdminCall.get(BackupPaths.SUMMARY), BackupSummaryView.class);
    }

    public List<UnprotectedView> unprotected() {
        return calls.all(BackupPaths.UNPROTECTED, UnprotectedView.class);
    }

    /**
     * The backup that a restore or a standby would take.
     *
     * @param source a chain's id or a volume's name
     */
    public ChoiceView choice(
            String store,
            String source,
            Optional<Long> atMs,
            Optional<Long> number,
            boolean failBack) {
        StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
        atMs.ifPresent(ms -> query.add("until=" + Math.max(0, ms)));
        number.ifPresent(n -> query.add("number=" + Math.max(0, n)));
        if (failBack) {
            query.add("fail-back=true");
        }
        AdminCall call = AdminCall.get(filled(BackupPaths.CHOICE, store, source) + query);
        return calls.one(call, ChoiceView.class);
    }

    public RestoreView restore(BackupRestoreRequest request) {
        return calls.one(BackupCalls.restore(request), RestoreView.class);
    }

    public RestoreView restore(long id) {
        return calls.one(AdminCall.get(filled(BackupPaths.RESTORE, id)), RestoreView.class);
    }

    public List<RestoreView> restores() {
        return calls.all(BackupPaths.RESTORES, RestoreView.class);
    }

    /** Deletes its volume, unless it is done. */
    public void cancelRestore(long id) {
        calls.call(BackupCalls.cancelRestore(id));
    }

    public StandbyView createStandby(StandbyRequest request) {
        return calls.one(BackupCalls.createStandby(request), StandbyView.class);
    }

    public List<StandbyView> standbys() {
        return calls.all(BackupPaths.STANDBYS, StandbyView.class);
    }

    public PromotionView promote(long standby, PromoteRequest request) {
        return calls.one(BackupCalls.promote(standby, request), PromotionView.class);
    }

    /**
     * Its volumes become ordinary ones without backups. Those that hold nothing whole are deleted.
     */
    public void stopStandby(long standby) {
        calls.call(BackupCalls.stopStandby(standby));
    }

    /** With the other volumes of its schedules. It is done when no chain is backing up. */
    public List<ChainView> demote(String volume) {
        return List.of(calls.one(BackupCalls.demote(volume), ChainView[].class));
    }

    public void undoDemotion(String volume) {
        calls.call(BackupCalls.undoDemotion(volume));
    }

    public List<KeyView> keys() {
        return calls.all(BackupPaths.KEYS, KeyView.class);
    }

    public List<StoredKeyView> storedKeys(String store) {
        return calls.all(filled(BackupPaths.STORED_KEYS, store), StoredKeyView.class);
    }

    public KeyView addKey(AddKeyRequest request) {
        return calls.one(BackupCalls.addKey(request), KeyView.class);
    }

    public KeyView checkKey(String key, KeyCheckRequest request) {
        return calls.one(BackupCalls.checkKey(key, request), KeyView.class);
    }

    /**
     * The key has a new version. Once that is checked, the keys of its chains are wrapped again.
     */
    public KeyView rotateKey(String key) {
        return calls.one(BackupCalls.rotateKey(key), KeyView.class);
    }

    public List<ErasureView> erasures() {
        return calls.all(BackupPaths.ERASURES, ErasureView.class);
    }

    public ErasureView orderErasure(ErasureRequest request) {
        return calls.one(BackupCalls.orderErasure(request), ErasureView.class);
    }

    public ErasureCertificateView certify(long erasure, DestroyedKeysRequest request) {
        return calls.one(
                AdminCall.repeatablePost(filled(BackupPaths.ERASURE_CERTIFICATE, erasure), request),
                ErasureCertificateView.class);
    }

    public ErasureCertificateView certificate(long erasure) {
        return calls.one(
                AdminCall.get(filled(BackupPaths.ERASURE_CERTIFICATE, erasure)),
                ErasureCertificateView.class);
    }
}
