# Lets a script with many calls of Docker pass the gate (lib/docker.sh) without a new question while systemd has not run,
# and so can't have begun a stop. The commands of steps do without it: a job has several, and must fit into one SSH packet.
#
# Uses the probe's $root, which is empty on real hosts.

# How much systemd had run at its last answer that Docker runs. Empty if that proves nothing.
docker_activity=

# Sets $activity to the kernel's count of how much process 1 has run, or to nothing if the kernel doesn't tell.
read_systemd_activity() { { read -r activity <"${root-}/proc/1/schedstat"; } 2>/dev/null || activity=; }

# Like may_call_docker.
may_still_call_docker() {
  read_systemd_activity
  [ -z "$docker_activity" ] || [ "$activity" != "$docker_activity" ] || return 0
  activity_before=$activity asked_before=$docker_asked_at
  may_call_docker || { docker_activity=; return 1; }
  [ "$docker_asked_at" != "$asked_before" ] || return 0
  read_systemd_activity
  docker_activity=
  # The count proves something only if the question has moved it.
  if [ "$activity" != "$activity_before" ] && [ "$docker_gate" = open ]; then docker_activity=$activity; fi
}
