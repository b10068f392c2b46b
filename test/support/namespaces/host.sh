# The first process of a host's namespaces. It gives the host what Docker and weave would, one plain container, an address
# of `weave expose` one above the container's, and a network outside, which also has the address of the other host.
# When its input ends, so does this script, and the kernel removes all processes, links, rules and mounts with it.
#
# Arguments: the host's address, its container's address on weave, its iptables (`nft` or `legacy`), its awk (`busybox` or `system`),
#            `nft` if it has that program, Node.js, services.ts, and the busybox of weave's image.
# Output:    `up`.
set -eu
[ $$ = 1 ]
address=$1 container=$2 iptables=$3 awk=$4 has_nft=$5 node=$6 services=$7 image_busybox=$(command -v "$8")

# The real programs stay in /run/real, for the test. The console finds those of /run/bin first.
busybox=$(command -v busybox) nft=$(command -v nft)
mount -t tmpfs tmpfs /run
mkdir /run/bin /run/real
cp "$nft" /run/real/nft
[ "$has_nft" = nft ] || mount --bind /dev/null "$nft"
ln -s "$busybox" /run/bin/sh
[ "$awk" != busybox ] || ln -s "$busybox" /run/bin/awk
for suffix in '' -save; do ln -s "$(command -v "iptables-$iptables")" "/run/bin/iptables$suffix"; done
ln -s /bin/false /run/bin/systemctl
# Weave's image has busybox for all but a few programs.
mkdir /run/image
for applet in busybox sh awk sed tr sort cut head cat grep sleep env true; do ln -s "$image_busybox" "/run/image/$applet"; done
cat >/run/bin/docker <<'END'
#!/run/bin/sh
case $* in
'exec -i weave '*) shift 3; export PATH=/run/image:$PATH; exec "$@" ;;
'exec weave '*) shift 2; export PATH=/run/image:$PATH; exec "$@" ;;
'inspect '*' container plain') echo "plain $(cat /run/container.pid)" ;;
'inspect '*' container weave')
  echo '{"Status":"running","Running":true,"ExitCode":0} {"Name":"no"}'
  printf -- '- %s\n' --port 6783 --docker-bridge docker0 --ipalloc-range 10.32.0.0/12 --dns-listen-address 172.17.0.1:53 ;;
esac
END
# The probe's time limits would take a busy machine for a host that hangs.
printf '#!/run/bin/sh\nshift\nexec "$@"\n' >/run/bin/timeout
# The direct rules of firewalld. No test reloads it, so what is permanent doesn't matter.
cat >/run/bin/firewall-cmd <<'END'
#!/run/bin/sh
case $* in
'--permanent --direct '*) ;;
'--direct --add-passthrough ipv4 '*) shift 3; exec iptables "$@" ;;
'--direct --add-rule ipv4 filter '*) chain=$5_direct; shift 6; exec iptables -A "$chain" "$@" ;;
*) exit 2 ;;
esac
END
chmod +x /run/bin/firewall-cmd /run/bin/docker /run/bin/timeout

# Without IPv6 and multicast snooping, no packet moves a counter unless somebody sends it.
quiet='[ ! -d /proc/sys/net/ipv6 ] || echo 1 >/proc/sys/net/ipv6/conf/default/disable_ipv6'
eval "$quiet"
echo 1 >/proc/sys/net/ipv4/ip_forward
number=${address##*.}
touch /run/container /run/outside
unshare --net=/run/outside sh -c "$quiet"
unshare --net=/run/container sh -c "$quiet"
ip -batch - <<END
link set lo up
link add eth0 address 02:00:00:00:00:09 arp off type veth peer name eth0 address 02:00:00:00:00:09 netns /run/outside
link set eth0 up
addr add $address/24 dev eth0
route add default dev eth0
link add weave address 02:00:00:00:0$number:01 mtu 1376 type bridge mcast_snooping 0
link add docker0 address 02:00:00:00:00:02 type bridge mcast_snooping 0
addr add ${container%.*}.2/12 dev weave
addr add 172.17.0.1/16 dev docker0
link add vethweplplain mtu 1376 type veth peer name ethwe address 02:00:00:00:0$number:03 mtu 1376 netns /run/container
link add veth0plain type veth peer name eth0 address 02:00:00:00:00:04 netns /run/container
link set vethweplplain master weave up
link set veth0plain master docker0 up
link set weave up
link set docker0 up
END
echo 1 >/proc/sys/net/bridge/bridge-nf-call-iptables
nsenter --net=/run/container ip -batch - <<END
addr add $container/12 dev ethwe
addr add 172.17.0.2/16 dev eth0
link set lo up
link set ethwe up
link set eth0 up
route add default via 172.17.0.1
route add 10.0.0.98 via ${container%.*}.2
END
nsenter --net=/run/outside ip -batch - <<END
link set eth0 arp off up
addr add 10.0.0.99/32 dev eth0
addr add 10.0.0.98/32 dev eth0
addr add 10.0.0.$((3 - number))/32 dev eth0
route add default dev eth0
END

echo answered >/run/index.html
nsenter --net=/run/container busybox httpd -f -p 80 -h /run &
echo $! >/run/container.pid
busybox httpd -p 80 -h /run
nsenter --net=/run/outside busybox httpd -p 80 -h /run
exec 3<&0
"$node" "$services" "$container" <&3
