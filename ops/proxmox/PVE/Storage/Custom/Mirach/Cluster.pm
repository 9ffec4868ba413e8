package PVE::Storage::Custom::Mirach::Cluster;

# What Proxmox VE's cluster file system says of its nodes and guests. Each call reads it anew.

use v5.36;

use Digest::SHA qw(sha256_hex);
use Exporter qw(import);
use JSON::PP qw(decode_json);
use List::Util qw(first);

our @EXPORT_OK = qw(cluster_id has_settled_guest lasting_cluster_id node_of own_node used_disks);

# Where it is mounted, for tests.
our $FOLDER = '/etc/pve';

my sub contents ($file) {
    open my $in, '<', $file or return $!{ENOENT} ? '' : die "cannot read $file: $!\n";
    local $/;
    return <$in> // '';
}

my sub members () { return decode_json(contents("$FOLDER/.members") || '{}') }

sub own_node () { return members()->{nodename} // '' }

# Tells this cluster from others. Empty until it has tagged its first disk.
sub cluster_id () { return (contents("$FOLDER/mirach-id") =~ /(\S+)/)[0] // '' }

# The same, but made if there is none. It is stored, since a single node may found a cluster, and a CA is replaced. It is
# derived, so that nodes that make it at once agree. A name alone is not unique.
sub lasting_cluster_id () {
    return cluster_id() if cluster_id();
    my $members = members();
    my $name = $members->{cluster}{name} // $members->{nodename} // return '';
    my $id = "$name-" . substr(sha256_hex(contents("$FOLDER/pve-root-ca.pem")), 0, 12);
    open my $out, '>', "$FOLDER/mirach-id" or die "cannot write $FOLDER/mirach-id: $!\n";
    print {$out} "$id\n" and close $out or die "cannot write $FOLDER/mirach-id: $!\n";
    return $id;
}

# The disks in the configurations of that node's guests, or of all. Each STORAGE:NAME leads to whether only guests that
# are migrating have it. A rescan adds any disk with a guest's number as unused, so those do not count.
sub used_disks ($node = '*') {
    my %migrates;
    for my $config (map { contents($_) } glob "$FOLDER/nodes/$node/{qemu-server,lxc}/*.conf") {
        my $locked = $config =~ /^lock:\s*migrate\s*$/m ? 1 : 0;
        for my $disk ($config =~ /^(?!unused)\w+:.*?[ ,=]([\w.-]+:(?:vm|base)-\d+-[^\s,]+)/mg) {
            $migrates{$disk} = $locked && ($migrates{$disk} // 1);
        }
    }
    return \%migrates;
}

# Whether a guest of this node has that disk, and is not migrating. Without quorum, it may have moved since.
sub has_settled_guest ($disk) {
    my $members = members();
    return $members->{cluster}{quorate} && $members->{nodename} && !(used_disks($members->{nodename})->{$disk} // 1);
}

# The node that has this host mapping: its name, and whether it is offline. Nothing for a host of any other kind.
sub node_of ($order) {
    my $members = members();
    my $nodes = $members->{nodelist} // {};
    my %address = map { $_ => 1 } ($order->{addresses} // [])->@*;
    # Only a mapping by the gateway of another machine has addresses.
    my $machine = lc($order->{paths}[0]{gatewayHost} // '') =~ s/\..*//r;
    my $name = first { %address ? $address{ $nodes->{$_}{ip} // '' } : lc eq $machine } keys %$nodes or return;
    # Without quorum, it is this node that has left.
    return { name => $name, offline => $members->{cluster}{quorate} && !$nodes->{$name}{online} };
}

1;
