# flush FILE: writes an existing file to disk, and with it a rename that has just put it there.
# Before coreutils 8.24, `sync FILE` flushes all file systems, and so waits for a busy disk or a dead NFS mount.
flush() { dd if=/dev/null of="$1" conv=notrunc,fsync 2>/dev/null || sync; }
