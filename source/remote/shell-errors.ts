/** A command line that tells csh from other login shells, in any language: only there `$?shell` is one word. */
export const cshProbe = { line: 'echo is-csh-$?shell.', answer: /is-csh-[01]\./ } as const;

/** Whether sshd ran no command because the account's password has expired. Its message is never translated. */
export const isPasswordExpired = (stderr: string): boolean =>
  /^Password change required but no TTY/m.test(stderr);

/** Returns the account that a cloud image names when it answers every command of another one with this sentence. */
export const accountOfCloudImage = (stdout: string): string | undefined =>
  /^Please log ?in as the (?:user \\?"([\w.-]{1,32})\\?"|([\w.-]{1,32}) user) rather than [^\n]*\s*$/
    .exec(stdout)
    ?.slice(1)
    .find(Boolean);

export const LIMITED_SUDO =
  'sudoers there allows this account only some commands, and a change runs sh as root: allow all commands, or log in as root';

/**
 * Explains an error of sudo or login that no password would solve, as a clause without a full stop.
 * Null if it is unknown.
 */
export const explainAccountError = (stderr: string, user = ''): string | null => {
  if (/you must have a tty/.test(stderr))
    return `sudo there wants a terminal: put "Defaults:${user || 'USER'} !requiretty" into sudoers for this account`;
  if (/not allowed to execute/.test(stderr)) return LIMITED_SUDO;
  if (/not in the sudoers|not allowed to run|may not run sudo|I'm afraid I can't do that/.test(stderr))
    return 'sudoers there does not let this account run commands as root: allow that, or log in as root';
  if (/sudo'?: (?:(?:command )?not found|No such file)/i.test(stderr))
    return 'the host has no sudo: log in as root';
  if (/password is expired|password expired/i.test(stderr))
    return 'the password of this account has expired: log in with ssh and change it';
  if (/account (?:is|temporarily) locked/i.test(stderr))
    return 'this account is locked after wrong passwords: wait, or have root run faillock --reset';
  return null;
};

/** Whether `sudo -n` has failed for want of a password. Before 0.2.9, sudo-rs tries PAM all the same, and quotes its error. */
export const wantsPassword = (stderr: string): boolean =>
  /(?:terminal|password|authentication) is required|^sudo(?:-rs)?: (?:PAM error|Authentication failed|Maximum \d+ incorrect)/m.test(
    stderr,
  );

/**
 * Explains why a command that was sent without a password didn't start, as a clause without a full stop.
 * Null if that is unknown.
 */
export const explainShellError = (stderr: string, user = ''): string | null =>
  wantsPassword(stderr)
    ? 'sudo there wants a password: type it when the console asks, or the account needs NOPASSWD in sudoers for all commands'
    : explainAccountError(stderr, user);
