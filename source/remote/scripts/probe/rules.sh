# Part of probe.sh, run as root: prints the rules of every firewall of the host, as the input of firewall.awk.
#
# Arguments: the path of /proc.
# Output:    the rules of the host's default iptables, and `@ known` if that list is complete. Then those of each other
#            firewall, after a line `@ iptables-legacy`, `@ iptables-nft` or `@ nftables FAMILY TABLE`.
#            `@ failed PROGRAM` reports a program that is installed, but could not list its rules.

# run_optional PROGRAM ARGUMENT...: runs a program that a host may lack. Prints `@ failed` only if it ran and failed.
run_optional() {
  "$@"
  case $? in
  0) return 0 ;;
  # The program is not executable, or not installed.
  126 | 127) return 1 ;;
  *) echo "@ failed $1"; return 1 ;;
  esac
}

# Whether iptables has printed the rules that it keeps in nf_tables, so that nft need not print them again.
iptables_covers_nft=yes

# should_print_table FAMILY TABLE BASE-CHAIN: false for IPv6, for the console's trace tables, and for the tables that
# iptables has printed, which are recognised by the names of its built-in chains.
should_print_table() {
  if [ "$1" = ip6 ]; then return 1; fi
  case $2 in weave_console_* | *:weave_console_*) return 1 ;; esac
  if [ "$1" = ip ] && [ "$iptables_covers_nft" = yes ]; then
    case $3 in PREROUTING | INPUT | FORWARD | OUTPUT | POSTROUTING) return 1 ;; esac
  fi
  return 0
}

if iptables-save; then echo '@ known'; fi

# iptables has two backends, nf_tables and legacy, and iptables-save prints only the default one. If legacy tables are
# loaded (this file lists them), both may have rules, so print the other backend, too.
if read -r _ <"$1/net/ip_tables_names"; then
  case $(iptables -V) in
  *nf_tables*)
    echo '@ iptables-legacy'
    run_optional iptables-legacy-save ;;
  *)
    echo '@ iptables-nft'
    if ! iptables-nft-save; then iptables_covers_nft=no; fi ;;
  esac
fi

# Print each table of nftables that has a base chain, once. `nft list chains` prints nested blocks:
#   table FAMILY NAME {
#     chain NAME {
#       type filter hook ...     (only in a base chain)
run_optional nft list chains | while read -r keyword first second _; do
  case $keyword in
  # Pass on the `@ failed nft` of run_optional.
  @) echo "@ $first $second" ;;
  table) family=$first table=$second is_printed=no ;;
  chain) chain=$first ;;
  type)
    if [ "$is_printed" != yes ] && should_print_table "$family" "$table" "$chain"; then
      is_printed=yes
      echo "@ nftables $family $table"
      # -s omits counters, and -t the contents of sets. An older nft lacks -t.
      nft -s -t list table "$family" "$table" || run_optional nft -s list table "$family" "$table"
    fi ;;
  esac
done
