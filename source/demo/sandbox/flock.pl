#!/usr/bin/env perl
# Stands in for flock on macOS, which has none: flock [-n] [-s] [-x] DESCRIPTOR. Never waits.
# Exit codes: 0 locked, 1 somebody else has the lock, 66 the descriptor isn't open.
use Fcntl ':flock';
my $mode = grep({ $_ eq '-s' } @ARGV) ? LOCK_SH : LOCK_EX;
open(my $f, '>&=' . $ARGV[-1]) or exit 66;
exit(flock($f, $mode | LOCK_NB) ? 0 : 1);
