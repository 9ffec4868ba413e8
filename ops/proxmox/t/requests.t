#!/usr/bin/perl -T

# What the plug-in sends when a node is silent, a task is aborted or another host has the disk. Needs no cluster.

use v5.36;

use Cwd qw(abs_path);
use File::Temp qw(tempdir);
use JSON::PP qw(encode_json);
use Test::More;

my $here;
BEGIN { ($here) = abs_path(__FILE__) =~ m{\A(.*)/} }
use lib "$here/lib", "$here/..";
use PVE::Storage::Custom::MirachPlugin;

my $plugin = 'PVE::Storage::Custom::MirachPlugin';
my $root = $PVE::Storage::Custom::Mirach::Api::ROOT = tempdir(DIR => '/tmp', CLEANUP => 1);
local $ENV{PATH} = "$root:/usr/bin";
delete @ENV{qw(IFS CDPATH ENV BASH_ENV)};

my $scfg = { 'mirach-endpoints' => 'silent:1,well:1' };
my $name = 'vm-100-disk-0';
my (@timeouts, @changes, @hosts, $signal);

# Below `request`, which catches every exception.
no warnings 'redefine';
local *HTTP::Tiny::_request = sub ($http, $method, $url, @) {
    if ($url =~ /silent/) {
        push @timeouts, $http->timeout;
        kill $signal => $$ if $signal;
        die "timed out\n";
    }
    push @changes, $method if $method ne 'GET';
    my $body = $url =~ /(gateways|snapshots)\z/ ? [] : { name => "s.$name", id => 1, revision => 1, hosts => \@hosts };
    return { success => 1, status => 200, content => encode_json($body) };
};

sub refusal ($method, @arguments) { return eval { $plugin->$method(@arguments); 1 } ? 'no refusal' : $@ }

for (qw(ALRM INT TERM)) {
    local $SIG{ $signal = $_ } = sub (@) { die "aborted\n" };
    is refusal(free_image => 's', $scfg, $name), "aborted\n", "$signal aborts a deletion";
}
is_deeply \@changes, [], 'which changes nothing';

($signal, @timeouts) = ();
if (!(fork // die "cannot fork: $!")) {
    $plugin->alloc_image('s', $scfg, 100, 'raw', $name, 1024) for 1, 2;
    exit("@timeouts" eq '3' ? 0 : 1);
}
wait;
is $?, 0, 'a silent node costs one short timeout';

open my $program, '>', "$root/mirach" or die $!;
print {$program} "#!/bin/sh\necho \$5 >$root/endpoints\nROOT=$root exec $here/mirach \"\$@\"\n";
close $program and chmod 0755, "$root/mirach" or die $!;
$plugin->activate_volume('s', $scfg, $name);
is_deeply \@timeouts, [], 'and none in the next process';
is `cat $root/endpoints`, "well:1,silent:1\n", 'or in `mirach`';

@hosts = { host => 'nqn.old', paths => [{ gateway => 'g', gatewayHost => 'pve2', state => 'OPTIMIZED', connected => 1 }] };
like refusal(@$_), qr/still mapped on pve2/, "$_->[0] names a host that is connected"
    for [volume_rollback_is_possible => $scfg, 's', $name, 'one'], [free_image => 's', $scfg, $name];
is_deeply \@changes, [], 'which is not fenced';

done_testing;
