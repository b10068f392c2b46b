# For scripts that run Docker or weave with the settings of the unit.

. ./lib/weave-settings.sh

# export_settings UNIT FILE: exports weave's settings from the unit, its environment files, and FILE, and lists them
# in $settings. As in systemd, the files win over `Environment=`.
export_settings() {
  properties=$(systemctl show -p Environment,EnvironmentFiles -- "$1" 2>/dev/null </dev/null)

  # systemd lists each file as `EnvironmentFiles=PATH (ignore_errors=...)`.
  settings=$({
    printf '%s\n' "$properties" | unit_variables
    for file in $(printf '%s\n' "$properties" | sed -n 's/^EnvironmentFiles*=\(.*\) (.*/\1/p') "$2"; do
      [ ! -f "$file" ] || { head -c 65536 -- "$file"; echo; }
    done
  } | weave_settings)
  for setting in $settings; do export "${setting?}"; done
}
