# Judges the files of the site's hooks, for the probe and again just before one runs.
#
# Needs: $root, the folder of a demo host, which is empty on real hosts.

# is_roots PATH: whether only root can change it. An ACL that lets others write shows as the group's `w`.
# The files of a demo host belong to whoever runs the demo.
is_roots() {
  # shellcheck disable=SC2046 # The columns are split on purpose.
  set -- "$1" $(ls -ldn -- "$1")
  case $2 in ?????-??-*) ;; *) return 1 ;; esac
  [ "$4" = 0 ] || { [ -n "$root" ] && [ -O "$1" ]; }
}

# text_flaws FILE: prints what an editor has done to a script. Unless `#!` comes first, sh runs it without its options.
text_flaws() (
  export LC_ALL=C
  # shellcheck disable=SC2046 # The bytes are split on purpose.
  set -- "$1" $(od -An -tx1 -N4 <"$1")
  case $2$3$4$5 in
  7f454c46) exit ;;
  fffe* | feff* | 23002100) echo utf-16; exit ;;
  efbbbf*) echo bom ;;
  esac
  # Other interpreters than shells only mind the end of the first line.
  head -c 65536 -- "$1" | tr '\0' '\001' | awk '
    index($0, "\001") { exit }
    !seen && /[^ \t\r]/ { seen = 1; if (/^[ \t]*#!/ && (NR > 1 || !/^#/)) print "late-shebang" }
    /\r$/ { print "crlf"; exit }
    NR == 1 && /^#!/ && !/sh([ \t]|$)/ { exit }'
)

# hook_flaws NAME: prints what keeps a hook from running, as lines of `WORD [PATH]`. It follows the path name by name,
# since a link may lead through a folder that is neither above the link nor above its final target.
hook_flaws() (
  set -f
  at=$root rest=etc/weave-console/hooks/$1 first_link= links=0
  [ -n "$root" ] || is_roots / || echo 'unsafe /'
  while [ -n "$rest" ]; do
    part=${rest%%/*}
    case $rest in */*) rest=${rest#*/} ;; *) rest= ;; esac
    case $part in '' | .) continue ;; ..) at=${at%/*}; continue ;; esac
    if [ -L "$at/$part" ]; then
      : "${first_link:=$at/$part}"
      links=$((links + 1))
      # The dot keeps a newline at the end of the target.
      if [ "$links" -gt 20 ] || ! target=$(readlink -- "$at/$part" && echo .); then echo no-file; exit; fi
      case $target in "$root"/*) at=$root target=${target#"$root"} ;; /*) at= ;; esac
      rest=${target%??}/$rest
      continue
    fi
    at=$at/$part
    [ -e "$at" ] || break
    if is_roots "$at"; then continue; fi
    # A folder such as /tmp or a home must stay as it is, so the link is to blame.
    if [ -n "$first_link" ] && [ -d "$at" ]; then printf 'unsafe-link %s\n' "${first_link#"$root"}"; exit; fi
    printf 'unsafe %s\n' "${at#"$root"}"
  done
  [ -f "$at" ] || { echo no-file; exit; }
  if [ ! -x "$at" ]; then
    case $(ls -ld -- "$at") in
    ???[xs]*) printf 'noexec %s\n' "$(df -P -- "$at" | sed -n '2s/.*% *//p')" ;;
    *) echo not-executable ;;
    esac
  fi
  text_flaws "$at"
)

# hook_digest NAME: prints a checksum of a hook. Plans are passed on, and without the machine id, which they lack, it
# doesn't help to guess a password in the file.
hook_digest() (
  file=$root/etc/weave-console/hooks/$1
  [ -f "$file" ] || file=/dev/null
  sum=$(cat -- "$root/etc/machine-id" "$file" | { sha256sum || openssl dgst -sha256 -r || shasum -a 256 || cksum; })
  printf '%.16s\n' "${sum%% *}"
) 2>/dev/null
