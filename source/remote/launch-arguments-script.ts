import {
  ADDRESS_WORD,
  COMMON_NAME,
  NAME_ALIAS,
  NUMERIC_SETTING,
  NUMERIC_VALUE,
  PATTERN_SETTING,
  PEER_WORD,
  PLAIN_VALUE,
  SECRET_NAME,
  SHOWN_OPTION,
  SHOWN_VARIABLE,
  TAKES_VALUE,
} from '../weave/readable-variables.ts';

const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;

/** An awk program as the last arguments of `awk` in `HOST_SCRIPT`, with the functions below. */
export const awkProgram = (text: string): string => `-v salt="$salt" "$awk_functions"${quoted(`\n${text}`)}`;

/**
 * awk functions for variables, and for arguments of `weave launch`. `host/files/redaction.ts` decides in the same way for a diff.
 *
 * - `fits`: whether a value has the form that its harmless setting takes.
 * - `listed` returns the arguments that are known to be harmless. It prints `secret --password VALUE`, and leaves the other
 *   removed words in `unlisted`. It drops all after a `#`, and sets `has_comment`.
 * - `is_list`: whether a variable holds such arguments.
 */
const FUNCTIONS = String.raw`
function odd(word) { return word ~ /^-/ && word !~ /${SHOWN_OPTION}/ }
function takes_value(word) { return word ~ /^--?(${[...TAKES_VALUE].join('|')})$/ }
function is_list(name, value, used) {
  return name == "PEERS" || (used && (tolower(name) !~ /${SECRET_NAME}/ || value ~ /^-/))
}
function common_name(name) { return tolower(name) ~ /${COMMON_NAME}/ || toupper(name) ~ /${SHOWN_VARIABLE}/ }
function name_alias(name,  at, sum, signs) {
  for (at = 32; at < 127; at++) signs = signs sprintf("%c", at)
  name = salt name salt
  for (at = 1; at <= length(name); at++) sum = (sum * (sum % 251 + 131) + index(signs, substr(name, at, 1))) % 99999989
  return sprintf("${NAME_ALIAS}%d", sum)
}
function shown_option(name) { return !odd(name) || takes_value(name) || common_name(name) ? name : "--(removed)" }
function fits(name, value) {
  name = tolower(name)
  if (name ~ /${PATTERN_SETTING}/) return value !~ /[@\047\n]/
  return name ~ /${NUMERIC_SETTING}/ ? value ~ /${NUMERIC_VALUE}/ : value ~ /${PLAIN_VALUE}/
}
function value_fits(name, value, used) { return name ~ /${SHOWN_VARIABLE}/ ? fits(name, value) : used && fits("", value) }
function is_peer(word) { return word ~ /${PEER_WORD}/ }
function unlist(word) { unlisted = unlisted " " word; return "(removed)" }
function listed(list,  at, ch, quoted, plain, n, i, word, one, name, option, out, password) {
  unlisted = has_comment = ""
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
    one = name = word[i]; sub(/=.*/, "", name)
    if (option ~ /^--?password$/) { password = one; one = "(removed)"; option = "" }
    else if (option != "" && !takes_value(option) && one ~ /${ADDRESS_WORD}/) option = ""
    else if (option != "" && (takes_value(option) && one !~ /^-./ || one !~ /^-/)) {
      if (odd(option) || !fits(option, one)) one = unlist(one)
      option = ""
    } else if (option != "" && odd(option) && odd(one)) { option = one ~ /=/ ? "" : "-?"; one = (takes_value(word[i - 1]) ? "" : "--") unlist(one) }
    else if (one ~ /^#/) { while (i <= n) unlist(word[i++]); has_comment = 1; break }
    else if (one !~ /^-/) {
      if (!is_peer(one)) { option = one ~ /[=@]./ ? "" : "-?"; one = one ~ /[$][(]/ ? "$" unlist(one) : unlist(one) }
    } else if (name != one) {
      one = substr(one, length(name) + 2); option = ""
      if (shown_option(name) != name) unlist(name)
      if (name ~ /^--?password$/) { password = one; if (one != "") one = "(removed)" }
      else if (one != "" && (odd(name) || !fits(name, one))) one = unlist(one)
      one = shown_option(name) "=" one
    } else {
      option = takes_value(one) || odd(one) ? one : ""
      if (shown_option(one) != one) one = "--" unlist(one)
    }
    out = out (i > 1 ? " " : "") one
  }
  gsub("\001", " ", out); gsub("\001", " ", password)
  if (password != "") print "secret --password " password
  return out
}`;

/** Part of `HOST_SCRIPT`. */
export const LAUNCH_ARGUMENTS = `awk_functions=${quoted(FUNCTIONS)}\n`;
