# Says of each file where it is stored, by which the console tells whether two hosts read the same one.
#
# Input:  lines of `stat -c '%i %Z %z %n'`.
# Output: `= file-origin PLACE INODE CHANGED PATH`. PLACE is `own` for the host's own root file system, else `mounted`.
# Needs:  root, the folder of a simulated host.

# Returns the mount point below which a path lies.
function mount_of(path,  point, longest) {
  for (point in type_of) if (index(path, point) == 1 && length(point) > length(longest)) longest = point
  return longest
}

BEGIN {
  # A line has the mount point as its fifth word, and the type after a lone dash.
  while ((getline < "/proc/self/mountinfo") > 0) {
    point = $5 == "/" ? "/" : $5 "/"
    gsub(/\\040/, " ", point)
    sub(/.* - /, "")
    type_of[point] = $1
  }
  own = mount_of(root "/")
  # Without the mounts, nothing is known. A simulated host has none, and may run where there is no /proc.
  if (own == "" && root == "") exit
  is_local = type_of[own] !~ /^(nfs|cifs|smb|ceph|9p|virtiofs|fuse|gfs|ocfs|lustre)/
}

{
  path = substr($0, index($0, "/"))
  is_own = is_local && index(path, root "/") == 1 && mount_of(path "/") == own
  # Only the fraction of the second is the same in every time zone.
  fraction = $4
  sub(/^[^.]*/, "", fraction)
  print "= file-origin", (is_own ? "own" : "mounted"), $1, $2 fraction, path
}
