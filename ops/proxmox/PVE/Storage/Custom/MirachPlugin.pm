package PVE::Storage::Custom::MirachPlugin;

# Raw disks for Proxmox VE's machines and containers. Orders go to Mirach's HTTP API, and `mirach map` connects a
# disk. docs/proxmox.md is the manual.

use v5.36;

use Digest::SHA qw(sha256_hex);
use File::Path qw(make_path);
use HTTP::Tiny;
use JSON::PP qw(decode_json encode_json);
use List::Util qw(all first min);
use Time::HiRes qw(sleep time);

use parent qw(PVE::Storage::Plugin);

my $LINKS = '/dev/mirach';
my $MIB = 1 << 20;
my $PATIENCE_SECONDS = 90;
my $RENEWAL_SECONDS = 3600;

# When this process last renewed the token of each storage.
my %renewed;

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
    };
}

sub options (@) {
    return {
        'mirach-endpoints' => {},
        # Fixed, since a clone lies in the pool of its template.
        'mirach-pool' => { optional => 1, fixed => 1 },
        map { $_ => { optional => 1 } } qw(mirach-token-file mirach-ca-file content format nodes shared disable bwlimit),
    };
}

sub check_config ($class, $storeid, $config, $create, @more) {
    die "the name of a Mirach storage has no capitals\n" if $storeid =~ /[A-Z]/;
    $config->{shared} = 1 if $create;
    return $class->SUPER::check_config($storeid, $config, $create, @more);
}

# ---- names ----

# Mirach's names have no capitals, and those that are taken here no dots. Matching also untaints.
my sub spelt ($prefix, $name) {
    my ($plain) = $name =~ /\A([A-Za-z0-9_-]+)\z/ or die "Mirach takes no name '$name'\n";
    my ($valid) = ($prefix . $plain =~ s/([A-Z])/.\l$1/gr) =~ /\A([a-z0-9][a-z0-9._-]{0,62})\z/
        or die "Mirach takes no name '$prefix$name'\n";
    return $valid;
}

my sub volume_name ($storeid, $volname) { return spelt("$storeid.", $volname) }

my sub volume_path ($storeid, $volname) { return 'volumes/' . volume_name($storeid, $volname) }

my sub snapshot_name ($snap) { return spelt('pve-', $snap) }

my sub pool ($scfg) {
    my $name = $scfg->{'mirach-pool'} // 'default';
    my ($valid) = $name =~ /\A([a-z0-9][a-z0-9._-]{0,62})\z/ or die "not the name of a Mirach pool: '$name'\n";
    return $valid;
}

sub parse_volname ($class, $volname) {
    my ($name, $kind, $vmid) = $volname =~ /\A((vm|base)-(\d+)-[A-Za-z0-9_-]+)\z/
        or die "not the name of a Mirach disk: '$volname'\n";
    return ('images', $name, $vmid, undef, undef, $kind eq 'base', 'raw');
}

sub path ($class, $scfg, $volname, $storeid, $snapname = undef) {
    die "a snapshot cannot be opened; clone it\n" if $snapname;
    my ($type, undef, $vmid) = $class->parse_volname($volname);
    my $path = "$LINKS/" . volume_name($storeid, $volname);
    return wantarray ? ($path, $vmid, $type) : $path;
}

# ---- the API and the program ----

my sub endpoints ($scfg) {
    return map { /\A([\w.:\[\]-]+)\z/ ? "$1" : die "not an endpoint: '$_'\n" } split /\s*,\s*/, $scfg->{'mirach-endpoints'};
}

my sub first_line ($file) {
    open my $in, '<', $file or die "cannot read $file: $!\n";
    my ($word) = (<$in> // '') =~ /(\S+)/ or die "$file is empty\n";
    return $word;
}

my sub own_host () { return -e '/etc/nvme/hostnqn' ? first_line('/etc/nvme/hostnqn') : '' }

# Returns the answer, or nothing after one of the error codes under `unless`. Repeats under one key, at one node after
# the other, until the outcome is known.
my sub call ($scfg, $method, $path, $body = undef, %how) {
    my ($ca, $token_file) = $scfg->@{qw(mirach-ca-file mirach-token-file)};
    die "mirach-token-file needs mirach-ca-file\n" if $token_file && !$ca;
    my $patience = $how{patience} // $PATIENCE_SECONDS;
    my $http = HTTP::Tiny->new(
        timeout => $patience,
        verify_SSL => 1,
        SSL_options => { $ca ? (SSL_ca_file => $ca) : () },
        map { $_ => undef } qw(proxy http_proxy https_proxy),
    );
    my %headers = (
        'Content-Type' => 'application/json',
        'Idempotency-Key' => sha256_hex($$, time, rand, $path),
        $how{id} ? ('If-Match' => $how{id}) : (),
        $token_file ? (Authorization => 'Bearer ' . first_line($token_file)) : (),
    );
    my ($end, $answer) = (time + $patience);
    while (1) {
        for my $endpoint (endpoints($scfg)) {
            my $url = ($ca ? 'https' : 'http') . "://$endpoint/v1/$path";
            $answer = $http->request($method, $url, { headers => \%headers, $body ? (content => encode_json($body)) : () });
            return $answer->{content} ? decode_json($answer->{content}) : {} if $answer->{success};
            next if grep { $answer->{status} == $_ } 429, 502, 503, 504, 599;
            my $error = eval { decode_json($answer->{content}) } // { code => $answer->{status} };
            return if grep { $_ eq $error->{code} } ($how{unless} // [])->@*;
            die 'Mirach: ' . join('; ', grep { $_ } $error->@{qw(code detail remedy)}) . "\n";
        }
        die "Mirach does not answer: $answer->{content}\n" if time >= $end;
        sleep 0.5;
    }
}

# Changes the volume or snapshot that has this path now. Proxmox soon gives a name to another, which a request that was
# given up and comes late must spare.
my sub change ($scfg, $method, $path, $rest, $body = undef, %how) {
    my $found = call($scfg, GET => $path, undef, %how) or return;
    return call($scfg, $method, "$path$rest", $body, %how, id => $found->{id});
}

# The query of a change that must have no effect if others have used this volume since, however late it comes.
my sub as_of ($volume) {
    my ($revision) = ($volume->{revision} // '') =~ /\A([\w.-]+)\z/ or die "the Mirach cluster is not at level 4\n";
    return "revision=$revision";
}

my sub mirach ($scfg, @words) {
    my ($ca, $token_file) = $scfg->@{qw(mirach-ca-file mirach-token-file)};
    local @ENV{qw(MIRACH_TOKEN MIRACH_CA)} = $token_file ? (first_line($token_file), $ca) : ('', '');
    open my $out, '-|', 'mirach', @words, '--endpoint', join(',', endpoints($scfg)) or die "cannot run mirach: $!\n";
    my $printed = join '', <$out>;
    close $out or die "'mirach @words' has failed\n";
    return $printed;
}

# Proxmox has fenced a node before it starts its guests elsewhere, but a disk that still has an order cannot be deleted.
# With `idle` also hosts that are known not to be connected: a node's orders outlive its reboot.
my sub fence_dead_hosts ($scfg, $path, %also) {
    while (my $volume = call($scfg, GET => $path, undef, unless => ['NO_SUCH_VOLUME'])) {
        my @others = grep { $_->{host} ne own_host() } $volume->{hosts}->@* or last;
        my %down = map { $_->{name} => $_->{state} eq 'DOWN' } call($scfg, GET => 'gateways')->@*;
        my $dead = first {
            all { $down{ $_->{gateway} } || $also{idle} && $_->{state} && !$_->{connected} } $_->{paths}->@*;
        } @others or last;
        my ($host) = $dead->{host} =~ /\A([\w.:@~-]+)\z/;
        call($scfg, DELETE => "$path/hosts/$host?" . as_of($volume), undef, unless => ['STALE_REVISION']);
    }
    return;
}

# ---- the storage ----

sub status ($class, $storeid, $scfg, @) {
    my $space = call($scfg, GET => 'pools/' . pool($scfg), undef, patience => 3);
    if ($scfg->{'mirach-token-file'} && time - ($renewed{$storeid} // 0) > $RENEWAL_SECONDS) {
        call($scfg, POST => 'tokens/own', undef, patience => 3, unless => ['FORBIDDEN']);
        $renewed{$storeid} = time;
    }
    return ($space->{totalBytes}, $space->{freeBytes}, $space->{totalBytes} - $space->{freeBytes}, 1);
}

sub activate_storage (@) { return 1 }

sub deactivate_storage (@) { return 1 }

sub list_images ($class, $storeid, $scfg, $vmid = undef, $vollist = undef, @) {
    my @images;
    for my $volume (call($scfg, GET => "volumes?tag=pve-storage%3D$storeid")->@*) {
        my ($name, $owner) = $volume->{name} =~ /\A\Q$storeid\E\.((?:vm|base)-(\d+)-\S+)\z/ or next;
        my $volid = "$storeid:" . $name =~ s/\.([a-z])/\u$1/gr;
        next if $volume->{state} eq 'DELETING';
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

# ---- disks ----

my sub whole_mib ($bytes) { return $MIB * (int(($bytes + $MIB - 1) / $MIB) || 1) }

sub alloc_image ($class, $storeid, $scfg, $vmid, $fmt, $name, $kib) {
    die "Mirach has only raw disks\n" if $fmt ne 'raw';
    die "the name '$name' does not begin with 'vm-$vmid-'\n" if $name && $name !~ /\Avm-$vmid-/;
    $name ||= $class->find_free_diskname($storeid, $scfg, $vmid);
    my %volume = (name => volume_name($storeid, $name), sizeBytes => whole_mib($kib * 1024), pool => pool($scfg));
    call($scfg, POST => 'volumes', { %volume, labels => { tags => { 'pve-storage' => $storeid } } });
    return $name;
}

sub clone_image ($class, $scfg, $storeid, $volname, $vmid, $snap = undef) {
    my $name = $class->find_free_diskname($storeid, $scfg, $vmid);
    my %clone = (name => volume_name($storeid, $name), flattenDeep => JSON::PP::true, pool => pool($scfg));
    $clone{snapshot} = snapshot_name($snap) if $snap;
    change($scfg, POST => volume_path($storeid, $volname), '/clones', \%clone);
    return $name;
}

# Nobody may have a volume that is deleted, renamed or rolled back. Returns its path.
my sub unused ($class, $storeid, $scfg, $volname) {
    $class->deactivate_volume($storeid, $scfg, $volname);
    fence_dead_hosts($scfg, volume_path($storeid, $volname), idle => 1);
    return volume_path($storeid, $volname);
}

sub free_image ($class, $storeid, $scfg, $volname, @) {
    my $path = unused($class, $storeid, $scfg, $volname);
    my $volume = call($scfg, GET => $path, undef, unless => ['NO_SUCH_VOLUME']) or return;
    call($scfg, DELETE => "$path?with-snapshots=true&deferred=true&" . as_of($volume), undef, unless => ['NO_SUCH_VOLUME']);
    return;
}

sub rename_volume ($class, $scfg, $storeid, $volname, $vmid, $name = undef) {
    $name ||= $class->find_free_diskname($storeid, $scfg, $vmid);
    change($scfg, POST => unused($class, $storeid, $scfg, $volname), '/rename', { name => volume_name($storeid, $name) });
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
    my $volume = call($scfg, GET => volume_path($storeid, $volname));
    return wantarray ? ($volume->{sizeBytes}, 'raw', $volume->{allocatedBytes} // 0, undef) : $volume->{sizeBytes};
}

my sub device_bytes ($path) {
    open my $disk, '<', $path or die "cannot open $path: $!\n";
    return sysseek($disk, 0, 2);
}

sub volume_resize ($class, $scfg, $storeid, $volname, $bytes, $running = undef, $snapname = undef) {
    die "a snapshot keeps its size\n" if $snapname;
    change($scfg, POST => volume_path($storeid, $volname), '/size', { sizeBytes => whole_mib($bytes) });
    # QEMU and resize2fs are told next, and need the kernel to know.
    my $path = $class->path($scfg, $volname, $storeid);
    my $end = time + $PATIENCE_SECONDS;
    while (-b $path && device_bytes($path) < $bytes) {
        die "$path has not grown yet\n" if time >= $end;
        sleep 0.1;
    }
    return 1;
}

# Shared, since a migration starts its target while the source runs.
sub activate_volume ($class, $storeid, $scfg, $volname, $snapname = undef, @) {
    my $link = $class->path($scfg, $volname, $storeid, $snapname);
    fence_dead_hosts($scfg, volume_path($storeid, $volname));
    # Only that name is never given to another volume's disk.
    my ($disk) = mirach($scfg, 'map', volume_name($storeid, $volname), '--shared') =~ m{^(/dev/disk/by-id/\S+)$}m
        or die "udev has made no link for the disk of $volname\n";
    make_path($LINKS);
    symlink($disk, "$link~$$") && rename("$link~$$", $link) or die "cannot make $link: $!\n";
    return 1;
}

sub deactivate_volume ($class, $storeid, $scfg, $volname, $snapname = undef, @) {
    return 1 if $snapname;
    my $link = $class->path($scfg, $volname, $storeid);
    my $volume = call($scfg, GET => volume_path($storeid, $volname), undef, unless => ['NO_SUCH_VOLUME']);
    # The link is gone after a reboot, and the order is not.
    if ($volume && (-l $link || grep { $_->{host} eq own_host() } $volume->{hosts}->@*)) {
        mirach($scfg, 'unmap', volume_name($storeid, $volname));
    }
    unlink $link;
    return 1;
}

# ---- snapshots ----

sub volume_snapshot ($class, $scfg, $storeid, $volname, $snap) {
    my $path = volume_path($storeid, $volname);
    change($scfg, POST => $path, '/snapshots', { name => snapshot_name($snap) })->{state} eq 'READY'
        or die "the snapshot of $volname is not ready in time\n";
    return;
}

sub volume_snapshot_rollback ($class, $scfg, $storeid, $volname, $snap) {
    my $path = unused($class, $storeid, $scfg, $volname);
    change($scfg, POST => "$path/snapshots/" . snapshot_name($snap), '/rollback?' . as_of(call($scfg, GET => $path)), {});
    return;
}

sub volume_snapshot_delete ($class, $scfg, $storeid, $volname, $snap, @) {
    my $path = volume_path($storeid, $volname) . '/snapshots/' . snapshot_name($snap);
    change($scfg, DELETE => $path, '?deferred=true', undef, unless => ['NO_SUCH_SNAPSHOT']);
    return;
}

sub volume_snapshot_needs_fsfreeze (@) { return 1 }

sub volume_has_feature ($class, $scfg, $feature, $storeid, $volname, $snapname = undef, @) {
    my %of = (
        snapshot => 'current',
        template => 'current',
        rename => 'current',
        clone => 'base snapshot',
        copy => 'base current',
        sparseinit => 'base current',
    );
    my $kind = $snapname ? 'snapshot' : ($class->parse_volname($volname))[5] ? 'base' : 'current';
    return (grep { $_ eq $kind } split ' ', $of{$feature} // '') ? 1 : undef;
}

1;
