# Reads the numbers in the tables of /proc/net. Parameters after two blanks are local variables.

# Returns the value of a hex digit, which is its position in the string. 0 is not found, which gives 0.
function hex_digit(digit) { return index("123456789ABCDEF", digit) }

# Returns the byte with the index `at` of a hex string, counted from 0.
function hex_byte(hex, at) { return hex_digit(substr(hex, at * 2 + 1, 1)) * 16 + hex_digit(substr(hex, at * 2 + 2, 1)) }

# Returns an IPv4 address in hex as a number. /proc/PID/net/route has addresses in the byte order of the processor.
function hex_address(hex, is_reversed,  at, sum) {
  for (at = 0; at < 4; at++) sum = sum * 256 + hex_byte(hex, is_reversed ? 3 - at : at)
  return sum
}
