# is_timeout CODE: whether `timeout` has ended the command with this exit code. That of BusyBox gives 128 + the signal.
is_timeout() { case $1 in 124 | 137 | 143) return 0 ;; *) return 1 ;; esac; }
