#!/usr/bin/env perl
# Stands in for the stat of Linux on macOS, whose stat has other options: stat [-L] -c FORMAT -- FILE.
# FORMAT knows %a, %u, %g and %Y.
# Exit codes: 0, or 1 if there is no such file.
my ($format, undef, $path) = @ARGV[-3 .. -1];
my @status = ($ARGV[0] eq '-L' ? stat($path) : lstat($path)) or exit 1;
my %values = (a => sprintf('%o', $status[2] & 07777), u => $status[4], g => $status[5], Y => $status[9]);
$format =~ s/%([augY])/$values{$1}/g;
print "$format\n";
