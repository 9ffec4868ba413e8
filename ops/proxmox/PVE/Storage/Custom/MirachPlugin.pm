package PVE::Storage::Custom::MirachPlugin;

# Raw disks for Proxmox VE's machines and containers. Orders go to Mirach's HTTP API, and `mirach map` connects a
# disk. docs/proxmox.md is the manual.

use v5.36;

use Digest::SHA qw(sha256_hex);
use File::Path qw(make_path);
use JSON::PP ();
use List::Util qw(all any first max min);
use Time::HiRes qw(sleep time);

use PVE::Storage::Custom::Mirach::Api qw($PATIENCE_SECONDS $ROOT abortable call first_line mirach set_link);
use PVE::Storage::Custom::Mirach::Cluster qw(cluster_id has_settled_guest lasting_cluster_id node_of own_node used_disks);
use PVE::Storage::Custom::Mirach::Streams qw(volume_export volume_import);

use parent qw(PVE::Storage::Plugin);

my $MIB = 1 << 20;
my $RENEWAL_SECONDS = 3600;
my $CLAIMS_PER_STATUS = 20;

# When this process last renewed the token and claimed the disks of each storage.
my (%renewed, %claimed);

# Whether lists include the disks of other Proxmox clusters.
our $WITH_FOREIGN;

sub api (@) { return min(PVE::Storage::APIVER(), 15) }

sub type (@) { return 'mirach' }

sub plugindata (@) {
    return {
        content => [{ images => 1, rootdir => 1 }, { images => 1 }],
        format => [{ raw => 1 }, 'raw'],
        'sensitive-properties' => {},
    };
}

sub properties (@) {
    return {
        'mirach-endpoints' => { type => 'string', description => 'HOST:PORT of some nodes, with commas between.' },
        'mirach-token-file' => { type => 'string', description => 'Holds a token of the role platform.' },
        'mirach-ca-file' => { type => 'string', description => "Holds the cluster's CA, in PEM." },
        # All plug-ins share the names of properties, and RBD's defines `pool`.
        'mirach-pool' => { type => 'string', description => 'The pool of the disks.', default => 'default' },
        'mirach-stripes' => {
            type => 'integer',
            description => 'The least number of placement groups that a new disk lies in.',
            minimum => 1,
            maximum => 64,
        },
    };
}

sub options (@) {
    return {
        'mirach-endpoints' => {},
        # Fixed, since a clone lies in the pool of its template.
        'mirach-pool' => { optional => 1, fixed => 1 },
        'mirach-stripes' => { optional => 1 },
        map { $_ => { optional => 1 } } qw(mirach-token-file mirach-ca-file content format nodes shared disable bwlimit),
    };
}

sub check_config ($class, $storeid, $config, $create, @more) {
    $config->{shared} = 1 if $create;
    return $class->SUPER::check_config($storeid, $config, $create, @more);
}

# ---- names ----

# Mirach's names have up to 63 characters and no capitals, so `A` becomes `.a`. A name that cannot be spelt that way is
# shortened, and ends in a hash after `.0`, as no other does. Matching also untaints.
my sub spelt ($prefix, $name) {
    my $valid = qr/\A([a-z0-9][a-z0-9._-]{0,62})\z/;
    return "$1" if $name !~ /\./ && ($prefix . $name =~ s/([A-Z])/.\l$1/gr) =~ $valid;
    my $short = substr(lc("$prefix$name") =~ tr/a-z0-9._-/_/cr, 0, 37) . '.0' . substr(sha256_hex("$prefix/$name"), 0, 24);
    return $short =~ $valid ? "$1" : die "Mirach takes no name '$prefix$name'\n";
}

my sub volume_name ($storeid, $volname) { return spelt("$storeid.", $volname) }

my sub volume_path ($storeid, $volname) { return 'volumes/' . volume_name($storeid, $volname) }

my sub snapshot_name ($snap) { return spelt('pve-', $snap) }

# The tag that tells what a shortened name stands for. It holds both names across a rename.
my sub name_tag ($storeid, @volnames) {
    my @shortened = grep { volume_name($storeid, $_) =~ /\.0\w+\z/ } @volnames;
    return @shortened ? ('pve-name' => "@shortened") : ();
}

# Empty for a volume that is no disk of that storage.
my sub volname_of ($storeid, $volume) {
    my $name = first { volume_name($storeid, $_) eq $volume->{name} } split(' ', $volume->{labels}{tags}{'pve-name'} // ''),
        $volume->{name} =~ s/\A\Q$storeid\E\.//r =~ s/\.([a-z])/\u$1/gr;
    return ($name // '') =~ /\A(?:vm|base)-\d+-/ ? $name : '';
}

# Names are the same in each Proxmox cluster, so a tag says whose a disk is. One from before the tag is anybody's.
my sub cluster_tag () { return map { $_ ? ('pve-cluster' => $_) : () } lasting_cluster_id() }

my sub is_foreign ($volume, $id = cluster_id()) { return ($volume->{labels}{tags}{'pve-cluster'} // $id) ne $id }

# What `mirach map` takes.
my sub disk_name ($storeid, $volname, $snap) {
    return join '@', volume_name($storeid, $volname), $snap ? snapshot_name($snap) : ();
}

# While this file exists, udev hides the guest's LVM and RAID from the host. Its name is the disk's NVMe model.
my sub mark_of ($volume) { return "$ROOT/run/udev/mirach/" . substr("Mirach $volume", 0, 40) }

# A name that was cut may be another disk's too.
my sub unmark ($volume) { return length("Mirach $volume") < 40 && unlink mark_of($volume) }

my sub link_of ($disk) { return "$ROOT/dev/mirach/$disk" }

my sub pool ($scfg) {
    my $name = $scfg->{'mirach-pool'} // 'default';
    my ($valid) = $name =~ /\A([a-z0-9][a-z0-9._-]{0,62})\z/ or die "not the name of a Mirach pool: '$name'\n";
    return $valid;
}

sub parse_volname ($class, $volname) {
    my ($name, $kind, $vmid) = $volname =~ m{\A((vm|base)-(\d+)-[^\s/]+)\z}
        or die "not the name of a Mirach disk: '$volname'\n";
    return ('images', $name, $vmid, undef, undef, $kind eq 'base', 'raw');
}

sub path ($class, $scfg, $volname, $storeid, $snapname = undef) {
    my ($type, undef, $vmid) = $class->parse_volname($volname);
    my $path = link_of(disk_name($storeid, $volname, $snapname));
    return wantarray ? ($path, $vmid, $type) : $path;
}

# ---- volumes and their hosts ----

my sub own_host () { return -e "$ROOT/etc/nvme/hostnqn" ? first_line("$ROOT/etc/nvme/hostnqn") : '' }

my sub is_mapped_here ($volume) { return any { $_->{host} eq own_host() } $volume->{hosts}->@* }

# Returns the volume or snapshot. Every use of a disk begins here, so another cluster's is never touched.
my sub own ($scfg, $path, %how) {
    my $found = call($scfg, GET => $path, undef, %how) or return;
    return $found if !is_foreign($found);
    die "$found->{name} belongs to the Proxmox cluster $found->{labels}{tags}{'pve-cluster'}; to take it over, run"
        . " 'mirach volume set $found->{name} --untag pve-cluster'\n";
}

# Changes the volume or snapshot that has this path now. Proxmox soon gives a name to another, which a request that was
# given up and comes late must spare.
my sub change ($scfg, $method, $path, $rest, $body) {
    return call($scfg, $method, "$path$rest", $body, id => own($scfg, $path)->{id});
}

# The query of a change that must have no effect if others have used this volume since, however late it comes.
my sub as_of ($volume) {
    my ($revision) = ($volume->{revision} // '') =~ /\A([\w.-]+)\z/ or die "the Mirach cluster tells no revision of the volume\n";
    return "revision=$revision";
}

# Nobody writes to a template.
my sub is_for_several ($volume, $volname) { return $volname =~ /\Abase-/ || exists $volume->{labels}{tags}{'pve-shared'} }

# The mappings of other hosts. One is `kept` if a guest there has this disk and is not migrating, or if the host is no node.
# One is `dead` only if Proxmox lists its node as offline, since a gateway is also silent while it restarts. With `idle` it
# also is if no guest there has the disk, and the host is known not to be connected: a node's mappings outlive its reboot.
# With `leftovers` all are, if only a guest of this node has the disk. Mirach would take one for a migration's source.
my sub other_hosts ($scfg, $volume, %also) {
    my @others = grep { $_->{host} ne own_host() } $volume->{hosts}->@* or return;
    my %down = map { $_->{name} => $_->{state} eq 'DOWN' } call($scfg, GET => 'gateways')->@*;
    my $storeid = $volume->{labels}{tags}{'pve-storage'} // '';
    for my $other (@others) {
        my ($node, @paths) = (scalar node_of($other), $other->{paths}->@*);
        my $migrates = $node && used_disks($node->{name})->{ "$storeid:" . volname_of($storeid, $volume) };
        my $has_guest = defined $migrates;
        my $lost = $node && $node->{offline} && (!$has_guest || all { $down{ $_->{gateway} } } @paths);
        $other->{dead} = $lost || $also{idle} && !$has_guest && all { $_->{state} && !$_->{connected} } @paths;
        $other->{kept} = !$node || $has_guest && !$migrates;
        $other->{needed} = !$node || $has_guest;
    }
    return @others if !$also{leftovers} || any { $_->{needed} } @others;
    my $volname = volname_of($storeid, $volume);
    if (!is_for_several($volume, $volname) && has_settled_guest("$storeid:$volname")) { $_->{dead} = 1 for @others }
    return @others;
}

my sub still_mapped ($disk, $order) {
    return "$disk is still mapped on $order->{paths}[0]{gatewayHost} ($order->{host}); run 'mirach unmap $disk' there\n";
}

# Proxmox leaves disks active on a node that their stopped guest has left. It is not fenced: another guest may use them.
my sub require_no_other_host ($scfg, $volume) {
    $_->{dead} or die still_mapped($volume->{name}, $_) for other_hosts($scfg, $volume, idle => 1);
    return;
}

# Proxmox has fenced a node before it starts its guests elsewhere, but a disk that still has an order cannot be deleted.
# Returns the volume, if it exists.
my sub fence_dead_hosts ($scfg, $path, %also) {
    while (my $volume = own($scfg, $path, unless => ['NO_SUCH_VOLUME'])) {
        my $dead = first { $_->{dead} } other_hosts($scfg, $volume, %also) or return $volume;
        my ($host) = $dead->{host} =~ /\A([\w.:@~-]+)\z/;
        call($scfg, DELETE => "$path/hosts/$host?" . as_of($volume), undef, unless => ['STALE_REVISION']);
    }
    return;
}

# ---- the storage ----

my sub volumes_of ($scfg, $storeid, %how) {
    my $volumes = call($scfg, GET => "volumes?tag=pve-storage%3D$storeid", undef, %how);
    return grep { $_->{state} ne 'DELETING' && volname_of($storeid, $_) } @$volumes;
}

# Tags some of the disks that this cluster's guests have from before the tag. Returns whether none is left.
my sub claim_disks ($scfg, $storeid) {
    my @untagged = grep { !$_->{labels}{tags}{'pve-cluster'} } volumes_of($scfg, $storeid, patience => 3) or return 1;
    my $used = used_disks();
    my @own = grep { exists $used->{ "$storeid:" . volname_of($storeid, $_) } } @untagged;
    for my $volume (splice @own, 0, $CLAIMS_PER_STATUS) {
        my $settings = { labels => { tags => { cluster_tag() } } };
        call($scfg, POST => "volumes/$volume->{name}/settings", $settings, id => $volume->{id}, patience => 3);
    }
    return !@own;
}

sub status ($class, $storeid, $scfg, @) {
    my $space = call($scfg, GET => 'pools/' . pool($scfg), undef, patience => 3);
    if ($scfg->{'mirach-token-file'} && time - ($renewed{$storeid} // 0) > $RENEWAL_SECONDS) {
        call($scfg, POST => 'tokens/own', undef, patience => 3, unless => ['FORBIDDEN']);
        $renewed{$storeid} = time;
    }
    if (time - ($claimed{$storeid} // 0) > $RENEWAL_SECONDS) {
        # The storage works without, as on a node that has no quorum.
        my $done = abortable(sub { eval { claim_disks($scfg, $storeid) } // do { warn $@; 1 } });
        $claimed{$storeid} = time if $done;
    }
    return ($space->{totalBytes}, $space->{freeBytes}, $space->{totalBytes} - $space->{freeBytes}, 1);
}

sub activate_storage (@) { return 1 }

sub deactivate_storage (@) { return 1 }

sub list_images ($class, $storeid, $scfg, $vmid = undef, $vollist = undef, @) {
    my ($id, @images) = (cluster_id());
    for my $volume (grep { $WITH_FOREIGN || !is_foreign($_, $id) } volumes_of($scfg, $storeid)) {
        my $name = volname_of($storeid, $volume);
        my ($volid, $owner) = ("$storeid:$name", $name =~ /-(\d+)-/);
        next if $vollist ? !grep { $_ eq $volid } @$vollist : defined $vmid && $owner != $vmid;
        push @images, {
            volid => $volid,
            vmid => $owner,
            format => 'raw',
            size => $volume->{sizeBytes},
            ctime => int($volume->{createdAtMs} / 1000),
        };
    }
    return \@images;
}

sub find_free_diskname ($class, @arguments) {
    local $WITH_FOREIGN = 1;
    return $class->SUPER::find_free_diskname(@arguments);
}

# ---- disks ----

# Rounds no more than a volume needs: QEMU mirrors only between disks of equal size.
my sub volume_bytes ($bytes) { return max($MIB, 4096 * int(($bytes + 4095) / 4096)) }

sub alloc_image ($class, $storeid, $scfg, $vmid, $fmt, $name, $kib) {
    die "Mirach has only raw disks\n" if $fmt ne 'raw';
    die "the name '$name' does not begin with 'vm-$vmid-'\n" if $name && $name !~ /\Avm-$vmid-/;
    $name ||= $class->find_free_diskname($storeid, $scfg, $vmid);
    $class->parse_volname($name);
    my %volume = (name => volume_name($storeid, $name), sizeBytes => volume_bytes($kib * 1024), pool => pool($scfg));
    my %tags = ('pve-storage' => $storeid, cluster_tag(), name_tag($storeid, $name));
    $volume{labels} = { tags => \%tags };
    $volume{stripes} = 0 + $scfg->{'mirach-stripes'} if $scfg->{'mirach-stripes'};
    # This host may be no storage node, and 0.6.0 does not know the field.
    my ($node, $far) = (lc own_node(), [qw(NO_SUCH_NODE INVALID_ARGUMENT)]);
    my $near = $node && call($scfg, POST => 'volumes', { %volume, near => $node }, unless => $far);
    call($scfg, POST => 'volumes', \%volume) if !$near;
    return $name;
}

sub clone_image ($class, $scfg, $storeid, $volname, $vmid, $snap = undef) {
    my $name = $class->find_free_diskname($storeid, $scfg, $vmid);
    my %clone = (name => volume_name($storeid, $name), flattenDeep => JSON::PP::true, pool => pool($scfg));
    $clone{snapshot} = snapshot_name($snap) if $snap;
    my $inherited = own($scfg, volume_path($storeid, $volname))->{labels}{tags};
    $clone{labels}{tags} = { %$inherited, cluster_tag(), name_tag($storeid, $name) };
    delete $clone{labels}{tags}{'pve-shared'};
    change($scfg, POST => volume_path($storeid, $volname), '/clones', \%clone);
    return $name;
}

# `mirach map` maps a snapshot as a clone for each host.
my sub own_clone ($snapshot) { return "mapped-$snapshot->{id}-" . substr(sha256_hex(own_host()), 0, 16) }

# Proxmox seldom deactivates a snapshot, and such a clone outlives a reboot.
my sub unmap_snapshot ($scfg, $snapshot) {
    my $disk = "$snapshot->{volume}\@$snapshot->{name}";
    my $here = -l link_of($disk);
    for my $name (grep { /\Amapped-$snapshot->{id}-[0-9a-f]{16}\z/ } $snapshot->{clones}->@*) {
        my $clone = fence_dead_hosts($scfg, "volumes/$name", idle => 1) or next;
        if (is_mapped_here($clone)) { $here = 1 }
        elsif ($clone->{hosts}->@*) { warn still_mapped($disk, $clone->{hosts}[0]) }
        else { call($scfg, DELETE => "volumes/$name?now=true&" . as_of($clone), undef, unless => ['NO_SUCH_VOLUME']) }
    }
    mirach($scfg, 'unmap', $disk) if $here;
    unlink link_of($disk);
    unmark(own_clone($snapshot));
    return;
}

# Nobody may have a volume that is deleted, renamed or rolled back. Returns its path.
my sub unused ($class, $storeid, $scfg, $volname) {
    my $path = volume_path($storeid, $volname);
    $class->deactivate_volume($storeid, $scfg, $volname);
    require_no_other_host($scfg, fence_dead_hosts($scfg, $path, idle => 1) // return $path);
    return $path;
}

# The same for a volume that gives up its name, by which its snapshots are mapped too.
my sub released ($class, $storeid, $scfg, $volname) {
    my $path = unused($class, $storeid, $scfg, $volname);
    unmap_snapshot($scfg, $_) for map {@$_} call($scfg, GET => "$path/snapshots", undef, unless => ['NO_SUCH_VOLUME']);
    return $path;
}

sub free_image ($class, $storeid, $scfg, $volname, @) {
    my $path = released($class, $storeid, $scfg, $volname);
    my $volume = own($scfg, $path, unless => ['NO_SUCH_VOLUME']) or return;
    call($scfg, DELETE => "$path?with-snapshots=true&deferred=true&" . as_of($volume), undef, unless => ['NO_SUCH_VOLUME']);
    return;
}

sub rename_volume ($class, $scfg, $storeid, $volname, $vmid, $name = undef) {
    $name ||= $class->find_free_diskname($storeid, $scfg, $vmid);
    $class->parse_volname($name);
    my $path = released($class, $storeid, $scfg, $volname);
    my %tag = name_tag($storeid, $volname, $name);
    change($scfg, POST => $path, '/settings', { labels => { tags => \%tag } }) if %tag;
    change($scfg, POST => $path, '/rename', { name => volume_name($storeid, $name) });
    return "$storeid:$name";
}

sub create_base ($class, $storeid, $scfg, $volname) {
    my (undef, $name, $vmid, undef, undef, $is_base) = $class->parse_volname($volname);
    die "'$volname' is a template already\n" if $is_base;
    $name =~ s/\Avm-/base-/;
    $class->rename_volume($scfg, $storeid, $volname, $vmid, $name);
    return $name;
}

sub volume_size_info ($class, $scfg, $storeid, $volname, @) {
    my $volume = own($scfg, volume_path($storeid, $volname));
    return wantarray ? ($volume->{sizeBytes}, 'raw', $volume->{allocatedBytes} // 0, undef) : $volume->{sizeBytes};
}

my sub device_bytes ($path) { open my $disk, '<', $path or die "cannot open $path: $!\n"; return sysseek($disk, 0, 2) }

sub volume_resize ($class, $scfg, $storeid, $volname, $bytes, $running = undef, $snapname = undef) {
    die "a snapshot keeps its size\n" if $snapname;
    change($scfg, POST => volume_path($storeid, $volname), '/size', { sizeBytes => volume_bytes($bytes) });
    # QEMU and resize2fs are told next, and need the kernel to know.
    my $path = $class->path($scfg, $volname, $storeid);
    my $end = time + $PATIENCE_SECONDS;
    while (-b $path && device_bytes($path) < $bytes) {
        die "$path has not grown yet\n" if time >= $end;
        sleep 0.1;
    }
    return 1;
}

# A link outlives `mirach unmap`, and its volume may return under another guest's name. Linux uses no diskseq twice.
my sub unique_name ($disk) {
    my ($folder, $inode) = ("$ROOT/dev/disk/by-diskseq", join ' ', (stat $disk)[0, 1]);
    my $number = max(map { m{/(\d+)\z} } grep { $inode && $inode eq join ' ', (stat)[0, 1] } glob "$folder/*");
    return "$folder/" . ($number // die "udev has made no link in $folder for $disk\n");
}

# A disk has one writer. Another node that still has it, as a migration's source does, loses it at the first write here.
my sub map_disk ($scfg, $volume, $volname) {
    my $name = ($volume->{name} =~ /\A([a-z0-9][a-z0-9._-]*)\z/)[0];
    # Two shared hosts are from before level 7, and stay so until one is left.
    my $shared = grep { $_->{mode} eq 'SHARED' } $volume->{hosts}->@*;
    if ($shared < 2 && !is_for_several($volume, $volname)) {
        for my $other (is_mapped_here($volume) ? () : grep { $_->{kept} } other_hosts($scfg, $volume)) {
            die still_mapped($name, $other) =~ s/\n/, or see docs\/proxmox.md to share it\n/r;
        }
        my $printed = eval { mirach($scfg, 'map', $name, '--migrate') };
        return $printed if defined $printed;
        # Below level 7, only shared mappings can migrate.
        die $@ if $@ !~ /\bUNSUPPORTED_VERSION\b/;
    }
    return mirach($scfg, 'map', $name, '--shared');
}

sub activate_volume ($class, $storeid, $scfg, $volname, $snapname = undef, @) {
    my $link = $class->path($scfg, $volname, $storeid, $snapname);
    my $found = fence_dead_hosts($scfg, volume_path($storeid, $volname), leftovers => !$snapname)
        or die "the disk $volname does not exist\n";
    my $volume = volume_name($storeid, $volname);
    if ($snapname) {
        # A host gets its NQN at its first mapping.
        own_host() or $class->activate_volume($storeid, $scfg, $volname);
        $volume = own_clone(call($scfg, GET => "volumes/$volume/snapshots/" . snapshot_name($snapname)));
    }
    make_path("$ROOT/run/udev/mirach");
    open my $mark, '>', mark_of($volume) or die "cannot mark the disk of $volname: $!\n";
    my $printed = $snapname
        ? mirach($scfg, 'map', disk_name($storeid, $volname, $snapname))
        : map_disk($scfg, $found, $volname);
    my ($disk) = $printed =~ m{^(/dev/disk/by-id/\S+)$}m or die "udev has made no link for the disk of $volname\n";
    set_link($link, unique_name("$ROOT$disk")) or die "cannot make $link: $!\n";
    return 1;
}

sub deactivate_volume ($class, $storeid, $scfg, $volname, $snapname = undef, @) {
    my $link = $class->path($scfg, $volname, $storeid, $snapname);
    my $volume = own($scfg, volume_path($storeid, $volname), unless => ['NO_SUCH_VOLUME']);
    # The link is gone after a reboot, and the order is not.
    if ($volume && (-l $link || !$snapname && is_mapped_here($volume))) {
        mirach($scfg, 'unmap', disk_name($storeid, $volname, $snapname));
    }
    unlink $link;
    unmark(volume_name($storeid, $volname)) if !$snapname;
    return 1;
}

sub map_volume ($class, $storeid, $scfg, $volname, $snapname = undef, @) {
    $class->activate_volume($storeid, $scfg, $volname, $snapname);
    return scalar $class->path($scfg, $volname, $storeid, $snapname);
}

sub unmap_volume ($class, @arguments) { return $class->deactivate_volume(@arguments) }

# ---- snapshots ----

sub volume_snapshot ($class, $scfg, $storeid, $volname, $snap) {
    my $path = volume_path($storeid, $volname);
    change($scfg, POST => $path, '/snapshots', { name => snapshot_name($snap) })->{state} eq 'READY'
        or die "the snapshot of $volname is not ready in time\n";
    return;
}

# Asked for each disk before Proxmox stops and locks the guest.
sub volume_rollback_is_possible ($class, $scfg, $storeid, $volname, $snap, @) {
    my $path = volume_path($storeid, $volname);
    call($scfg, GET => "$path/snapshots/" . snapshot_name($snap));
    require_no_other_host($scfg, own($scfg, $path));
    return 1;
}

sub volume_snapshot_rollback ($class, $scfg, $storeid, $volname, $snap) {
    my $path = unused($class, $storeid, $scfg, $volname);
    change($scfg, POST => "$path/snapshots/" . snapshot_name($snap), '/rollback?' . as_of(call($scfg, GET => $path)), {});
    return;
}

sub volume_snapshot_delete ($class, $scfg, $storeid, $volname, $snap, @) {
    own($scfg, my $path = volume_path($storeid, $volname));
    $path .= '/snapshots/' . snapshot_name($snap);
    my $snapshot = call($scfg, GET => $path, undef, unless => ['NO_SUCH_SNAPSHOT']) or return;
    unmap_snapshot($scfg, $snapshot);
    call($scfg, DELETE => "$path?deferred=true", undef, id => $snapshot->{id}, unless => ['NO_SUCH_SNAPSHOT']);
    return;
}

sub volume_snapshot_needs_fsfreeze (@) { return 1 }

sub volume_has_feature ($class, $scfg, $feature, $storeid, $volname, $snapname = undef, @) {
    my %of = (
        snapshot => 'current snapshot',
        template => 'current',
        rename => 'current',
        clone => 'base snapshot',
        copy => 'base current snapshot',
        sparseinit => 'base current',
    );
    my $kind = $snapname ? 'snapshot' : ($class->parse_volname($volname))[5] ? 'base' : 'current';
    return (grep { $_ eq $kind } split ' ', $of{$feature} // '') ? 1 : undef;
}

# ---- streams ----

sub volume_import_formats ($class, $scfg, $storeid, $volname, $snap = undef, $base = undef, $with_snapshots = 0, @) {
    return defined $base || $with_snapshots ? () : 'raw+size';
}

sub volume_export_formats ($class, @arguments) { return $class->volume_import_formats(@arguments) }

1;
