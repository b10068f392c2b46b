# Part of probe.sh: spares the host a question whose answer the console still has. host/reused-facts.ts is the other end.
#
# A stamp is a word that differs if the answer may. Take it before the question, so that a change in between
# costs one question too many, and never one too few. $known_stamps has a word `PART:STAMP` for each answer that is kept.

# reuse PART STAMP: has the console use its answer for this stamp. Fails if it has none, or the stamp is empty.
reuse() { [ -n "$2" ] && contains " ${known_stamps-} " " $1:$2 " && emit reused "$1"; }

# emit_stamp PART STAMP: lets the console keep a part that was printed whole.
emit_stamp() { [ -z "$2" ] || emit stamp "$1:$2"; }

# stamp_text TEXT: sets $stamp to its checksum. That has no salt, so that polling and a change share their answers.
stamp_text() { stamp=$(printf %s "$1" | $sha256); stamp=${stamp%% *}; }

# stamp_images [TEXT]: sets $stamp by the run of Docker's daemon, its images and TEXT, or to nothing if that run has no stamp.
stamp_images() { stamp=; [ -z "$daemon_stamp" ] || stamp_text "$daemon_stamp $images ${1-}"; }
