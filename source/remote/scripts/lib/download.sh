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

# Prints `URL FILE` for the first three web proxies that a person may have at the prompt, and a command over SSH or sudo
# lacks. The files are only searched, since a profile may do anything. So a computed value is of no use.
list_proxies() {
  home=$(awk -F: -v user="${SUDO_USER-}" '$1 == user { print $6 }' /etc/passwd)
  for profile in /etc/environment ~/.curlrc ~/.profile ~/.bash_profile ~/.bashrc \
    ${home:+"$home/.curlrc" "$home/.profile" "$home/.bash_profile" "$home/.bashrc"} /etc/profile /etc/profile.d/*.sh; do
    [ -f "$profile" ] || continue
    # `export https_proxy=URL`, or `proxy = URL` of curl. Where the former names another variable, http_proxy has the URL.
    case $profile in */.curlrc) set -- '(-*proxy|-x)[ =:]+' ;; *) set -- '(https_proxy|HTTPS_PROXY)=' '(http_proxy|HTTP_PROXY)=' ;; esac
    for name; do
      proxy=$(sed -n -E "s/^[[:space:]]*(export +)?${name}[\"']?([A-Za-z0-9][^\"' ;]*).*/\\3/p" "$profile" | grep -v '[$`]' | tail -n 1)
      [ -z "$proxy" ] || { printf '%s %s\n' "$proxy" "$profile"; break; }
    done
  done 2>/dev/null | awk '!seen[$1]++ && ++count <= 3'
}

is_downloaded() { case $download_code$text in '0#!'*) ;; *) return 1 ;; esac; }

# download URL: prints the script. If the direct way gives none, as with the page of a portal, it tries the proxies.
download() {
  # The dot keeps the line ends.
  text=$(fetch_url "$1" && echo .)
  download_code=$? proxies=
  is_downloaded || proxies=$(list_proxies)
  for row in 1 2 3; do
    proxy=$(printf '%s\n' "$proxies" | sed -n "${row}p")
    if is_downloaded || [ -z "$proxy" ]; then break; fi
    explain proxy-tried "${proxy#* }"
    text=$(export https_proxy="${proxy%% *}"; fetch_url "$1" && echo .)
    download_code=$?
  done
  [ "$download_code" = 0 ] || return "$download_code"
  printf %s "${text%.}"
}
