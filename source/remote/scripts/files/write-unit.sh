# Replaces or creates a unit file and reloads systemd, which doesn't affect a running weave.
# Writes only in the administrator's folder, never the unit of a package.
#
# Arguments: name of the unit, id of the change, mode of a new file.
# Input:     as for files/write.sh.
# Output and exit codes: see lib/edit.sh. If the reload fails, the exit code is that of systemctl.

unit=$1 id=$2 mode=$3 file= backup_kind=

# Reads $base, the expected sha256 or `missing`, from the input. Defines `write_file`, which writes $file.
. ./lib/write.sh

if [ "$base" = missing ]; then
  # A new unit goes into the administrator's folder.
  for folder in $(systemctl show -p UnitPath </dev/null | sed -n 's/^UnitPath=//p'); do
    case $folder in */etc/systemd/system) file=$folder/$unit; break ;; esac
  done
  [ -n "$file" ] || refuse 65 no-unit-folder
  # There is a unit that systemd hasn't loaded. The write will refuse, and the reload lets the next probe find the unit.
  [ ! -e "$file" ] || systemctl daemon-reload </dev/null
else
  file=$(systemctl show -p FragmentPath -- "$unit" </dev/null | sed -n 's/^FragmentPath=//p')
  case $file in */etc/systemd/system/"$unit") ;; *) refuse 65 packaged-unit "$unit" ;; esac
fi

write_file
exec systemctl daemon-reload </dev/null
