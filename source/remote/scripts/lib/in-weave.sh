# For scripts that work inside weave's container, which has the host's network and processes, and the tools of weave's
# image.

. ./lib/weave-setup.sh

# in_weave NAMESPACES SCRIPT ROLE [ARGUMENT...]: execs SCRIPT in $container, as PID 1 of a new PID namespace.
# However it ends, the kernel then ends all that it has started. NAMESPACES are the options of unshare, and ROLE is $0.
# Prints `missing TOOL` if it can't.
in_weave() {
  # The inline script checks that the image has the tools and busybox applets that we need, and then runs unshare.
  # shellcheck disable=SC2016 # The shell in the container expands these.
  exec_gated docker exec -i "$container" sh -c 'for tool in busybox ip curl; do command -v $tool >/dev/null || { echo "missing $tool"; exit 0; }; done
applets=$(busybox --list) || { echo failed busybox; exit 1; }
applets=" $(echo $applets) "
for tool in unshare nsenter ping nc; do case $applets in *" $tool "*) ;; *) echo "missing $tool"; exit 0 ;; esac; done
namespaces=$1; shift; exec busybox unshare "$namespaces" sh -c "$@"' traffic "$@"
}
