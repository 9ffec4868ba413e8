package PVE::Storage::Custom::Mirach::Streams;

# MirachPlugin's export and import. The format raw+size is the size in 8 bytes, and then the disk.

use v5.36;

use Exporter qw(import);
use Fcntl qw(SEEK_CUR SEEK_END SEEK_SET);
use IO::File;
use List::Util qw(min);

our @EXPORT_OK = qw(volume_export volume_import);

my $MIB = 1 << 20;

my sub require_raw ($format, $base, $with_snapshots) {
    return if $format eq 'raw+size' && !defined $base && !$with_snapshots;
    die "Mirach has only full streams of the format raw+size, without snapshots\n";
}

my sub take ($in, $bytes) {
    my $got = read($in, my $data, $bytes) // die "cannot read: $!\n";
    return $got == $bytes ? $data : die "the data ends before its stated size\n";
}

sub volume_export ($class, $scfg, $storeid, $out, $volname, $format, $snap = undef, $base = undef, $with_snapshots = 0, @) {
    require_raw($format, $base, $with_snapshots);
    my $path = $class->path($scfg, $volname, $storeid, $snap);
    my $was_active = -e $path;
    $class->activate_volume($storeid, $scfg, $volname, $snap);
    my $failure = eval {
        open my $disk, '<:raw', $path or die "cannot open $path: $!\n";
        my $bytes = sysseek($disk, 0, SEEK_END) and sysseek($disk, 0, SEEK_SET) or die "cannot seek in $path: $!\n";
        binmode $out and print {$out} pack('Q<', $bytes) or die "cannot write: $!\n";
        for (; $bytes > 0; $bytes -= $MIB) { print {$out} take($disk, min($bytes, $MIB)) or die "cannot write: $!\n" }
        $out->flush or die "cannot write: $!\n";
    } ? undef : $@;
    $was_active or eval { $class->deactivate_volume($storeid, $scfg, $volname, $snap) } or warn $@;
    return $failure ? die $failure : ();
}

# Skips zeroes, which a new volume has already.
my sub fill ($path, $in, $bytes) {
    open my $disk, '+<:raw', $path or die "cannot open $path: $!\n";
    while ($bytes > 0) {
        $bytes -= my $length = min($bytes, 64 << 10);
        my $data = take($in, $length);
        ($data eq "\0" x $length ? seek($disk, $length, SEEK_CUR) : print {$disk} $data) or die "cannot write to $path: $!\n";
    }
    eof $in or die "the data exceeds its stated size\n";
    return $disk->flush && $disk->sync && close($disk) || die "cannot write to $path: $!\n";
}

sub volume_import ($class, $scfg, $storeid, $in, $volname, $format, @options) {
    my (undef, $base, $with_snapshots, $may_rename) = @options;
    require_raw($format, $base, $with_snapshots);
    my (undef, $wanted, $vmid, undef, undef, $is_base) = $class->parse_volname($volname);
    binmode $in;
    my ($bytes) = unpack('Q<', take($in, 8)) =~ /(\d+)/;
    my $name = $class->cluster_lock_storage($storeid, $scfg->{shared}, undef, sub {
        if ($class->list_images($storeid, $scfg, undef, ["$storeid:$wanted"])->@*) {
            $may_rename ? undef $wanted : die "the disk $volname already exists\n";
        }
        return $class->alloc_image($storeid, $scfg, $vmid, 'raw', $is_base ? undef : $wanted, $bytes / 1024);
    });
    return eval {
        $class->activate_volume($storeid, $scfg, $name);
        fill(scalar $class->path($scfg, $name, $storeid), $in, $bytes);
        $class->deactivate_volume($storeid, $scfg, $name);
        $is_base ? $class->rename_volume($scfg, $storeid, $name, $vmid, $wanted // $name =~ s/\Avm/base/r) : "$storeid:$name";
    } // do {
        my $failure = $@;
        eval { $class->free_image($storeid, $scfg, $name); 1 } or warn $@;
        die $failure;
    };
}

1;
