package PVE::Storage::Plugin;

# Stands in for what the plug-in inherits from Proxmox VE.

use v5.36;

sub PVE::Storage::APIVER () { return 12 }

sub check_config ($class, $storeid, $config, @) { return $config }

sub cluster_lock_storage ($class, $storeid, $shared, $timeout, $work) { return $work->() }

sub find_free_diskname ($class, $storeid, $scfg, $vmid, @) {
    my %taken = map { $_->{volid} =~ /-disk-(\d+)\z/ ? ($1 => 1) : () } $class->list_images($storeid, $scfg, $vmid)->@*;
    my ($free) = grep { !$taken{$_} } 0 .. keys %taken;
    return "vm-$vmid-disk-$free";
}

1;
