# Downloads a weave script, by curl, or by wget if the host has no curl.

. ./lib/reason.sh

fetch_url() {
  if command -v curl >/dev/null || ! command -v wget >/dev/null; then
    { errors=$(curl -q -fsSL --proto =https --connect-timeout 10 -m 60 --max-filesize 1000000 "$1" 2>&1 >&3); } 3>&1 && return
    curl_code=$?
    # Only the last line is reported, and curl adds general advice after the fault of a certificate.
    printf '%s\n' "$errors" | sed '/^More details here/,$d' >&2
    return $curl_code
  else
    # Only ASCII is reported, and other locales have typographic quotes.
    LC_ALL=C wget -nv -t 1 -T 20 -O - "$1"
  fi
}

# Sets $proxy and $proxy_file to the web proxy that a person has at the prompt, and a command over SSH or sudo lacks.
# The files are only searched, since a profile may do anything.
find_proxy() {
  home=$(awk -F: -v user="${SUDO_USER-}" '$1 == user { print $6 }' /etc/passwd)
  for proxy_file in ~/.curlrc ~/.profile ~/.bash_profile ~/.bashrc ${home:+"$home/.curlrc" "$home/.profile" "$home/.bash_profile" "$home/.bashrc"} \
    /etc/environment /etc/profile /etc/profile.d/*.sh; do
    [ -f "$proxy_file" ] || continue
    # `export https_proxy=URL`, or `proxy = URL` of curl. Where the former names another variable, http_proxy has the URL.
    for name in 'https_proxy|HTTPS_PROXY|-*proxy|-x' 'http_proxy|HTTP_PROXY'; do
      proxy=$(sed -n -E "s/^[[:space:]]*(export +)?($name)[ =:]+[\"']?([A-Za-z0-9][^\"' ;]*).*/\\3/p" "$proxy_file" | tail -n 1)
      [ -z "$proxy" ] || return 0
    done
  done 2>/dev/null
  return 1
}

# download URL: prints the script. If the direct way gives none, as with the page of a portal, it tries the proxy.
download() {
  # The dot keeps the line ends.
  text=$(fetch_url "$1" && echo .)
  download_code=$?
  case $download_code$text in
  '0#!'*) ;;
  *)
    if find_proxy; then
      explain proxy-tried "$proxy_file"
      text=$(export https_proxy="$proxy"; fetch_url "$1" && echo .)
      download_code=$?
    fi ;;
  esac
  [ "$download_code" = 0 ] || return "$download_code"
  printf %s "${text%.}"
}
