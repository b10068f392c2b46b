# Runs hooks/drain.sh, whose watchdog must outlive the login. Arguments, output and exit codes are those of that script.

script=$(cat ./hooks/drain.sh)

. ./lib/in-scope.sh
