# explain WORD [DATA]: prints a reason. host/reasons.ts has the sentence for each word.
explain() { printf 'weave-console-reason %s\n' "$*" >&2; }
# refuse CODE WORD [DATA]: prints a reason, and exits.
refuse() { code=$1; shift; explain "$@"; exit "$code"; }
