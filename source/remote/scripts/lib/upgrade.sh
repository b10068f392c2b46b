# Helpers of the scripts that install a release of weave. Their exit code 78 says that the host is as it was.

. ./lib/reason.sh

# has_sha256 FILE SHA256: whether the file has this checksum.
has_sha256() { sum=$({ sha256sum || openssl dgst -sha256 -r; } 2>/dev/null <"$1"); [ "${sum%% *}" = "$2" ]; }
