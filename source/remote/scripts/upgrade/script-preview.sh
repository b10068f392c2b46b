# Downloads a weave script and prints it. Changes nothing.
#
# Arguments: the URL.
# Output:    a line `weave-console-bytes 0`, then the script.
# Exit code: that of curl or wget.

. ./lib/download.sh

echo weave-console-bytes 0
download "$1"
