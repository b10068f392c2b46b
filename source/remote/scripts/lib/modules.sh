# would_load PROC MODULE...: whether the kernel has one of these as a module that is not loaded, and sets $module to it.
# The kernel loads such a module for whoever lists its tables or sockets. PROC is the path of /proc.
would_load() {
  top=${1%/proc}
  shift
  [ -e "$top/proc/modules" ] || return 1
  for module do
    [ ! -d "$top/sys/module/$module" ] || continue
    # The line is `Linux version RELEASE ...`.
    read -r _ _ kernel _ <"$top/proc/version"
    if grep -qs "/$module\.ko[.a-z]*:" "$top/lib/modules/$kernel/modules.dep"; then return 0; fi
  done
  return 1
}

# would_load_nft PROC PROGRAM: whether this iptables would load nf_tables. Even its -V loads a module, so its link must tell.
would_load_nft() {
  would_load "$1" nf_tables && case $2$(readlink -f -- "$(command -v "$2")") in *nft*) ;; *) false ;; esac
}
