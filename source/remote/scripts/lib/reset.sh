# The end of weave/reset.sh and weave/wipe.sh: runs `weave "$@"`, leaves the unit inactive, and exits.
#
# Needs: `run_weave` and $unit, from lib/weave-setup.sh.

. ./lib/reason.sh
. ./lib/unit-override.sh

exec </dev/null

# With `Restart=`, systemd would launch weave again while its data is being deleted.
case $(unit_property Restart) in
no | '') ;;
*) override_unit Restart=no && [ "$(unit_property Restart)" = no ] || refuse 75 unit-restarts "$unit" ;;
esac

run_weave "$@" || exit

# Wait up to 10 s for the unit to finish stopping.
for _ in 1 2 3 4 5 6 7 8 9 10; do
  [ "$(unit_property ActiveState)" = deactivating ] || break
  sleep 1
done
# Not every unit ends with weave.
[ "$(unit_property ActiveState)" != active ] || systemctl stop -- "$unit"
# A unit that failed would stay so, and a clean host would look broken.
systemctl reset-failed -- "$unit" 2>/dev/null
exit 0
