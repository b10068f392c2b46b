# Runs hooks/patch.sh, whose hook must outlive the login. Arguments, output and exit codes are those of that script.

script=$(cat ./hooks/patch.sh)

. ./lib/in-scope.sh
