#!/usr/bin/env perl
# Stands in for flock on macOS, which has none: flock [-n] [-s] [-x] DESCRIPTOR, or FILE COMMAND.... Never waits.
# Exit codes: 0 locked, 1 somebody else has the lock, 66 the descriptor or file can't be opened. Or that of the command.
use Fcntl ':flock';
my $mode = LOCK_EX;
while ($ARGV[0] =~ /^-/) { $mode = LOCK_SH if shift(@ARGV) eq '-s' }
my ($target, @command) = @ARGV;
open(my $file, @command ? '>>' : '>&=', $target) or exit 66;
flock($file, $mode | LOCK_NB) or exit 1;
exit(@command ? system(@command) >> 8 : 0);
