# shellcheck shell=bash
# What .ci/run and .ci/full share: their environment and their packages.
. .ci/steps.sh
export CI=true
exec </dev/null

scratch=$(mktemp -d)
temporary+=("$scratch")
# The tests that need a package skip elsewhere; here nothing may skip.
export PATH=$scratch/bin:$PATH WEAVE_CONSOLE_NO_SKIP=1
export WEAVE_CONSOLE_OLD_BUSYBOX=$scratch/debian-11/root/bin/busybox

vitest() { node_modules/.bin/node node_modules/.bin/vitest run "$@"; }

install_packages() {
  missing=()
  command -v sshd >/dev/null || [ -x /usr/sbin/sshd ] || missing+=(openssh-server)
  command -v ssh >/dev/null || missing+=(openssh-client)
  command -v curl >/dev/null || missing+=(curl)
  command -v flock >/dev/null || missing+=(util-linux)
  for tool in fish zsh tcsh git python3 shellcheck original-awk; do command -v $tool >/dev/null || missing+=("$tool"); done
  perl -MMonitoring::Plugin::Performance -e 1 2>/dev/null || missing+=(libmonitoring-plugin-perl)
  command -v sudo >/dev/null || missing+=(sudo)
  command -v setfacl >/dev/null || missing+=(acl)
  command -v ip >/dev/null || missing+=(iproute2)
  command -v nft >/dev/null || missing+=(nftables)
  command -v iptables-legacy >/dev/null || missing+=(iptables)
  command -v nslookup >/dev/null || missing+=(bind9-dnsutils)
  ls /lib/*/security/pam_google_authenticator.so >/dev/null 2>&1 || missing+=(libpam-google-authenticator)
  # The shell of busybox-static prefers tools of its own to those on PATH, by which tests stand in for a host's.
  by_path() { [ "$(PATH=/nowhere "$1" sh -c 'cat /dev/null 2>/dev/null || echo yes')" = yes ]; }
  busybox=$(command -v busybox || true)
  plain=yes
  [ -n "$busybox" ] && by_path "$busybox" || plain=
  promtool=$(command -v promtool || true)
  if [ ${#missing[@]} -gt 0 ] || [ -z "$plain" ] || [ -z "$promtool" ]; then apt-get update -qq; fi
  if [ ${#missing[@]} -gt 0 ]; then
    DEBIAN_FRONTEND=noninteractive apt-get install -y -qq "${missing[@]}" >/dev/null
  fi
  if [ -z "$plain" ]; then
    (cd "$scratch" && apt-get download -qq busybox 2>/dev/null && dpkg -x busybox_*.deb unpacked)
    busybox=$(find "$scratch/unpacked" -type f -path '*bin/busybox')
    by_path "$busybox"
  fi
  mkdir -p "$scratch/bin"
  ln -s "$busybox" "$scratch/bin/busybox"
  if [ -z "$promtool" ]; then
    # Debian 12 has it only in the package of the server. That is unpacked, since installing it would start the server.
    (cd "$scratch" && { apt-get download -qq promtool || apt-get download -qq prometheus; } 2>/dev/null && dpkg -x prom*.deb prometheus)
    ln -s "$scratch/prometheus/usr/bin/promtool" "$scratch/bin/promtool"
  fi
  # Debian 11 has the busybox of the released weave 2.8.1.
  .ci/unpack "$scratch/debian-11" bullseye busybox
}
setup packages -- install_packages
