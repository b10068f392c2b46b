# Part of start.sh: finds read-only file systems without writing to one.
#
# Variables: root, the probe's $root. The environment may have FOLDER, and its path without symbolic links in RESOLVED.
# Input:     /proc/mounts
# Output:    with a folder, `= short-of writes FOLDER` if it is read-only, or else for each of its parts that is.
#            Without one, the read-only mount points that could hold data of Docker.

{
  point = $2
  gsub(/\\040/, " ", point)
  # A later mount hides an earlier one. After an error, a recent ext4 stays `rw`, and adds `emergency_ro` or `shutdown`.
  is_read_only[point] = ("," $4 ",") ~ /,(ro|emergency_ro|shutdown),/
  holds_no_data[point] = $3 ~ /^(squashfs|erofs|iso9660|nfs4?|cifs|fuse\..*)$/ || $1 == "composefs" ||
    substr(point, length(root) + 1) ~ /^\/(usr$|(boot|dev|efi|etc|nix|proc|snap|sys|sysroot|usr\/lib|run\/(credentials|host|systemd))(\/|$))/
}

END {
  folder = ENVIRON["RESOLVED"]
  if (folder == "") {
    for (point in is_read_only) if (is_read_only[point] && !holds_no_data[point]) print point
    exit
  }
  point = folder
  while (!(point in is_read_only) && sub(/\/[^\/]*$/, "", point)) continue
  if (is_read_only[point == "" ? "/" : point]) { print "= short-of writes", ENVIRON["FOLDER"]; exit }
  count = split("containerd containers docker image overlay2 rootfs vfs volumes", part)
  for (at = 1; at <= count; at++) if (is_read_only[folder "/" part[at]]) print "= short-of writes", ENVIRON["FOLDER"] "/" part[at]
}
