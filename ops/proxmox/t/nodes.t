#!/usr/bin/perl -T

# Which nodes lose a disk, how it is mapped, and which disks a cluster claims. Needs no cluster.

use v5.36;

use Cwd qw(abs_path);
use File::Path qw(make_path remove_tree);
use File::Temp qw(tempdir);
use JSON::PP qw(decode_json encode_json);
use Test::More;

my $here;
BEGIN { ($here) = abs_path(__FILE__) =~ m{\A(.*)/} }
use lib "$here/lib", "$here/..";
use PVE::Storage::Custom::MirachPlugin;

my $plugin = 'PVE::Storage::Custom::MirachPlugin';
my $root = $PVE::Storage::Custom::Mirach::Api::ROOT = tempdir(DIR => '/tmp', CLEANUP => 1);
my $pve = $PVE::Storage::Custom::Mirach::Cluster::FOLDER = "$root/pve";
local $ENV{PATH} = "$root:/usr/bin";
delete @ENV{qw(IFS CDPATH ENV BASH_ENV)};

my $scfg = { 'mirach-endpoints' => 'node:1' };
my ($volume, $gateway, @volumes, @changes);

sub put ($path, $text) {
    make_path($path =~ s{/[^/]+\z}{}r);
    open my $file, '>', $path or die "cannot write $path: $!";
    return print {$file} $text;
}

sub disk ($name, %tags) {
    return { name => "s.$name", id => 1, revision => 1, state => 'AVAILABLE', labels => { tags => { 'pve-storage' => 's', %tags } } };
}

no warnings 'redefine';
local *HTTP::Tiny::_request = sub ($http, $method, $url, $request) {
    push @changes, [$url, decode_json($request->{content})] if $method eq 'POST';
    return { status => 404, content => '{"code": "NO_SUCH_NODE"}' } if ($request->{content} // '') =~ /"near":"diskless"/;
    if ($method eq 'DELETE') {
        push @changes, $url =~ m{/hosts/} ? 'fence' : 'delete';
        shift $volume->{hosts}->@*;
    }
    my $body = $url =~ /gateways\z/ ? [{ name => 'g', state => $gateway }]
        : $url =~ /snapshots\z/ ? []
        : $url =~ /\?tag=/ ? \@volumes
        : $url =~ /pools/ ? { totalBytes => 2, freeBytes => 1 }
        : $volume;
    return { success => 1, status => 200, content => encode_json($body) };
};

put("$root/mirach", <<"END");
#!/bin/sh
if [ "\$3" = --migrate ] && [ -s $root/refusal ]; then cat $root/refusal >&2; exit 1; fi
[ "\$1" = unmap ] || echo "\$3" >>$root/calls
ROOT=$root exec $here/mirach "\$@"
END
chmod 0755, "$root/mirach";

# What a call does while node pve2 has the disk. By default that node is well, and runs a guest with it.
sub outcome ($method, %how) {
    %how = (online => 1, quorate => 1, gateway => 'UP', connected => 1, guest => '', machine => 'PVE2.example.org', %how);
    my $name = $how{name} // 'vm-100-disk-0';
    remove_tree($pve);
    my %members = (nodename => 'pve1', cluster => { quorate => $how{quorate} }, nodelist => { pve2 => { online => $how{online} } });
    put("$pve/.members", encode_json(\%members));
    put("$pve/nodes/pve1/qemu-server/101.conf", "$how{own}\nscsi0: s:$name,size=1G\n") if defined $how{own};
    put("$pve/nodes/pve2/qemu-server/100.conf", "$how{guest}\nscsi0: s:$name,size=1G\n") if defined $how{guest};
    put("$root/$_", $how{$_} // '') for qw(calls refusal);
    ($gateway, @changes) = $how{gateway};
    my %path = (gateway => 'g', gatewayHost => $how{machine}, $gateway eq 'UP' ? (state => 'OPTIMIZED', connected => $how{connected}) : ());
    $volume = disk($name, ($how{tags} // {})->%*);
    $volume->{hosts} = [map { { host => 'nqn.other', mode => $_, paths => [\%path] } } ($how{modes} // ['READ_WRITE'])->@*];
    my $failure = eval { $plugin->$method('s', $scfg, $name); 1 } ? '' : $@ =~ /still mapped/ ? 'refused' : $@;
    return join ' ', @changes, split(' ', `cat $root/calls`), $failure || ();
}

my @migrating = (guest => 'lock: migrate');
is outcome('activate_volume', $_->@[2 .. $#$_]), $_->[1], $_->[0] for (
    ['a free disk is exclusive', '--migrate', modes => []],
    ['a migration leaves its source the disk', '--migrate', @migrating],
    ['also while its gateway is down', '--migrate', @migrating, gateway => 'DOWN'],
    ['a shared source becomes exclusive', '--migrate', @migrating, modes => ['SHARED']],
    ['two shared hosts stay so', '--shared', modes => [('SHARED') x 2]],
    ['below level 7 a disk is shared', '--shared', @migrating, refusal => 'error: UNSUPPORTED_VERSION: no'],
    ['a guest that stays keeps its disk', 'refused'],
    ['also while its gateway is down', 'refused', gateway => 'DOWN'],
    ['or only Proxmox has lost its node', 'refused', online => 0],
    ['unless the disk is for several', '--shared', tags => { 'pve-shared' => '' }, modes => ['SHARED']],
    ['or a template', '--shared', name => 'base-100-disk-0', modes => ['SHARED']],
    ['a leftover lasts until the first write', '--migrate', guest => undef],
    ['but ends before a guest of this node starts', 'fence --migrate', guest => undef, own => ''],
    ['as do shared ones', 'fence fence --migrate', guest => undef, own => '', modes => [('SHARED') x 2]],
    ['unless this node has no quorum', '--migrate', guest => undef, own => '', quorate => 0],
    ['or the disk is for several', '--shared', guest => undef, own => '', tags => { 'pve-shared' => '' }, modes => ['SHARED']],
    ["a migration's destination is no leftover", '--migrate', guest => undef, own => 'lock: migrate'],
    ['nor is a node with another guest', 'refused', own => ''],
    ['nor a host that is no node', 'refused', machine => 'other', own => ''],
    ['a dead node is fenced', 'fence --migrate', online => 0, gateway => 'DOWN'],
    ['so is one whose guest was recovered', 'fence --migrate', online => 0, guest => undef],
    ['but not without quorum', 'refused', online => 0, gateway => 'DOWN', quorate => 0],
    ['a host that is no node is never taken for dead', 'refused', machine => 'other', online => 0, gateway => 'DOWN'],
);
like outcome('activate_volume', @migrating, refusal => 'error: VOLUME_IN_USE'), qr/\A'mirach map.*VOLUME_IN_USE/, 'no other refusal shares';
is outcome('free_image', $_->@[2 .. $#$_]), $_->[1], $_->[0] for (
    ['a deletion spares a node whose gateway is down', 'refused', gateway => 'DOWN', guest => undef],
    ['and a guest that has yet to reconnect', 'refused', connected => 0],
    ['but not what a reboot has left', 'fence delete', connected => 0, guest => undef],
);

put("$pve/.members", '{"nodename": "single"}');
put("$pve/nodes/single/lxc/101.conf", "rootfs: s:vm-101-disk-0,size=1G\nmp0: mp=/a,volume=s:vm-101-disk-1\nunused0: s:vm-101-disk-2\n");
put("$pve/nodes/single/qemu-server/102.conf", "scsi0: s:vm-102-disk-0\n");
@volumes = ((map { disk("vm-101-disk-$_") } 0 .. 3), disk('vm-102-disk-0', 'pve-cluster' => 'other'));
@changes = ();
$plugin->status('s', $scfg);
is_deeply [map { $_->[0] =~ m{/s\.(.*)/settings} } @changes], [qw(vm-101-disk-0 vm-101-disk-1)], 'a cluster claims what its guests use';
put("$pve/.members", '{"nodename": "single", "cluster": {"name": "founded"}}');
is PVE::Storage::Custom::Mirach::Cluster::lasting_cluster_id(), $changes[0][1]{labels}{tags}{'pve-cluster'}, 'and keeps its id';

for (['Pve1', 'pve1'], ['diskless', 'diskless', undef]) {
    my ($node, @near) = @$_;
    put("$pve/.members", encode_json({ nodename => $node }));
    @changes = ();
    $plugin->alloc_image('s', { %$scfg, 'mirach-stripes' => '8' }, 100, 'raw', 'vm-100-disk-0', 1024);
    is_deeply [map { [$_->[1]->@{qw(near stripes)}] } @changes], [map { [$_, 8] } @near], "a new disk of $node is near it if it can be";
}

done_testing;
