// In place of what a package loads for a feature that this program never turns on.
module.exports = {};
