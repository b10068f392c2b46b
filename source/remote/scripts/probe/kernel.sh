# Part of probe.sh: what weave needs of the kernel, read without loading a module. Uses common.sh.

# Prints the version of iptables. Some releases of weave write legacy rules, which don't override a DROP policy in
# nf_tables. So with nf_tables, it also prints `needs-weave-rules`, unless the host forwards weave's packets anyway.
emit_iptables() {
  if would_load_nft "$root/proc" iptables; then emit iptables 'iptables (nf_tables)'; return; fi
  version=$($timeout iptables -V)
  emit iptables "$version"
  case $version in *nf_tables*) ;; *) return ;; esac
  # Without the table there is no policy, and an old iptables would create it.
  case $version in *' v1.8.'[0-6]' '*) rules=$($sudo $timeout iptables-save) && ! contains "$rules" '*filter' && return ;; esac
  case $($sudo $timeout iptables -S) in
  *'-P FORWARD ACCEPT'* | *'-A DOCKER-USER -i weave -o weave -j ACCEPT'*) ;;
  *) emit needs-weave-rules yes ;;
  esac
}

is_container() {
  [ -e "$root/run/systemd/container" ] || [ -e "$root/.dockerenv" ] || $sudo grep -qs container= "$root/proc/1/environ"
}

# Whether another kernel has what the running one lacks in $modules. Debian's removal leaves modules.dep behind.
are_modules_deleted() {
  for part in modules.dep kernel; do
    set +f
    set -- "${modules%/*}"/*/$part
    set -f
    if [ ! -e "$modules/$part" ] && [ -e "$1" ]; then return 0; fi
  done
  return 1
}

# emit_module FIELD MODULE SYMBOL: prints whether the kernel has a module, without loading it: yes, no, or `deleted` if
# an update has taken the modules. SYMBOL begins the name of one of its functions.
emit_module() {
  if [ -d "$root/sys/module/$2" ]; then emit "$1" yes; return; fi
  modules=
  if find_modules "$root/proc" && ! is_container && are_modules_deleted; then answer=deleted
  # A dry run follows the site's rules. One that turns a module off reads `install openvswitch /bin/false`.
  elif steps=$(PATH=$PATH:/usr/sbin:/sbin $timeout modprobe -n -v "$2"); then
    case $steps in *'install '*false* | *'install '*true*) answer=no ;; *) answer=yes ;; esac
    if read_first_line "$root/proc/sys/kernel/modules_disabled" && [ "$line" = 1 ] && [ -n "$steps" ]; then answer=no; fi
    # Only the kernel asks for a module of IPsec. It does so by an alias, to which the site's blacklist applies.
    if [ "$2" != openvswitch ] && [ -n "$steps" ] && ! contains "$(PATH=$PATH:/usr/sbin:/sbin $timeout modprobe -n -v -b "$2")" "$2"; then answer=no; fi
    emit "$1" $answer
    return
  elif [ -n "$modules" ] && [ -r "$modules/modules.dep" ]; then
    if grep -qs "/$2.ko" "$modules/modules.dep" "$modules/modules.builtin"; then answer=yes; else answer=no; fi
  elif [ -n "$modules" ]; then answer=outside
  elif lacks_symbol "$root/proc" "$3"; then emit "$1" no; return
  else answer=hidden; fi
  # It may be built in.
  if [ $answer != yes ] && grep -qs " $3" "$root/proc/kallsyms"; then answer=yes; fi
  case $answer in
  outside) emit_unknown "$1" no-modules ;;
  hidden) emit_unknown "$1" empty /proc/kallsyms ;;
  *) emit "$1" $answer ;;
  esac
}

emit_ipsec_modules() {
  emit_module module-esp esp4 esp4_
  emit_module module-xfrm-user xfrm_user xfrm_user_rcv
}
