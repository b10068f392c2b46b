# Runs job/run.sh so that it outlives the login. Arguments, input, output and exit codes are those of that script.

script=$(cat ./job/run.sh)

. ./lib/in-scope.sh
