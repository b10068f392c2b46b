import { SECRET_TEXT, SHOWN_OPTION, TAKES_VALUE } from '../cluster/readable-variables.ts';

const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;

/** An awk program as one word of `HOST_SCRIPT`, with the functions below. */
export const awkProgram = (text: string): string => `"$awk_functions"${quoted(`\n${text}`)}`;

/**
 * awk functions for arguments of `weave launch`. `listed` returns them without the values of options that are not in
 * `SHOWN_OPTION`, and prints `secret --password VALUE`. `is_list`: whether a variable holds such arguments.
 */
const FUNCTIONS = String.raw`
function odd(word) { return word ~ /^-/ && word !~ /${SHOWN_OPTION}/ }
function takes_value(word) { return word ~ /^--?(${[...TAKES_VALUE].join('|')})$/ }
function is_bundle(word) { return odd(word) && word ~ /^-[^-]./ && !takes_value(word) }
function is_list(name, value, used) {
  return name == "PEERS" || (used && (tolower(name) !~ /${SECRET_TEXT}|key|pw/ || value ~ /^-/))
}
function listed(list,  at, ch, quoted, plain, n, i, word, hide, out, password) {
  for (at = 1; at <= length(list); at++) {
    ch = substr(list, at, 1)
    if (ch == "\\") continue
    if (quoted == "" && (ch == "\"" || ch == "\047")) quoted = ch
    else if (quoted != "" && ch == quoted) quoted = ""
    else plain = plain (quoted != "" && ch ~ /[ \t\n\r]/ ? "\001" : ch)
  }
  gsub(/[ \t\n\r]+/, " ", plain); gsub(/["\047]/, "", plain)
  n = split(plain, word, " ")
  for (i = 1; i <= n; i++) {
    if (word[i] ~ /^--?password$/) password = word[i + 1]
    else if (word[i] ~ /^--password=/) password = substr(word[i], 12)
    if (hide) { word[i] = "(removed)"; hide = 0 }
    else if (odd(word[i]) && word[i] !~ /^[^=]*=$/ && sub(/[=:].*/, "=(removed)", word[i]) == 0) {
      if (is_bundle(word[i])) word[i] = substr(word[i], 1, 2) "(removed)"
      else hide = 1
    }
    out = out (i > 1 ? " " : "") word[i]
  }
  gsub("\001", " ", out); gsub("\001", " ", password)
  if (password != "") print "secret --password " password
  return out ~ /:\/\/[^ ]*@/ ? "" : out
}`;

/** Part of `HOST_SCRIPT`. */
export const LAUNCH_ARGUMENTS = `awk_functions=${quoted(FUNCTIONS)}\n`;
