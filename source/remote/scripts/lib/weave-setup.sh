# The start of each script that calls weave or Docker. Takes the first four arguments, and leaves the others.
#
# Arguments: the weave script, weave's control address, the environment file, the unit. `weaveSetupArguments` makes
#            them.
# Sets:      $weave, $unit, $container (the name of weave's container), and the environment of the unit.
# Defines:   `run_weave ARGUMENT...` and `exec_weave ARGUMENT...`, and what lib/docker.sh and lib/reason.sh define.

. ./lib/export-settings.sh
. ./lib/docker.sh

weave=$1 control=$2 settings_file=$3 unit=$4
export_settings "$unit" "$settings_file"
# A control address that the config sets wins over that of the unit. So the unit's WEAVE_HTTP_ADDR stays only if the
# config has the default address.
[ -n "$WEAVE_HTTP_ADDR" ] && [ "$control" = 127.0.0.1:6784 ] || export WEAVE_HTTP_ADDR="$control"
# shellcheck disable=SC2034 # Not every script needs it.
container=${WEAVE_CONTAINER_NAME:-weave}
shift 4

# Weave's script reads dozens of variables. It gets only those of the unit, as in its trial (probe/trial.sh).
# shellcheck disable=SC2086 # The settings are plain words.
exec_weave() { exec_gated env -i PATH="$PATH" $settings WEAVE_HTTP_ADDR="$WEAVE_HTTP_ADDR" "$weave" "$@"; }
# shellcheck disable=SC2317 # Not every script needs it.
run_weave() (exec_weave "$@")
