# download URL: prints a weave script from the web, by curl, or by wget if the host has no curl.
download() {
  if command -v curl >/dev/null || ! command -v wget >/dev/null; then
    curl -q -fsSL --proto =https --connect-timeout 10 -m 60 --max-filesize 1000000 "$1"
  else
    wget -nv -t 1 -T 20 -O - "$1"
  fi
}
