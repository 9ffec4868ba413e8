# shellcheck shell=bash
# Runs the functions job_NAME of .ci/run side by side, and reports their times.

keep_going=false

# Prints all and the idle clock ticks of the cores.
ticks() {
  awk '{ for (i = 2; i <= 9; i++) all += $i; print all, $5 + $6; exit }' /proc/stat
}

open_queue() { # FOLDER
  work=$1
  rm -rf "$work"
  mkdir -p "$work"
  touch "$work/times"
  first_ticks=$(ticks)
  # A run that is cut off says where its time went too.
  trap 'report; exit 143' TERM
}

run_job() { # NAME
  local log=$work/$1.log begun=$SECONDS status TIMEFORMAT='%0U %0S' user system
  $keep_going || [ ! -e "$work/failed" ] || return 0
  echo "== $1 starts at $begun s"
  # Not 'if' or '||': in a condition, a function goes on after a failed command.
  set +e
  { time { (set -e; "job_$1") &>"$log" </dev/null; }; } 2>"$work/$1.cpu"
  status=$?
  set -e
  read -r user system <"$work/$1.cpu"
  if [ $status = 0 ]; then touch "$work/$1.passed"; else touch "$work/failed"; fi
  printf '%8d %8d %8d  %s\n' "$begun" $((SECONDS - begun)) $((user + system)) "$1" >>"$work/times"
  # Maven leaves the line with a code for colours.
  flock "$work/times" cat "$log" - <<<$'\n'"== $1 has ended with $status after $((SECONDS - begun)) s"
}

# Starts the jobs in their order, so many at a time. Returns when all have ended.
queue() { # COUNT NAME...
  (
    for name in "${@:2}"; do
      while (($(jobs -rp | wc -l) >= $1)); do wait -n; done
      run_job "$name" &
    done
    wait
  ) &
  # Only this wait lets a trap run at once.
  wait $!
}

# In a subshell: the command gets what other jobs leave of the cores.
in_idle_time() { # COMMAND...
  renice -n 19 -p $BASHPID >/dev/null
  "$@"
}

report() {
  echo " start s   wall s    CPU s  job (CPU time leaves out processes that nobody waited for)"
  sort -n "$work/times"
  awk -v seconds=$SECONDS '{ printf "%d s in all; the cores were idle for %.0f %%\n", seconds, 100 * ($4 - $2) / ($3 - $1) }' \
    <<<"$first_ticks $(ticks)"
}

# Fails unless every job that has started has passed.
close_queue() {
  local log status=0
  report
  for log in "$work"/*.log; do
    [ ! -e "${log%.log}.passed" ] || continue
    status=1
    echo "== FAILED: see $log"
    grep -a -m 30 '^\[ERROR\]' "$log" || tail -n 30 "$log"
  done
  return $status
}
