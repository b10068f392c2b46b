# Reboots the host. It answers first, since a command whose connection breaks has no known result.

trap '' HUP
(sleep 1 && exec systemctl reboot) </dev/null >/dev/null 2>&1 &
