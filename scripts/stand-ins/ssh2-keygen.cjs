// Loading it asks OpenSSL for all its curves. Only the demo makes keys.
exports.generateKeyPairSync = (...args) => require('ssh2/lib/keygen.js').generateKeyPairSync(...args);
