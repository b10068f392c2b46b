# Part of probe.sh: the helpers and variables that all its parts use. It also measures how slow the host is, and sets
# the time limits to match. $salt (for digests) and $extras (further facts to read) come from the arguments of probe.sh.

nl='
'
# The prefix for commands that need root: `sudo -n`, or empty.
sudo=
# The folder in which a host of the demo keeps its files. It is empty on real hosts.
root=
# The arguments of `weave launch` that were found so far, without secrets. Their host names are looked up.
peers=
# Weave's password, to keep it out of log lines.
password=
# All values that were removed from the unit and its files, one on each line. $has_unread_file is set if more may exist.
secrets= has_unread_file=
scrub_awk=$(cat ./probe/scrub.awk)
# The awk functions that remove secrets. read-host.ts supplies those in $AWK_PATTERNS.
redact_awk=$(cat ./probe/redact.awk)
redact_awk=$AWK_PATTERNS$nl$redact_awk$nl

# has PROGRAM: whether it is installed.
has() { command -v "$1" >/dev/null; }

# contains TEXT PART: whether PART occurs in TEXT, literally.
contains() { case $1 in *"$2"*) return 0 ;; *) return 1 ;; esac; }

# wants EXTRA: whether the console has asked for this extra, such as `starts`. The header of probe.sh lists them.
wants() { contains "$extras" "$1"; }

# Whether the host is read for a change, and not just polled.
is_for_change() { [ -n "$extras" ]; }

. ./lib/uptime.sh
. ./lib/modules.sh

# must_not_load MODULE...: whether a reading would load one of these, which only that of a started change may. Sets $module.
must_not_load() { ! wants modules && would_load "$root/proc" "$@"; }

# Sets $uid, and $pace to the hundredths of a second that `id` takes to run. That measures how slow the host is.
# A slow run is repeated, and the fastest of three counts.
pace=999999
for _ in 1 2 3; do
  read_uptime
  began=$now
  uid=$(id -u)
  read_uptime
  if [ $((now - began)) -lt "$pace" ]; then pace=$((now - began)); fi
  if [ "$pace" -lt 3 ]; then break; fi
done

# Read the load, and count the processors: /proc/stat begins with a total, `cpu`,
# and then has `cpu0`, `cpu1` and so on.
load= processors=0
read -r load _ </proc/loadavg
while read -r word _; do case $word in cpu) ;; cpu*) processors=$((processors + 1)) ;; *) break ;; esac; done </proc/stat
# Print the pace right away, so that the console can give a slow host more time. host/slowness.ts reads it.
printf '\n= pace %s %s %s\n' "$pace" "$load" "$processors"

# $slowness multiplies all time limits. The console may have set it already.
: "${slowness:=1}"

# On a slow host, raise the factor to $pace, but not beyond 10.
if [ "$pace" -ge 3 ] && [ "$pace" -gt "$slowness" ] && [ "$slowness" -lt 10 ]; then
  slowness=$((pace < 10 ? pace : 10))
fi
# The prefixes for commands that could hang. They are empty if `timeout` is not installed.
timeout= long_timeout=
if has timeout; then timeout="timeout $((4 * slowness))" long_timeout="timeout $((20 * slowness))"; fi

. ./lib/is-timeout.sh

# timed NAME COMMAND...: runs a command that has a time limit, and emits `timed-out NAME` if it ran out.
# Descriptor 3 is the output of the probe.
timed() {
  timed_name=$1
  shift
  "$@" 3>&-
  timed_code=$?
  if is_timeout "$timed_code"; then emit timed-out "$timed_name" >&3; fi
  return $timed_code
}

# The command that computes a sha256.
if has sha256sum; then sha256=sha256sum
elif has openssl; then sha256='openssl dgst -sha256 -r'
else sha256='shasum -a 256'; fi

# emit FIELD TEXT: prints a fact. Of a text with several lines it prints each one that isn't empty.
emit() {
  case $2 in
  *"$nl"*) IFS=$nl; for row in $2; do printf '= %s %s\n' "$1" "$row"; done; unset IFS ;;
  *) printf '= %s %s\n' "$1" "$2" ;;
  esac
}

# emit_unknown FIELD WORD [DATA]: prints why a fact is unknown. host/reasons.ts has the text for each word.
emit_unknown() {
  case "$1 $2" in 'environment missing') ;; 'environment '*) has_unread_file=yes ;; esac
  printf '! %s %s\n' "$1" "$2${3:+ $3}"
}

# emit_exact FIELD TEXT: prints a text so that no byte is lost. One that isn't ASCII travels as hex, in FIELD-hex.
emit_exact() {
  case $2 in *[![:print:][:space:]]*) hex=$(printf %s "$2" | od -An -v -tx1) && emit "$1-hex" "$hex" && return ;; esac
  printf '%s\n' "$2" | while IFS= read -r row; do printf '= %s %s\n' "$1" "$row"; done
}

# hash_text TEXT: sets $digest to the salted sha256 of the text.
hash_text() { digest=$(printf '%s %s' "$salt" "$1" | $sha256); digest=${digest%% *}; }

# is_special PATH: whether it is a pipe or a device, whose reading may never end.
is_special() { [ -p "$1" ] || [ -c "$1" ] || [ -b "$1" ]; }

# hash_file FILE: sets $digest to the sha256 of a regular file. It reads 2 MB at most, more than any that we take may have.
# shellcheck disable=SC2016 # The inner shell expands these.
hash_file() {
  digest=$($sudo sh -c '[ -f "$1" ] && [ -r "$1" ] && head -c 2000000 -- "$1" | $2' hash "$1" "$sha256")
  digest=${digest%% *}
}

# emit_secret FIELD 'NAME VALUE': prints the name and the digest of the value. Remembers weave's password.
emit_secret() {
  name=${2%% *} value=${2#* }
  case $name in WEAVE_PASSWORD | --password) password=$value ;; esac
  secrets=$secrets$value$nl
  # This value stays hidden, so tell separately that it gives weave's container a version of Docker's API.
  case $2 in 'WEAVE_DOCKER_ARGS '*DOCKER_API_VERSION*) emit api-passed yes ;; esac
  [ -n "$salt" ] && [ -n "$value" ] || return 0
  hash_text "$value"
  emit "$1" "$name $digest"
}

# A filter that cuts long lines, since a shell's patterns take quadratic time. A cut word goes: it may begin a secret.
cut_lines() {
  if has awk; then awk 'length($0) > 2000 { $0 = substr($0, 1, 2000); sub(/[^ ]+$/, "") } { print }'; else cat; fi
}

# Whether a line is an error of weave's router, of the weave script's curl, or of Docker. Others may be a site's own.
is_from_known_program() {
  case $1 in
  'FATA: '????/??/??' '* | 'ERRO: '????/??/??' '* | 'panic: '* | 'curl: ('* | 'docker: '* | 'Error response from daemon: '*) ;;
  *) return 1 ;;
  esac
}

# emit_error FIELD LINE: prints an error. That of a known program goes into FIELD-scrubbed, without its secrets, if all
# of them are known. The console then shows it whole.
emit_error() {
  [ -n "$2" ] || return 0
  # The container may still have a password that the files no longer have. $config comes from container.sh.
  if is_from_known_program "$2" && [ -z "$has_unread_file" ] && scrubbed=$({
    printf '%s\n%s' "$2" "$secrets"
    printf '%s\n' "$config" |
      sed -n -E -e '/^- --?(password|token)$/{n;s/^- //p;}' -e 's/^(- --?(password|token)|[A-Z_]*(PASS|TOKEN|SECRET)[A-Z_]*)=//p'
  } | awk "$scrub_awk") && [ -n "$scrubbed" ]; then emit "$1-scrubbed" "$scrubbed"; return; fi
  # Without a password the pattern is a newline, which no line has.
  case $2 in *"${password:-$nl}"*) ;; *) emit "$1" "$2" ;; esac
}

# can_access r|w PATH: whether the path is readable or writable. It uses the shell's builtin `test` even with sudo:
# `sudo test` would run the external program, whose uutils version looks only at the file mode, even for root.
# shellcheck disable=SC2016 # The inner shell expands these.
can_access() { if [ -z "$sudo" ]; then test "-$1" "$2"; else $sudo sh -c 'test "-$1" "$2"' may "$1" "$2"; fi; }

# path_exists PATH: returns 0 if it exists, 1 if it doesn't, and 2 if this user may not look.
path_exists() {
  $sudo test -e "$1" && return 0

  # Find the nearest folder above it that exists, and see whether this user may enter it.
  dir=$1
  until [ -e "$dir" ]; do case $dir in */*) dir=${dir%/*}; dir=${dir:-/} ;; *) dir=. ;; esac; done
  if [ -z "$sudo" ] && [ ! -x "$dir" ]; then return 2; fi
  return 1
}
