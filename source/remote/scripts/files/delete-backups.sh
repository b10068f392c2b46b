# Deletes the backups and drafts that changes have made of some files. Each may hold a password.
#
# Arguments: the files, with symlinks resolved.
# Exit code: 70 if a copy stays.

. ./lib/reason.sh

for original do
  folder=${original%/*} name=${original##*/}
  for copy in "$original".weave-console-* "$folder/.$name".weave-console-* "$folder/.old.$name".weave-console-*; do
    [ ! -f "$copy" ] || [ -L "$copy" ] || rm -f -- "$copy" 2>/dev/null || refuse 70 backup-stays "$copy"
  done
done
