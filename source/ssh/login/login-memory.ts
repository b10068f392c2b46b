import type { HostConfig } from '../../host/inventory.ts';
import type { LoginMemory, LoginResult, ProvenClient } from '../connection-types.ts';

// From OpenSSH 9.8 on, sshd turns an address away after four refused logins in a row (PerSourcePenalties). Each cluster
// logs in to a bastion by itself, so all clusters of a command share what their logins find out.

const keyOf = ({ user, host, port, jump, identity, ssh }: HostConfig): string =>
  JSON.stringify([user, host, port, jump, identity, ssh]);

const isRefusedByHost = (login: LoginResult): boolean =>
  login.kind === 'problem' && login.why.kind === 'auth' && !login.why.unasked;

/** Creates the memory. Until a client is proven, one login goes ahead, and those that wait for it share its refusal. */
export const createLoginMemory = (): LoginMemory => {
  const proven = new Map<string, ProvenClient>();
  const ahead = new Map<string, Promise<LoginResult>>();

  return async (peer, attempt, isInteractive) => {
    const key = keyOf(peer);
    const logIn = async () => {
      const login = await attempt(proven.get(key));
      if (login.kind === 'open') proven.set(key, { fallbackReason: login.client.bySystemSsh });
      else if (isRefusedByHost(login)) proven.delete(key);
      return login;
    };
    // A person may take any time, so nobody waits for such a login.
    if (isInteractive || proven.has(key)) return logIn();
    const other = ahead.get(key);
    if (other !== undefined) return other.then((login) => (isRefusedByHost(login) ? login : logIn()));
    const login = logIn().finally(() => ahead.delete(key));
    ahead.set(key, login);
    return login;
  };
};
