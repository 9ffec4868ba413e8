#!/usr/bin/perl -T

# The calls of qemu-server 9.2, pve-container 6.1 and pvesm 9.1, in their order and in taint mode, against a real
# cluster. Settings and arguments are those of plugin.t. Without MIRACH_MAP, disks are files. PVE_LIB names the folders
# of a real PVE::Storage.

use v5.36;

use Cwd qw(abs_path);
use File::Temp qw(tempdir);
use JSON::PP qw(decode_json encode_json);
use Scalar::Util qw(tainted);
use Test::More;

sub setting ($name) { return (($ENV{$name} // '') =~ /\A(.*)\z/)[0] }

my ($here) = abs_path(__FILE__) =~ m{\A(.*)/};
my ($real, $mapping) = map { setting($_) } qw(PVE_LIB MIRACH_MAP);
my $folder = tempdir(DIR => '/tmp', CLEANUP => 1);
my $root = $mapping ? '' : $folder;
symlink "$here/mirach", "$folder/mirach" if !$mapping;
local @ENV{qw(PATH ROOT)} = ("$folder:/usr/sbin:/usr/bin", $root);
delete @ENV{qw(IFS CDPATH ENV BASH_ENV)};

unshift @INC, "$here/..", $real ? split(/:/, $real) : "$here/lib";
require "$here/stubs.pl" if $real;
require PVE::Storage::Custom::MirachPlugin;
PVE::Storage::Custom::MirachPlugin->register if $real;
require PVE::Storage;
{ no warnings 'once'; $PVE::Storage::Custom::Mirach::Api::ROOT = $root }

my @stores = my ($store, $odd_store) = ("pve$$", "Pve.$$-" . 'x' x 60);
my %scfg = map { setting($_->[1]) ? ("mirach-$_->[0]" => setting($_->[1])) : () }
    [endpoints => 'MIRACH_ENDPOINT'], ['token-file' => 'MIRACH_TOKEN_FILE'], ['ca-file' => 'MIRACH_CA'];
my $section = join '', map {"\t$_ $scfg{$_}\n"} keys %scfg;
my $cfg = $real
    ? PVE::Storage::Plugin->parse_config('storage.cfg', join "\n", map {"mirach: $_\n$section"} @stores)
    : { ids => { map { $_ => \%scfg } @stores } };

sub pve ($function, @arguments) { return PVE::Storage->can($function)->($cfg, @arguments) }

sub refusal (@call) { return eval { pve(@call); 1 } ? 'no refusal' : $@ }

sub disk ($name = undef, $kib = 2048) { return pve(vdisk_alloc => $store, 100, 'raw', $name, $kib) }

sub disks () { return sort map { $_->{volid} } map { pve(vdisk_list => $_)->{$_}->@* } @stores }

sub opened ($mode, $path) { open my $file, $mode, $path or die "cannot open $path: $!"; return $file }

sub contents ($path) { local $/; return scalar readline opened('<', $path) }

sub write_to ($volid, $data) { return syswrite opened('+<', scalar pve(path => $volid)), $data }

sub devices () { return grep { !$mapping || /nvme-uuid/ } glob "$root/dev/disk/by-id/*" }

sub stream ($data) {
    syswrite opened('>', "$folder/stream"), $data;
    return opened('<', "$folder/stream");
}

sub api ($method, $path, $body = undef) {
    my ($ca, $token_file) = @scfg{qw(mirach-ca-file mirach-token-file)};
    my %headers = ('Content-Type' => 'application/json');
    $headers{Authorization} = 'Bearer ' . contents($token_file) =~ s/\s+//r if $token_file;
    my $node = ($ca ? 'https://' : 'http://') . $scfg{'mirach-endpoints'} =~ s/,.*//r;
    my $answer = HTTP::Tiny->new(verify_SSL => 1, SSL_options => { SSL_ca_file => $ca })
        ->request($method, "$node/v1/$path", { headers => \%headers, $body ? (content => encode_json($body)) : () });
    return $answer->{success} ? decode_json($answer->{content}) : $answer->{status};
}

sub sequence ($name, $tests) {
    return if @ARGV && !grep { $_ eq $name } @ARGV;
    return subtest $name => sub {
        $tests->();
        pve(vdisk_free => $_) for disks();
        is_deeply [disks(), devices(), glob "$root/dev/mirach/*"], [], 'deleting the disks leaves nothing';
    };
}

# PVE::VZDump::LXC, snapshot and cleanup; PVE::LXC::mountpoint_mount
sequence vzdump => sub {
    my $disk = disk();
    pve(activate_volumes => [$disk]);
    write_to($disk, 'first');
    ok pve(volume_has_feature => 'snapshot', $disk);
    pve(volume_snapshot => $disk, 'vzdump');
    pve(activate_volumes => [$disk], 'vzdump') for 1, 2;
    write_to($disk, 'later');
    is substr(contents(pve(map_volume => $disk, 'vzdump')), 0, 5), 'first', 'reads the snapshot';
    my @models = $mapping ? map { contents($_) =~ s/\s+\z//r } glob '/sys/class/nvme/*/model' : "Mirach $disk" =~ tr/:/./r;
    ok -e "$root/run/udev/mirach/$_", "udev knows that $_ is a guest's" for @models;
    pve(volume_snapshot_delete => $disk, 'vzdump');
    is scalar(devices()), 1, 'the snapshot is unmapped, though nobody has deactivated it';
};

# PVE::CLI::pct, which activates the disk first only since 2024
sequence 'pct fsck' => sub {
    my $disk = disk();
    my $path = pve(map_volume => $disk);
    ok -e $path && !tainted($path), 'gets an inactive disk';
    pve(unmap_volume => $disk);
    is_deeply [devices(), glob "$root/dev/mirach/*"], [], 'and leaves it inactive';
    pve(deactivate_volumes => [$disk]);
};

sequence 'a name is reused after mirach unmap' => sub {
    my ($old, $new) = (disk(), "$store:vm-101-disk-0");
    my ($from, $to) = map {tr/:/./r} $old, $new;
    pve(activate_volumes => [$old]);
    write_to($old, 'first');
    local $ENV{MIRACH_TOKEN} = $scfg{'mirach-token-file'} && contents($scfg{'mirach-token-file'}) =~ s/\s+//r;
    is system(qw(mirach unmap), $from, '--endpoint', $scfg{'mirach-endpoints'}), 0;
    ok ref api(POST => "volumes/$from/rename", { name => $to }), 'another node gives the disk to another guest';
    rename "$folder/volumes/$from", "$folder/volumes/$to" if !$mapping;
    is substr(contents(pve(map_volume => $new)), 0, 5), 'first', 'which comes here';
    is disk(), $old;
    ok !-e pve(path => $old), 'the old link leads nowhere';
    is substr(contents(pve(map_volume => $old)), 0, 5), "\0" x 5, 'until the new disk is mapped';
};

# PVE::API2::Qemu, clone_vm; PVE::QemuServer::clone_disk
sequence 'qm clone --snapname' => sub {
    my ($disk, $cloudinit) = (disk(), disk('vm-100-cloudinit'));
    pve(activate_volumes => [$disk]);
    pve(volume_snapshot => $disk, 'One');
    ok pve(volume_has_feature => @$_, 'One'), "@$_" for [clone => $disk], [copy => $disk], [copy => $cloudinit];
    pve(activate_volumes => [$disk], 'One');
    is pve(vdisk_clone => $disk, 101, 'One'), "$store:vm-101-disk-0";
    pve(deactivate_volumes => [$disk], 'One');
    is scalar(devices()), 1, 'with --target, only the snapshot is deactivated';
    pve(activate_volumes => [$disk], 'One');
    ok -e pve(path => $disk, 'One'), 'a full clone can read it, and leaves it active';
};

sequence 'qm delsnapshot after a node was lost' => sub {
    pve(volume_snapshot => my $disk = disk(), 'one');
    my $path = 'volumes/' . $disk =~ tr/:/./r;
    my $left = 'mapped-' . api(GET => "$path/snapshots/pve-one")->{id} . '-' . 'a' x 16;
    ok ref api(POST => "$path/clones", { name => $left, snapshot => 'pve-one' });
    my $clone = pve(vdisk_clone => $disk, 101, 'one');
    pve(volume_snapshot_delete => $disk, 'one');
    is_deeply [grep { $_->{name} eq $left && $_->{state} ne 'DELETING' } api(GET => 'volumes')->@*], [], 'its mapping is gone';
    is_deeply [disks()], [$disk, $clone], 'a linked clone stays';
};

# PVE::QemuServer::clone_disk; PVE::QemuServer::Cloudinit::commit_cloudinit_disk
sequence 'qm disk move, resize and start' => sub {
    my $disk = disk(undef, 1024 + 792);
    is scalar pve(volume_size_info => $disk, 10), 1816 << 10, 'a mirror gets the size of its source';
    pve(volume_resize => $disk, 1820 << 10, 0);
    is scalar pve(volume_size_info => $disk, 10), 1820 << 10;
    like refusal(activate_volumes => ["$store:vm-100-cloudinit"]), qr/does not exist/;
    my @values = (pve(volume_size_info => $disk), pve(path => $disk), values pve(vdisk_list => $store)->{$store}[0]->%*);
    is_deeply [grep { tainted $_ } @values], [], 'all can be passed to qemu-img';
};

# PVE::QemuConfig::__snapshot_save_vmstate; PVE::AbstractConfig::snapshot_rollback
sequence 'qm snapshot --vmstate and rollback' => sub {
    my ($disk, @snaps) = (disk(), map { 'A' x 39 . $_ } qw(B b));
    my @states = map { disk("vm-100-state-$_") } @snaps;
    pve(volume_snapshot => $disk, $_) for @snaps;
    is_deeply [disks()], [$disk, @states], 'the longest names are kept apart';
    like refusal(volume_rollback_is_possible => $disk, 'none'), qr/NO_SUCH_SNAPSHOT/;
    pve(activate_volumes => [$disk]);
    ok pve(volume_rollback_is_possible => $disk, $snaps[0]), 'is asked while the guest runs';
    pve(deactivate_volumes => [$disk]);
    pve(volume_snapshot_rollback => $disk, $snaps[0]);
};

sequence 'qm template, on a storage with a long name' => sub {
    my $base = pve(vdisk_create_base => pve(vdisk_alloc => $odd_store, 100, 'raw', 'vm-100-My.disk', 2048));
    pve(activate_volumes => [$base]);
    pve(rename_volume => pve(vdisk_clone => $base, 101), 102);
    is_deeply [disks()], ["$odd_store:base-100-My.disk", "$odd_store:vm-102-disk-0"];
};

# PVE::CLI::pvesm, which activates nothing
sequence 'pvesm export and import' => sub {
    my $disk = "$store:vm-100-disk-7";
    my $data = pack 'Q< a1500000 a597152', 2 << 20, "\xff\r\nfirst", 'later';
    is_deeply [pve("volume_${_}_formats" => $disk, undef, undef, 0)], ['raw+size'] for qw(import export);
    is pve(volume_import => stream($data), $disk, 'raw+size', undef, undef, 0, 0), $disk;
    pve(volume_export => opened('>', "$folder/out"), $disk, 'raw+size', undef, undef, 0);
    ok contents("$folder/out") eq $data, 'every byte returns';
    is scalar(devices()), 0, 'nothing stays mapped';
};

sequence 'qm migrate --targetstorage' => sub {
    my ($disk, $data) = (disk(), pack 'Q< a512', 512, 'first');
    my sub importing ($data, $volid, $rename) { return (volume_import => stream($data), $volid, 'raw+size', undef, undef, 0, $rename) }
    is_deeply [pve(volume_import_formats => $disk, undef, undef, 1)], [], 'snapshots are not dropped silently';
    like refusal(importing($data, $disk, 0)), qr/already exists/;
    like refusal(importing($_, $disk, 1)), qr/stated size/ for '', substr($data, 0, -1), "$data.";
    is_deeply [disks()], [$disk], 'a failed import leaves nothing';
    is pve(importing($data, $disk, 1)), "$store:vm-100-disk-1";
    is pve(importing($data, "$store:base-101-disk-3", 1)), "$store:base-101-disk-$_" for 3, 0;
};

done_testing;
