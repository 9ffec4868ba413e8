package PVE::Storage;

# Stands in for the functions by which qemu-server and pve-container reach a plug-in. `ops/proxmox/check FOLDER...` runs
# the same tests through the real ones.

use v5.36;

my $plugin = 'PVE::Storage::Custom::MirachPlugin';

my sub located ($cfg, $volid) {
    my ($storeid, $volname) = split /:/, $volid, 2;
    return ($cfg->{ids}{$storeid}, $storeid, $volname);
}

my sub store_first ($cfg, $volid) { return (located($cfg, $volid))[1, 0, 2] }

for my $method (qw(volume_size_info volume_resize volume_snapshot volume_snapshot_delete volume_snapshot_rollback
    volume_rollback_is_possible volume_export_formats volume_import_formats rename_volume)) {
    no strict 'refs';
    *$method = sub ($cfg, $volid, @more) { $plugin->$method(located($cfg, $volid), @more) };
}

for my $method (qw(volume_export volume_import)) {
    no strict 'refs';
    *$method = sub ($cfg, $stream, $volid, @more) {
        my ($scfg, $storeid, $volname) = located($cfg, $volid);
        return $plugin->$method($scfg, $storeid, $stream, $volname, @more);
    };
}

sub activate_volumes ($cfg, $volids, $snap = undef) { $plugin->activate_volume(store_first($cfg, $_), $snap, {}, undef) for @$volids }

sub deactivate_volumes ($cfg, $volids, $snap = undef) { $plugin->deactivate_volume(store_first($cfg, $_), $snap, {}) for @$volids }

sub path ($cfg, $volid, $snap = undef) { return $plugin->path((located($cfg, $volid))[0, 2, 1], $snap) }

sub map_volume ($cfg, $volid, $snap = undef) { return $plugin->map_volume(store_first($cfg, $volid), $snap, undef) }

sub unmap_volume ($cfg, $volid, $snap = undef) { return $plugin->unmap_volume(store_first($cfg, $volid), $snap) }

sub volume_has_feature ($cfg, $feature, $volid, $snap = undef) {
    my ($scfg, @names) = located($cfg, $volid);
    return $plugin->volume_has_feature($scfg, $feature, @names, $snap, undef, undef);
}

sub vdisk_alloc ($cfg, $storeid, @more) { return "$storeid:" . $plugin->alloc_image($storeid, $cfg->{ids}{$storeid}, @more) }

sub vdisk_clone ($cfg, $volid, @more) { return $volid =~ s/:.*/:/r . $plugin->clone_image(located($cfg, $volid), @more) }

sub vdisk_create_base ($cfg, $volid) { return $volid =~ s/:.*/:/r . $plugin->create_base(store_first($cfg, $volid)) }

sub vdisk_free ($cfg, $volid) { return $plugin->free_image(store_first($cfg, $volid), 0, 'raw') }

sub vdisk_list ($cfg, $storeid) { return { $storeid => $plugin->list_images($storeid, $cfg->{ids}{$storeid}, undef, undef, {}) } }

1;
