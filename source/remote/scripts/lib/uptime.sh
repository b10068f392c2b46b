# Sets $now to the uptime in hundredths of a second, without starting a program. It is 0 where there is no /proc.
read_uptime() {
  { read -r now _ </proc/uptime; } 2>/dev/null || now=0.00
  # The 1 in front, which is subtracted again, keeps a fraction such as 08 from being read as octal.
  now=$((${now%.*} * 100 + 1${now#*.} - 100))
}
