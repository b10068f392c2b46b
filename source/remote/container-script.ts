import { awkProgram } from './launch-arguments-script.ts';

/**
 * `docker inspect -f`: state and restart policy, then a line for each argument and variable. One call, because docker starts slowly.
 * Without `--type`, a missing container makes Docker wait for the plugin of a stopped weave.
 */
export const CONTAINER_FORMAT =
  '{{json .State}} {{json .HostConfig.RestartPolicy}}{{println}}{{range .Args}}{{println "-" .}}{{end}}{{range .Config.Env}}{{println .}}{{end}}';

/** awk program that prints the arguments of the container in one line, without secrets. */
const CUT_ARGUMENTS = `
/^- / { word = substr($0, 3); all = all " " (word == "" ? "-" : word) }
END { print "arguments " listed(all) }`;

/**
 * Part of `HOST_SCRIPT`: reads the container of weave.
 *
 * - `as_unit` sets `$settings` and `$docker`, so that Docker and weave are called as the unit calls them.
 * - `running_arguments` tells the peers where no unit does.
 * - `platform` recognises a weave that doesn't run in this container.
 * - `launch_facts` are for a unit that is made from the container. They have its password.
 */
export const CONTAINER = `as_unit() {
  settings= container=weave
  case $text$own_settings in
  *DOCKER* | *IPTABLES_* | *WEAVE_[VHC]* | *WEAVE_PORT*)
    settings=$({ printf %s "$text" | unit_variables; printf %s "$own_settings"; } | weave_settings) ;;
  esac
  docker=
  for word in $settings; do
    case $word in WEAVE_CONTAINER_NAME=?*) container=\${word#*=} ;; DOCKER_[HCT]*) docker="$docker $word" ;; esac
  done
  case $uid$root$settings in 0* | *sudo* | *DOCKER_HOST=*) ;; *) export DOCKER_CONTEXT=default ;; esac
  docker="$root $limit \${docker:+env}$docker docker"
}
container() {
  if ! has docker; then no container 'this host has no docker'; platform; return; fi
  state=$($docker inspect -f '${CONTAINER_FORMAT}' --type container "$container")
  code=$? runs_with=$nl\${state#*"$nl"} state=\${state%%"$nl"*}
  case $code in 124 | 137 | 143) no container 'docker did not answer within 4 s'; return ;; esac
  docker_version &
  if [ "$code" = 0 ]; then is container "$state"; running_password; running_arguments; return; fi
  if names=$($docker ps -a --format '{{.Names}}'); then
    listed=yes
    case "$nl$names$nl" in *"$nl$container$nl"*) no container "docker inspect ended with exit code $code" ;; *) is container-absent yes ;; esac
  elif [ -z "$root" ] && [ -S /var/run/docker.sock ] && [ ! -w /var/run/docker.sock ]; then
    no container 'this user may not talk to docker'
  else no container 'docker does not answer on this host'; fi
  platform
}
running() { case $state in *'"Running":true'* | *'"Status":"running"'*) ;; *) return 1 ;; esac; }
running_password() {
  running && [ -n "$salt" ] || return
  case $runs_with in *"$nl- --password"* | *"$nl- -password"*) return ;; esac
  runs=
  IFS=$nl
  for l in $runs_with; do case $l in WEAVE_PASSWORD=*) runs=\${l#*=}; break ;; esac; done
  unset IFS
  while :; do case $runs in *' ' | *'\t') runs=\${runs%?} ;; *) break ;; esac; done
  [ -n "$runs" ] || return
  digest "$runs"
  is running-password-digest "$d"
}
running_arguments() {
  case $launches$cut in '' | *Script* | *'$('* | *'program '*) ;; *) [ -z "$launches" ] || return ;; esac
  case $runs_with in *"$nl- "*) ;; *) return ;; esac
  line=$(printf '%s\\n' "$runs_with" | awk ${awkProgram(CUT_ARGUMENTS)} | sed -n 's/^arguments //p')
  is running-arguments "$line"
  peers="$peers $line"
}
platform() {
  [ -z "$launches" ] || return
  case $nl$names in *"\${nl}k8s_weave_"*) is platform kubernetes; return ;; esac
  if [ -d "$base/var/lib/kubelet" ] && [ -d "$base/var/lib/weave" ]; then is platform kubernetes
  elif [ -n "$listed" ]; then
    case $($docker plugin ls --format '{{.Name}} {{.Enabled}}') in *net-plugin*' true'*) is platform plugin ;; esac
  fi
}
launch_facts() {
  file=$(command -v docker) && is docker-path "$file"
  [ -z "$state" ] || whole container-launch "\${runs_with#"$nl"}."
  [ -z "$launches" ] || return
  set +f; set -- "$base"/etc/rc.local "$base"/etc/rc.d/rc.local "$base"/etc/crontab "$base"/etc/cron.d/* "$base"/etc/init.d/*; set -f
  found=$($root $limit grep -rnsE '^[^#]*weave[^ ]* +launch' /dev/null "$@" "$base/var/spool/cron" | sed 's/^\\([^:]*:[0-9]*\\):.*/\\1/')
  [ -z "$found" ] || is other-starter "$found"
}
`;
