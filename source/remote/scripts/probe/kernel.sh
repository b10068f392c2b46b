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

# Prints whether the kernel has openvswitch, without loading it. It is silent where there is no telling.
emit_openvswitch() {
  [ -d "$root/sys/module" ] || return 0
  if [ -d "$root/sys/module/openvswitch" ]; then emit openvswitch yes; return; fi
  modules=$root/lib/modules/$(uname -r)
  # A dry run follows the site's rules. One that turns a module off reads `install openvswitch /bin/false`.
  if steps=$(PATH=$PATH:/usr/sbin:/sbin $timeout modprobe -n -v openvswitch); then
    case $steps in *'install '*false* | *'install '*true*) answer=no ;; *) answer=yes ;; esac
    if read_first_line "$root/proc/sys/kernel/modules_disabled" && [ "$line" = 1 ] && [ -n "$steps" ]; then answer=no; fi
    emit openvswitch $answer
  elif grep -qs /openvswitch.ko "$modules/modules.dep" "$modules/modules.builtin"; then emit openvswitch yes
  else
    # It may be built into a kernel that has no folder of modules.
    grep -q ' ovs_dp_' "$root/proc/kallsyms"
    case $? in 0) emit openvswitch yes ;; 1) emit openvswitch no ;; *) [ ! -d "$modules" ] || emit openvswitch no ;; esac
  fi
}
