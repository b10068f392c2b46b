#!/usr/bin/perl
# Holds real sockets under the name of the program that it stands in for, and tells systemd when they are open.
use strict;
use Socket qw(:all);

my $proxy = pack_sockaddr_un('/var/run/weave/weave.sock');
my $proxy_port = pack_sockaddr_in(12375, INADDR_LOOPBACK);
my ($name) = $0 =~ m{([^/]+)$};
my @held;

sub new_socket { socket(my $socket, $_[0], $_[1], 0) or die $!; push @held, $socket; return $socket }

sub listen_at { my $socket = new_socket($_[0], SOCK_STREAM); bind($socket, $_[1]) and listen($socket, 9) or die $! }

if ($name eq 'weaver') {
  mkdir '/run/weave';
  listen_at(AF_UNIX, $proxy);
  listen_at(AF_INET, $proxy_port);
} elsif ($name eq 'listen') {
  my ($port, $is_ipv6_only) = @ARGV;
  for my $type (SOCK_STREAM, SOCK_DGRAM) {
    my $socket = new_socket(AF_INET6, $type);
    setsockopt($socket, IPPROTO_IPV6, IPV6_V6ONLY, 0 + $is_ipv6_only) or die $!;
    bind($socket, pack_sockaddr_in6($port, IN6ADDR_ANY)) or die $!;
    listen($socket, 9);
  }
} elsif ($name eq 'tcp-agent') {
  connect(new_socket(AF_INET, SOCK_STREAM), $proxy_port) or die $!;
} else {
  connect(new_socket(AF_UNIX, SOCK_STREAM), $proxy) or die $!;
}

send(new_socket(AF_UNIX, SOCK_DGRAM), 'READY=1', 0, pack_sockaddr_un($ENV{NOTIFY_SOCKET})) or die $!;
sleep unless $name eq 'weaver';
my $listener = $held[fork ? 0 : 1];
while (accept(my $client, $listener)) { push @held, $client }
