import { describe, expect, it } from 'vitest';
import { changeState } from '../../../../source/change/saved-state.ts';
import { GUESSED, lookupOf, SEEN, UNKNOWN } from '../../../../source/cluster/identity/evidence.ts';
import { mergeVoters } from '../../../../source/lock/votes.ts';
import { withRecordedVoters } from '../../../../source/session/change/recorded-voters.ts';
import { aRecord } from '../../../support/lock/lock-record.ts';
import { request } from '../../../support/lock/lock-request.ts';

const target = '192.168.0.3';
const hosts = ['192.168.0.1', '192.168.0.2', target];
const proved = lookupOf([target], SEEN);
const guessed = lookupOf([target], GUESSED);

describe('a resumed remove-dead, whose record has a voter that is no host of the config', () => {
  it.each([
    ['drops the address that the record has for the target', '10.0.0.3', UNKNOWN, undefined, false],
    ['drops a name that is known to be the target', 'web3', proved, undefined, false],
    ['drops a guessed name that the change takes out of PEERS', 'web3', guessed, ['web1', 'web2'], false],
    ['keeps a guessed name that the change leaves in PEERS', 'web3', guessed, ['web1', 'web3'], true],
    ['keeps such a name if PEERS has it with the port', 'web3', guessed, ['web1', 'web3:6783'], true],
    ['keeps a guessed name if the record has no list', 'web3', guessed, undefined, true],
    ['keeps a name that matches no host', 'web3', UNKNOWN, ['web1', 'web2'], true],
  ])('%s', (_, voter, lookup, peerList, isKept) => {
    const record = aRecord({
      target,
      addresses: ['10.0.0.3'],
      peers: [...hosts, voter],
      step: {
        id: 'rmpeer',
        index: 3,
        of: 9,
        place: { index: 3, of: 9 },
        sent: 'this',
        notes: changeState.write({ peerList }),
      },
    });
    const byEntry = (entry: string) => (entry === voter ? lookup : lookupOf([entry], SEEN));
    const { peers } = withRecordedVoters(request(hosts), 'reclaim-peer', record, { byEntry });
    expect(mergeVoters(peers)).toEqual(isKept ? mergeVoters(hosts, [voter]) : hosts);
  });
});
