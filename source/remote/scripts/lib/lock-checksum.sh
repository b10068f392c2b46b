# checksum FILE: prints the file's cksum, or its md5sum on a small busybox.
checksum() { cksum <"$1" 2>/dev/null || md5sum <"$1"; }
