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

# Prints whether the kernel has openvswitch, without loading it: yes, no, or `deleted` if an update has taken the modules.
emit_openvswitch() {
  if [ -d "$root/sys/module/openvswitch" ]; then emit openvswitch yes; return; fi
  modules=
  if find_modules "$root/proc" && ! is_container && are_modules_deleted; then answer=deleted
  # A dry run follows the site's rules. One that turns a module off reads `install openvswitch /bin/false`.
  elif steps=$(PATH=$PATH:/usr/sbin:/sbin $timeout modprobe -n -v openvswitch); then
    case $steps in *'install '*false* | *'install '*true*) answer=no ;; *) answer=yes ;; esac
    if read_first_line "$root/proc/sys/kernel/modules_disabled" && [ "$line" = 1 ] && [ -n "$steps" ]; then answer=no; fi
    emit openvswitch $answer
    return
  elif [ -n "$modules" ] && [ -r "$modules/modules.dep" ]; then
    if grep -qs /openvswitch.ko "$modules/modules.dep" "$modules/modules.builtin"; then answer=yes; else answer=no; fi
  elif [ -n "$modules" ]; then answer=outside
  elif lacks_symbol "$root/proc" ovs_dp_; then emit openvswitch no; return
  else answer=hidden; fi
  # It may be built in.
  if [ $answer != yes ] && grep -qs ' ovs_dp_' "$root/proc/kallsyms"; then answer=yes; fi
  case $answer in
  outside) emit_unknown openvswitch no-modules ;;
  hidden) emit_unknown openvswitch empty /proc/kallsyms ;;
  *) emit openvswitch $answer ;;
  esac
}
