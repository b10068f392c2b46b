# For scripts in weave's image: tells a program that fails from a network that does.

# program_failed NAME OUTPUT: prints `failed NAME` with the first line of what the program has said, and ends the
# script.
program_failed() {
  printf '%s\n' "$2" | { read -r complaint; printf 'failed %s %s\n' "$1" "$complaint"; }
  exit 1
}

# must NAME COMMAND...: runs a command that works on any host, whatever its network. Sets $said to its output.
must() {
  program=$1
  shift
  said=$("$@" 2>&1) || program_failed "$program" "$said"
}

# is_unanswered OUTPUT: whether nslookup has asked, and got no answer.
is_unanswered() {
  case $1 in *'timed out'* | *'no servers could be reached'* | *'onnection refused'* | *unreachable*) ;; *) return 1 ;; esac
}
