# What the real PVE::Storage needs beyond pve-storage and pve-common.

use v5.36;

$INC{"PVE/$_.pm"} = __FILE__ for qw(APIClient/LWP Cluster DataCenterConfig RADOS RPCEnvironment SSHInfo);

package PVE::Cluster;

use Exporter qw(import);
our @EXPORT_OK = qw(cfs_lock_file cfs_read_file cfs_register_file cfs_write_file);

sub cfs_register_file (@) { return }

sub cfs_lock_storage ($storeid, $timeout, $work, @arguments) {
    return scalar eval { PVE::Tools::run_with_timeout(60, $work, @arguments) };
}

1;
