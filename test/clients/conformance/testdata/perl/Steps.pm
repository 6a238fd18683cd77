# The programs' side of the conversation that the package comment of test/clients/conformance describes.
package Steps;
use v5.36;
use Carp;
use Exporter 'import';
our @EXPORT = qw(ok equal slurp survive);

STDOUT->autoflush;

sub ok ($step) { say "ok $step" }

sub equal ($got, $want) { $got eq $want or croak "got '$got', want '$want'" }

sub slurp ($path) {
    open my $file, '<', $path or croak "$path: $!";
    return join '', <$file>;
}

# Has the node killed, repeats a read until the client has reconnected, and returns its result.
sub survive ($read) {
    say 'kill';
    <STDIN>;
    for (my $deadline = time + 60; ; select undef, undef, undef, 0.1) {
        my $result = eval { $read->() };
        return $result unless $@;
        time > $deadline ? die $@ : warn $@;
    }
}

1;
