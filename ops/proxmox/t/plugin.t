#!/usr/bin/perl -T

# Calls the plug-in's methods against a real cluster: MIRACH_ENDPOINT, and for a closed one
# MIRACH_TOKEN_FILE and MIRACH_CA. With MIRACH_MAP=1 it also maps disks, which takes root, udev, the kernel's nvme-tcp,
# `mirach` in /usr/bin, a gateway that serves this host, and one that is down. MIRACH_POOL names a second pool of a
# closed cluster, with a quota of 64 MiB.

use v5.36;

use File::Temp qw(tempdir);
use JSON::PP qw(decode_json encode_json);
use Test::More import => ['!subtest'];

my $here;
BEGIN { ($here) = __FILE__ =~ m{\A(.*)/} }
use lib "$here/lib", "$here/..";
use PVE::Storage::Custom::MirachPlugin;

local $ENV{PATH} = '/usr/sbin:/usr/bin';
delete @ENV{qw(IFS CDPATH ENV BASH_ENV)};

sub setting ($name) { return (($ENV{$name} // '') =~ /\A(.*)\z/)[0] }

my $plugin = 'PVE::Storage::Custom::MirachPlugin';
my $store = "store$$";
my $scfg = {
    'mirach-endpoints' => setting('MIRACH_ENDPOINT'),
    'mirach-token-file' => setting('MIRACH_TOKEN_FILE'),
    'mirach-ca-file' => setting('MIRACH_CA'),
};

# Returns the file system of a new Proxmox cluster. Only its node `lost` is offline.
sub proxmox_cluster () {
    my $folder = tempdir(DIR => '/tmp', CLEANUP => 1);
    my %nodes = (lost => { online => 0, ip => '127.0.0.2' }, rebooted => { online => 1, ip => '127.0.0.3' });
    my %files = ('.members' => encode_json({ cluster => { name => 'pve', quorate => 1 }, nodelist => \%nodes }), 'pve-root-ca.pem' => $folder);
    for my $name (keys %files) {
        open my $file, '>', "$folder/$name" or die "cannot write $name: $!";
        print {$file} $files{$name};
    }
    return $folder;
}

$PVE::Storage::Custom::Mirach::Cluster::FOLDER = proxmox_cluster();

# Arguments choose among them by name.
sub subtest ($name, $tests) { return (!@ARGV || grep { $_ eq $name } @ARGV) && Test::More::subtest($name, $tests) }

sub disks (@which) { return [sort map { $_->{volid} } $plugin->list_images($store, $scfg, @which)->@*] }

sub refusal ($call) { return eval { $call->(); 1 } ? 'no refusal' : $@ }

sub contents ($name, $bytes = undef) {
    open my $disk, '+<', scalar $plugin->path($scfg, $name, $store) or die "cannot open $name: $!";
    defined $bytes ? syswrite($disk, $bytes) : sysread($disk, $bytes, 5);
    close $disk or die "cannot close $name: $!";
    return $bytes;
}

# Kills the caller while its first change waits in a node. Returns what lets that go on, and gives its status.
sub given_up ($call) {
    my ($send, @waiting) = \&HTTP::Tiny::request;
    no warnings 'redefine';
    local *HTTP::Tiny::request = sub (@request) {
        return $send->(@request) if $request[1] eq 'GET';
        @waiting = @request;
        die "killed\n";
    };
    refusal($call) eq "killed\n" or die "nothing was changed: $@";
    return sub { $send->(@waiting)->{status} };
}

# Asks a closed cluster, as another node of Proxmox VE would.
sub api ($method, $path, $body = undef) {
    open my $file, '<', $scfg->{'mirach-token-file'} or die "no token: $!";
    my %headers = (Authorization => 'Bearer ' . <$file> =~ s/\s+//r, 'Content-Type' => 'application/json');
    my ($node) = split /,/, $scfg->{'mirach-endpoints'};
    my $answer = HTTP::Tiny->new(verify_SSL => 1, SSL_options => { SSL_ca_file => $scfg->{'mirach-ca-file'} })
        ->request($method, "https://$node/v1/$path", { headers => \%headers, $body ? (content => encode_json($body)) : () });
    return $answer->{success} ? decode_json($answer->{content}) : die $answer->{content};
}

subtest 'the storage' => sub {
    is $plugin->api, 12, 'speaks the version of its Proxmox VE';
    my ($total, $free, $used, $active) = $plugin->status($store, $scfg);
    ok $active && $free > 0 && $total == $free + $used, 'has space';
    my $dead_first = { %$scfg, 'mirach-endpoints' => "127.0.0.1:0, $scfg->{'mirach-endpoints'}" };
    ok +($plugin->status($store, $dead_first))[3], 'answers while a node is dead';
};

subtest 'disks' => sub {
    is $plugin->alloc_image($store, $scfg, 100, 'raw', undef, 4097), 'vm-100-disk-0', 'get a free name';
    is $plugin->volume_size_info($scfg, $store, 'vm-100-disk-0'), 4100 << 10, 'have whole blocks';
    $plugin->alloc_image($store, $scfg, 100, 'raw', "vm-100-state-$_", 528) for qw(Old old);
    $plugin->alloc_image("$store-b", $scfg, 100, 'raw', undef, 1024);
    is_deeply disks(100), [map {"$store:vm-100-$_"} qw(disk-0 state-Old state-old)], 'keep capitals and storages apart';
    is_deeply disks(101), [], 'have an owner';
    like refusal(sub { $plugin->alloc_image($store, $scfg, 100, 'raw', 'vm-100-disk-0', 1) }), qr/VOLUME_EXISTS/;
    like refusal(sub { $plugin->free_image($store, $scfg, 'vm-100-x/../../trash') }), qr/not the name/;
    $plugin->volume_resize($scfg, $store, 'vm-100-disk-0', 8 << 20, 0);
    is $plugin->volume_size_info($scfg, $store, 'vm-100-disk-0'), 8 << 20, 'grow';
    is $plugin->rename_volume($scfg, $store, 'vm-100-state-old', 101, undef), "$store:vm-101-disk-0", 'change their owner';
    $plugin->free_image($store, $scfg, $_) for qw(vm-100-state-Old vm-101-disk-0 vm-101-disk-0);
    $plugin->free_image("$store-b", $scfg, 'vm-100-disk-0');
    is_deeply disks(), ["$store:vm-100-disk-0"], 'are deleted, also twice';
};

subtest 'snapshots and templates' => sub {
    $plugin->volume_snapshot($scfg, $store, 'vm-100-disk-0', 'Before');
    $plugin->volume_snapshot_rollback($scfg, $store, 'vm-100-disk-0', 'Before');
    is $plugin->clone_image($scfg, $store, 'vm-100-disk-0', 102, 'Before'), 'vm-102-disk-0';
    $plugin->volume_snapshot_delete($scfg, $store, 'vm-100-disk-0', 'Before') for 1, 2;
    like refusal(sub { $plugin->volume_snapshot_rollback($scfg, $store, 'vm-100-disk-0', 'Before') }), qr/NO_SUCH_SNAPSHOT/;
    is $plugin->create_base($store, $scfg, 'vm-100-disk-0'), 'base-100-disk-0';
    ok $plugin->volume_has_feature($scfg, 'clone', $store, 'base-100-disk-0', undef, 0);
    ok $plugin->volume_has_feature($scfg, 'copy', $store, 'vm-102-disk-0', 'Before', 0);
    is $plugin->clone_image($scfg, $store, 'base-100-disk-0', 102), 'vm-102-disk-1';
    $plugin->free_image($store, $scfg, $_) for qw(base-100-disk-0 vm-102-disk-0 vm-102-disk-1);
    is_deeply disks(), [], 'a template goes before its clones';
};

subtest 'two Proxmox clusters of one name' => sub {
    my ($theirs, $old) = map { $plugin->alloc_image($store, $scfg, 110, 'raw', undef, 1024) } 1, 2;
    $plugin->volume_snapshot($scfg, $store, $theirs, 'one');
    api(POST => "volumes/$store.$old/settings", { labels => { untag => ['pve-cluster'] } });
    {
        local $PVE::Storage::Custom::Mirach::Cluster::FOLDER = my $folder = proxmox_cluster();
        is $plugin->alloc_image($store, $scfg, 110, 'raw', undef, 1024), 'vm-110-disk-2', 'take different names';
        is_deeply disks(110), [map {"$store:vm-110-disk-$_"} 1, 2], 'list their own and untagged disks';
        like refusal(sub { $plugin->$_($store, $scfg, $theirs) }), qr/belongs to/, $_ for qw(free_image activate_volume create_base);
        like refusal(sub { $plugin->$_($scfg, $store, $theirs, 'one') }), qr/belongs to/, $_
            for qw(volume_snapshot volume_snapshot_delete volume_snapshot_rollback volume_size_info);
        like refusal(sub { $plugin->$_($scfg, $store, $theirs, 1 << 21) }), qr/belongs to/, $_ for qw(volume_resize clone_image);
        $plugin->volume_resize($scfg, $store, $old, 2 << 20, 0);
        $plugin->free_image($store, $scfg, 'vm-110-disk-2');
    }
    $plugin->free_image($store, $scfg, $_) for $theirs, $old;
};

subtest 'a pool' => sub {
    plan skip_all => 'MIRACH_POOL is not set' if !$ENV{MIRACH_POOL};
    my $pooled = { %$scfg, 'mirach-pool' => $ENV{MIRACH_POOL} };
    my $name = $plugin->alloc_image($store, $pooled, 107, 'raw', undef, 1024);
    is api(GET => "volumes/$store.$name")->{pool}, $ENV{MIRACH_POOL}, 'gets the disks';
    is_deeply [$plugin->status($store, $pooled)], [64 << 20, 63 << 20, 1 << 20, 1], 'has its own space';
    like refusal(sub { $plugin->clone_image($scfg, $store, $name, 108) }), qr/INVALID_ARGUMENT.*pool/;
    like refusal(sub { $plugin->status($store, { %$scfg, 'mirach-pool' => 'none' }) }), qr/NO_SUCH_POOL/;
    like refusal(sub { $plugin->status($store, { %$scfg, 'mirach-pool' => 'a/b' }) }), qr/not the name/;
    $plugin->free_image($store, $pooled, $name);
};

subtest 'a late request spares the next disk of its name' => sub {
    my $name = 'vm-104-disk-0';
    my sub make () {
        $plugin->alloc_image($store, $scfg, 104, 'raw', $name, 1024);
        $plugin->volume_snapshot($scfg, $store, $name, 'one');
    }
    make();
    my @calls = (
        [volume_snapshot_rollback => 'one'], [volume_snapshot_delete => 'one'], [volume_snapshot => 'two'],
        [volume_resize => 8 << 20], [clone_image => 105], [rename_volume => 106],
    );
    my %late;
    for my $call (@calls) {
        my ($method, $argument) = @$call;
        $late{$method} = given_up(sub { $plugin->$method($scfg, $store, $name, $argument) });
    }
    $plugin->free_image($store, $scfg, $name);
    make();
    is $late{$_}->(), 412, $_ for map { $_->[0] } @calls;
    $plugin->free_image($store, $scfg, $name);
};

subtest 'a late rollback or deletion spares what happened since' => sub {
    my $name = $plugin->alloc_image($store, $scfg, 109, 'raw', undef, 1024);
    $plugin->volume_snapshot($scfg, $store, $name, $_) for qw(one two);
    my $late = given_up(sub { $plugin->volume_snapshot_rollback($scfg, $store, $name, 'one') });
    my $deletion = given_up(sub { $plugin->free_image($store, $scfg, $name) });
    $plugin->volume_snapshot_rollback($scfg, $store, $name, 'two');
    is $_->(), 412 for $late, $deletion;
    $plugin->free_image($store, $scfg, $name);
};

subtest 'a disk in use' => sub {
    plan skip_all => 'MIRACH_MAP is not set' if !$ENV{MIRACH_MAP};
    my $name = $plugin->alloc_image($store, $scfg, 103, 'raw', undef, 8192);
    my $path = $plugin->path($scfg, $name, $store);
    my %gateway = map { $_->{state} => $_->{name} } api(GET => 'gateways')->@*;
    api(POST => "volumes/$store.$name/settings", { labels => { tags => { 'pve-shared' => 'yes' } } });
    my sub order ($host, $state) {
        my %where = (gateways => [$gateway{$state}], addresses => [$state eq 'DOWN' ? '127.0.0.2' : '127.0.0.3']);
        api(POST => "volumes/$store.$name/hosts", { host => $host, mode => 'SHARED', %where });
    }
    order('nqn.dead', 'DOWN');
    order('nqn.rebooted', 'UP');
    my $late = given_up(sub { $plugin->activate_volume($store, $scfg, $name) });
    $plugin->activate_volume($store, $scfg, $name);
    my @others = grep { !/:uuid:/ } map { $_->{host} } api(GET => "volumes/$store.$name")->{hosts}->@*;
    is_deeply \@others, ['nqn.rebooted'], 'is taken only from nodes that are offline';
    order('nqn.dead', 'DOWN');
    is $late->(), 412, 'a late withdrawal spares the next order';
    contents($name, 'first');
    $plugin->volume_snapshot($scfg, $store, $name, 'one');
    contents($name, 'later');
    $plugin->volume_resize($scfg, $store, $name, 16 << 20, 1);
    is `blockdev --getsize64 $path`, (16 << 20) . "\n", 'has grown when the resize returns';
    $plugin->volume_snapshot_rollback($scfg, $store, $name, 'one');
    $plugin->activate_volume($store, $scfg, $name);
    is contents($name), 'first', 'is rolled back, in spite of the order of a rebooted node';
    $plugin->free_image($store, $scfg, $name);
    ok !-l $path, 'is unmapped when it is deleted';
};

done_testing;
