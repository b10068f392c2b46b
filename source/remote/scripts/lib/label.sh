# keep_label OLD NEW: gives NEW the SELinux label of OLD, if that has one. A new file gets the label of its folder, with
# which systemd may be unable to read or run it.
keep_label() {
  label=$(stat -L -c %C -- "$1" 2>/dev/null) || return 0
  case $label in *:*:*) ;; *) return 0 ;; esac
  [ "$label" = "$(stat -L -c %C -- "$2" 2>/dev/null)" ] || chcon "$label" "$2" 2>/dev/null
}
