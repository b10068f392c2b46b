# For programs that read what iptables prints.

# Returns a rule with the word `text` in place of each quoted text, such as a comment.
function without_texts(rule) {
  gsub(/ "([^"\\]|\\.)*"/, " text", rule)
  return rule
}

# Whether a rule goes on in the next line. iptables prints a line break in a comment as it is.
function is_unfinished(rule) { return rule ~ /^(\[[0-9:]*\] )?-A / && index(without_texts(rule), " \"") }
