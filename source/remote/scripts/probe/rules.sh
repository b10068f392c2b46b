# Part of probe.sh, run as root: prints the rules of every firewall of the host, as the input of firewall.awk.
#
# Arguments: the path of /proc, and the name of weave's container, which is empty if Docker must not be asked.
# Output:    the rules of the host's default iptables, and `@ known` if that list is complete. Then those of each other
#            firewall, after a line `@ iptables-legacy`, `@ iptables-nft` or `@ nftables FAMILY TABLE`.
#            `@ failed PROGRAM` reports a program that is installed, but could not list its rules.
#            `@ misprints` says that the host's iptables is too old for weave's rules.

proc=$1 container=$2

. ./lib/docker.sh
. ./lib/modules.sh

# Whether a text has the version of an iptables that knows nf_tables, but not how 1.8.8 stores ports and marks there.
is_before_188() { case $1 in *' v1.8.'[0-7]' '*) return 0 ;; *) return 1 ;; esac; }

# save_rules PROGRAM: prints what PROGRAM-save lists. An old one silently omits parts of the rules that a newer one has
# written, so that they seem to drop far more. The iptables that wrote weave's rules then lists all rules instead.
save_rules() {
  # Without its module, nf_tables has no rules.
  if would_load_nft "$proc" "$1"; then return 0; fi
  rules=$("$1-save") || return
  # The listing begins with its version, so most hosts start no further program.
  if is_before_188 "$rules"; then
    case $("$1" -V)$rules in
    *'(nf_tables)'*W[Ee][Aa][Vv][Ee]*)
      [ -n "$container" ] && by_weave=$(gated docker exec "$container" iptables-nft-save) || { echo '@ misprints'; return 1; }
      if ! is_before_188 "$by_weave"; then echo '@ misprints'; rules=$by_weave; fi ;;
    esac
  fi
  [ -z "$rules" ] || printf '%s\n' "$rules"
}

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

if save_rules iptables; then echo '@ known'; fi

# iptables has two backends, nf_tables and legacy, and iptables-save prints only the default one. If legacy tables are
# loaded (this file lists them), both may have rules, so print the other backend, too.
if read -r _ <"$proc/net/ip_tables_names"; then
  case $(would_load_nft "$proc" iptables && echo nf_tables || iptables -V) in
  *nf_tables*)
    echo '@ iptables-legacy'
    run_optional iptables-legacy-save ;;
  *)
    echo '@ iptables-nft'
    if ! save_rules iptables-nft; then iptables_covers_nft=no; fi ;;
  esac
fi

# Print each table of nftables that has a base chain, once. `nft list chains` prints nested blocks:
#   table FAMILY NAME {
#     chain NAME {
#       type filter hook ...     (only in a base chain)
would_load "$proc" nf_tables || run_optional nft list chains | while read -r keyword first second _; do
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
