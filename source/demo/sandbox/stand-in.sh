# Stands in for a program of a simulated host, such as weave, docker or systemctl. It writes its arguments to a file,
# tells the demo through a named pipe, waits, and runs the answer: a few lines of shell. spool.ts is the other end.
#
# Variables: scripts.ts puts PROGRAM in front, and for weave also SCRIPT_VERSION and DOCKERHUB_USER, as the real script
#            has them.
# Arguments, output and exit code are those of the real program. The exit code is 127 if the demo has ended.

# Each host has its own path to the programs, so $0 tells its root folder: ROOT/usr/local/bin/weave, say.
root=${0%/bin/*}; root=${root%/local}; root=${root%/usr}; root=${root%/opt}

# The calls that the demo can't answer from the arguments alone, or that come too often.
case "$PROGRAM $*" in
'weave setup' | 'weave setup '*)
  for image in "weave:$SCRIPT_VERSION" "weaveexec:$SCRIPT_VERSION" weavedb:latest; do
    docker pull "$DOCKERHUB_USER/$image" || exit
  done
  exit ;;
'systemctl show -p UnitPath') echo "UnitPath=$root/etc/systemd/system $root/run/systemd/system"; exit ;;
# The demo leaves this file empty if the host has no tables for nft to list.
'nft '*) read -r tables <"$root/proc/net/nftables"; [ -n "$tables" ] || exit 0 ;;
# A traffic test asks which addresses containers use. The answer is empty.
'docker inspect -f used '*) exit 0 ;;
'docker exec -i '*' sh -c '*' traffic -p'*)
  # The scripts of a traffic test never run, so no packet is sent. The demo answers each line of their input.
  # Drop `exec -i CONTAINER sh -c CHECK traffic NAMESPACES SCRIPT`, which leaves the role and arguments of the script.
  shift 9
  said=$("$0" traffic-script $$ start "$@") || exit
  echo "$said"
  # A script that has started ends its first answer with `done`, and then takes one request a line.
  case $said in *done) ;; *) exit ;; esac
  while read -r line; do [ -z "$line" ] || "$0" traffic-script $$ "$line" || exit; done
  exit 0 ;;
# The demo needs only the last line of the simulated archive.
'docker load' | 'docker load '*) set -- load "$(tail -n 1)" ;;
esac

# Hosts are read all the time and starting a program is slow, so the pipes to wait at are used again: `N.busy`
# reserves `N.wake`.
spool=$root/.world slot=0
# With -C, creating a file fails if it exists, so only one caller gets each slot.
set -C
until true >"$spool/$slot.busy"; do [ -d "$spool" ] || exit 127; slot=$((slot + 1)); done 2>/dev/null
set +C
[ -p "$spool/$slot.wake" ] || mkfifo "$spool/$slot.wake" || exit 127
exec 3<>"$spool/$slot.wake"

# Write the call to a file, announce it, wait to be woken, and free the pipe again.
printf '%s\0' "$PROGRAM" "$@" >"$spool/$$.ask"
printf '%s %s %s\n' "${root##*/}" "$$" "$slot" >"$spool/requests"
read -r _ <&3
exec 3>&-
printf '%s free %s\n' "${root##*/}" "$slot" >"$spool/requests"
# shellcheck source=/dev/null # The demo has just written it.
. "$spool/$$.answer"
