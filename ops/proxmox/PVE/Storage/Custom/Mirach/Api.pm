package PVE::Storage::Custom::Mirach::Api;

# Mirach's HTTP API at whichever node answers, and the program `mirach`.

use v5.36;

use Digest::SHA qw(sha256_hex);
use Exporter qw(import);
use File::Path qw(make_path);
use HTTP::Tiny;
use JSON::PP qw(decode_json encode_json);
use List::Util qw(any first max min);
use Time::HiRes qw(sleep time);

our @EXPORT_OK = qw($PATIENCE_SECONDS $ROOT abortable call first_line mirach set_link);

# The folder with /dev, /etc and /run, for tests.
our $ROOT = '';

our $PATIENCE_SECONDS = 90;
my $READ_SECONDS = 3;
my $CHANGE_SECONDS = 20;

# The hints that this process could not write.
my %answering;

sub set_link ($link, $target) {
    make_path($link =~ s{/[^/]+\z}{}r, { error => \my $ignored });
    return symlink($target, "$link~$$") && rename("$link~$$", $link);
}

# Proxmox starts a process for each task, so a link tells the others which endpoint answers.
my sub hint ($scfg) { return "$ROOT/run/mirach-pve/" . (sha256_hex($scfg->{'mirach-endpoints'}) =~ /(\w{32})/)[0] }

# Begins with the one that answered last, and ends with those that had failed before it.
my sub endpoints ($scfg) {
    my @all = map { /\A([\w.:\[\]-]+)\z/ ? "$1" : die "not an endpoint: '$_'\n" } split /\s*,\s*/, $scfg->{'mirach-endpoints'};
    my $last = $answering{ hint($scfg) } // readlink(hint($scfg)) // '';
    my $at = (first { $all[$_] eq $last } keys @all) // 0;
    return @all[$at .. $#all, 0 .. $at - 1];
}

# Proxmox aborts a task, or work whose lock expires, by a signal handler that dies. HTTP::Tiny would catch that, and
# report a failed request, which is retried.
sub abortable ($work) {
    my @signals = grep { ref $SIG{$_} } qw(ALRM HUP INT QUIT TERM);
    my $abort;
    local @SIG{@signals} = map {
        my $handler = $_;
        sub (@signal) { local $@; eval { $handler->(@signal); 1 } or die($abort = $@) }
    } @SIG{@signals};
    my $result = $work->();
    return defined $abort ? die $abort : $result;
}

sub first_line ($file) {
    open my $in, '<', $file or die "cannot read $file: $!\n";
    my ($word) = (<$in> // '') =~ /(\S+)/ or die "$file is empty\n";
    return $word;
}

# Returns the answer, or nothing after one of the error codes under `unless`. Repeats under one key, at one node after
# the other, until the outcome is known. Timeouts grow with the time spent, so a slow cluster gets to answer.
sub call ($scfg, $method, $path, $body = undef, %how) {
    my ($ca, $token_file) = $scfg->@{qw(mirach-ca-file mirach-token-file)};
    die "mirach-token-file needs mirach-ca-file\n" if $token_file && !$ca;
    my %options = (verify_SSL => 1, SSL_options => { $ca ? (SSL_ca_file => $ca) : () });
    $options{$_} = undef for qw(proxy http_proxy https_proxy);
    my %headers = (
        'Content-Type' => 'application/json',
        'Idempotency-Key' => sha256_hex($$, time, rand, $path),
        $how{id} ? ('If-Match' => $how{id}) : (),
        $token_file ? (Authorization => 'Bearer ' . first_line($token_file)) : (),
    );
    my %request = (headers => \%headers, $body ? (content => encode_json($body)) : ());
    my ($began, $answer) = (time);
    while (1) {
        my ($spent, @endpoints) = (int(time - $began), endpoints($scfg));
        my sub ask ($seconds, @what) {
            $answer = abortable(sub { HTTP::Tiny->new(%options, timeout => max($seconds, min($spent, 30)))->request(@what) });
            return !any { $answer->{status} == $_ } 429, 502, 503, 504, 599;
        }
        for my $endpoint (@endpoints) {
            my $node = ($ca ? 'https' : 'http') . "://$endpoint";
            # A change may take long, so it goes only to a node that has just answered.
            my $quick = $method eq 'GET' || $how{patience};
            next if !$quick && !ask($READ_SECONDS, GET => "$node/healthz");
            next if !ask($quick ? $READ_SECONDS : $CHANGE_SECONDS, $method, "$node/v1/$path", \%request);
            $answering{ hint($scfg) } = set_link(hint($scfg), $endpoint) ? undef : $endpoint if $endpoint ne $endpoints[0];
            # Untainted: Proxmox passes sizes and names to programs.
            my ($json) = ($answer->{content} || '{}') =~ /(.*)/s;
            return decode_json($json) if $answer->{success};
            my $error = $json =~ /\A\{.*"code"/s ? decode_json($json) : { code => $answer->{status} };
            return if grep { $_ eq $error->{code} } ($how{unless} // [])->@*;
            die 'Mirach: ' . join('; ', grep { $_ } $error->@{qw(code detail remedy)}) . "\n";
        }
        die "Mirach does not answer: $answer->{content}\n" if time - $began >= ($how{patience} // $PATIENCE_SECONDS);
        sleep 0.5;
    }
}

# Returns what it has printed. That includes its errors, so that callers can see their codes.
sub mirach ($scfg, @words) {
    my ($ca, $token_file) = $scfg->@{qw(mirach-ca-file mirach-token-file)};
    local @ENV{qw(MIRACH_TOKEN MIRACH_CA)} = $token_file ? (first_line($token_file), $ca) : ('', '');
    my @command = ('/bin/sh', '-c', 'exec mirach "$@" 2>&1', 'sh', @words, '--endpoint', join(',', endpoints($scfg)));
    my $pid = open my $out, '-|', @command or die "cannot run mirach: $!\n";
    # An abort ends the program too.
    my $printed = eval { join '', <$out> } // do { kill TERM => $pid; die $@ };
    close $out or die "'mirach @words' has failed: " . $printed =~ s/\s*\z/\n/r;
    warn "$_\n" for grep {/\Awarning/} split /\n/, $printed;
    return $printed;
}

1;
