import type { ChangeKind } from '../../change/procedures/index.ts';
import type { KeyBinding } from './key-binding.ts';

// Synonyms for the filter of the list of actions, so that typing `reboot` finds the restart of a peer. An action is
// identified by the kind of change that it starts, or else by its key.

const removal = 'delete drop decommission retire evict leave node host';

const synonymsByChange: Readonly<Partial<Record<ChangeKind, string>>> = {
  'add-peer': 'new join grow scale node host',
  'remove-peer': `${removal} shrink`,
  'reclaim-peer': `${removal} rmpeer reclaim lost`,
  'replace-peer': 'swap exchange migrate reinstall rebuild node',
  'restart-peer': 'reboot bounce patch maintenance relaunch node host',
  'restart-all': 'rolling reboot bounce',
  'restart-together': 'together bounce',
  password: 'rotate secret key encrypt',
  'password-off': 'password disable decrypt unencrypted',
  set: 'edit configure option variable environment mtu port',
  upgrade: 'update version release',
  'upgrade-back': 'rollback downgrade revert undo',
  'move-peer': 'move renumber readdress',
  'heal-split': 'partition brain merge',
  'wipe-peer': 'wipe clean stale',
  bootstrap: 'bootstrap install init',
};

const synonymsByKey: Readonly<Record<string, string>> = {
  t: 'traffic firewall iptables nftables ping connectivity network dns blocked',
  f: 'problems errors warnings alerts issues',
  m: 'mesh connections topology matrix fastdp sleeve',
  A: 'diff drift compare settings',
  i: 'ipam ip range subnet allocation',
  e: 'events history log audit',
  l: 'unlock resume unfinished',
  r: 'refresh reload poll',
  s: 'login terminal',
  w: 'record undo',
  P: 'quorum consensus',
  '/': 'search lookup',
};

/** Returns the words by which the list of actions finds a binding, apart from those of its help text. */
export const searchWords = ({ starts, keys: [key = ''] }: KeyBinding): string =>
  (starts ? synonymsByChange[starts] : synonymsByKey[key]) ?? '';
