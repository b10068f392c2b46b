# Part of probe.sh, run as root: prints the rules of every firewall of the host, as the input of firewall.awk.
#
# Arguments: the path of /proc.

# list_by PROGRAM ARGUMENT...: prints rules by a program that a host may lack, and says so if it is there but fails.
list_by() {
  "$@" && return
  case $? in 126 | 127) ;; *) echo "@ failed $1" ;; esac
  return 1
}

iptables-save && echo '@ known'
# iptables keeps its rules either in nf_tables or in the legacy tables. The chains of the other kind are foreign to it.
own=' PREROUTING INPUT FORWARD OUTPUT POSTROUTING '
if read -r _ <"$1/net/ip_tables_names"; then
  case $(iptables -V) in *nf_tables*) echo '@ iptables-legacy'; list_by iptables-legacy-save ;; *) echo '@ iptables-nft'; iptables-nft-save || own= ;; esac
fi

# Print each table of nftables that has a base chain (a `type` line), once. Skip those for IPv6, the console's own
# trace tables, and those that iptables has printed above.
list_by nft list chains | while read -r word first second _; do
  case $word in
  @) echo "@ $first $second" ;;
  table) family=$first table=$second is_listed= ;;
  chain) chain=$first ;;
  type)
    case $is_listed$family:$table:$own in yes* | ip6:* | *:weave_console_* | ip:*" $chain "*) continue ;; esac
    is_listed=yes
    echo "@ nftables $family $table"
    nft -s -t list table "$family" "$table" || list_by nft -s list table "$family" "$table" ;;
  esac
done
