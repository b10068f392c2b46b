# find_modules PROC: sets $modules to the folder of the running kernel's modules. Fails if the kernel can load none.
# PROC is the path of /proc.
find_modules() {
  top=${1%/proc}
  [ -e "$top/proc/modules" ] || return 1
  # The line is `Linux version RELEASE ...`.
  read -r _ _ kernel _ <"$top/proc/version"
  modules=$top/lib/modules/$kernel
}

# lacks_symbol PROC PREFIX: whether the running kernel certainly has no such function. A container may mask the list.
lacks_symbol() {
  read -r _ <"$1/kallsyms" || return 1
  grep -q " $2" "$1/kallsyms"
  [ $? = 1 ]
}

# would_load PROC MODULE...: whether the kernel has one of these as a module that is not loaded, and sets $module to it.
# The kernel loads such a module for whoever lists its tables or sockets.
would_load() {
  find_modules "$1" || return 1
  shift
  for module do
    [ ! -d "$top/sys/module/$module" ] || continue
    if [ -e "$modules/modules.dep" ]; then grep -qs "/$module\.ko[.a-z]*:" "$modules/modules.dep" && return 0
    # For a container, the kernel loads modules from outside.
    elif lacks_symbol "$top/proc" "${module}_"; then return 0; fi
  done
  return 1
}

# would_load_nft PROC PROGRAM: whether this iptables would load nf_tables. Even its -V loads a module, so its link must tell.
would_load_nft() {
  would_load "$1" nf_tables && case $2$(readlink -f -- "$(command -v "$2")") in *nft*) ;; *) false ;; esac
}
