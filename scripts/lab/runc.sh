#!/bin/sh
# Wraps runc on a machine that lacks CAP_SYS_RESOURCE, where a privileged container would fail because it asks for it.
option='' spec=''
for word; do
  case $option in
    --bundle) spec=$word/config.json ;;
    --process) spec=$word ;;
  esac
  option=$word
done
[ -z "$spec" ] || sed -i 's/"CAP_SYS_RESOURCE",//g; s/,"CAP_SYS_RESOURCE"//g' "$spec"
exec /usr/sbin/runc "$@"
