# Asks weave's status port for the report and, if that is closed, its control port.
#
# Needs: the arguments of report.sh (1 time limit in seconds, 2 Accept header, 3 URL path, 4 status address,
#        5 control address), and $prefix, which stands before curl. $slowness, if set, multiplies the time limit.
# Sets:  $code, the exit code of curl.

for at in "$4" "$5"; do
  $prefix curl -q -sS -g --noproxy "*" --max-time "$(($1 * ${slowness:-1}))" -H "$2" -w "\n%{http_code} $at\n" "http://$at$3"
  code=$?

  # 7 is curl's code for "could not connect".
  [ "$code" = 7 ] || break
done
