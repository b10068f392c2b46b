#!/usr/bin/env perl
# Stands in for the stat of Linux on macOS, whose stat has other options: stat [-L] -c FORMAT -- FILE...
# FORMAT knows %a, %u, %g, %i, %n, %Y and %Z. For %z it prints no date.
# Exit codes: 0, or 1 if there is no such file.
my $follows = $ARGV[0] eq '-L' && shift;
my (undef, $format, undef, @paths) = @ARGV;
for my $path (@paths) {
  my @status = ($follows ? stat($path) : lstat($path)) or exit 1;
  my %values = (a => sprintf('%o', $status[2] & 07777), n => $path, z => '- - -');
  @values{qw(i u g Y Z)} = @status[1, 4, 5, 9, 10];
  print $format =~ s/%([augiYZzn])/$values{$1}/gr, "\n";
}
