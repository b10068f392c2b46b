# The start of every script, so that a step finds the programs that its checks have found.
# The `secure_path` of sudo often lacks /usr/local/bin, and the PATH of an ordinary account /usr/sbin.

PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
export PATH
