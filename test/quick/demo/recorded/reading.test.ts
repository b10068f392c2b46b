import { describe, expect, it } from 'vitest';
import { type Release, releases } from '../../../../source/demo/releases.ts';
import { UNASKED } from '../../../../source/host/facts/known.ts';
import { readHostFacts } from '../../../../source/host/read-host-facts.ts';
import { dockerObstacle } from '../../../../source/host/startup/docker-obstacles.ts';
import { imageObstacle } from '../../../../source/host/startup/pull-obstacles.ts';
import { rmpeerNotRunCodes } from '../../../../source/remote/tombstones.ts';
import { primeNotStartedCodes } from '../../../../source/remote/weave.ts';
import { textOf } from '../../../support/plans/messages.ts';
import { recorded } from '../../../support/recorded/hosts.ts';

const factsOf = (release: Release, title: string) => {
  const read = readHostFacts(recorded(release)[title]?.stdout ?? '', '/etc/sysconfig/weave');
  if (read.kind !== 'facts') throw new Error(read.why);
  return read.facts;
};

describe.each(releases)('what real hosts with weave %s answered', (release) => {
  it.each([
    [
      'clean host: inspect',
      { container: { value: { status: 'absent' } }, unit: { value: { load: 'not-found' } } },
    ],
    [
      'running: inspect',
      {
        container: { value: { status: 'running' } },
        containers: { value: { attached: [] } },
        scriptVersion: { value: release },
      },
    ],
    [
      'weave stopped: inspect',
      { container: { value: { status: 'exited', exitCode: 0 } }, containers: { value: { attached: [] } } },
    ],
    [
      'name does not resolve: probe',
      { unit: { value: { active: 'failed' } }, lastLine: expect.stringContaining('lookup nobody.invalid') },
    ],
    [
      'containers: inspect',
      {
        containers: {
          value: {
            attached: [
              { method: 'plugin', restartPolicy: 'always', dnsNames: ['cache-2.weave.local'] },
              { method: 'attach', brokenLink: null, addresses: [expect.stringMatching(/^10\..*\/12$/)] },
              { method: 'proxy', name: 'web-2' },
            ],
          },
        },
      },
    ],
    ['restart-attached: probe', { containers: { value: { detached: [{ name: 'db-2' }] } } }],
    ['flush: probe', { firewall: { value: { kind: 'policy' } } }],
    ['bridge-down: probe', { bridge: { value: { state: 'down' } } }],
    ['delete-bridge: inspect', { bridge: { value: { state: 'missing' } } }],
    [
      'docker stopped: inspect',
      { container: { known: false }, docker: { known: false }, images: { known: false } },
    ],
  ])('is read: %s', (title, facts) => expect(factsOf(release, title)).toMatchObject(facts));

  it('shows a Docker and images that fit', () => {
    const facts = factsOf(release, 'running: inspect');
    // The recording is older than the question for the owner of the images.
    expect([dockerObstacle(facts), imageObstacle({ ...facts, launchImages: UNASKED })]).toEqual([null, null]);
  });

  it.each([
    ['weave stopped: weave-prime', primeNotStartedCodes],
    ['docker stopped: weave-prime', primeNotStartedCodes],
    ['running: weave-rmpeer', rmpeerNotRunCodes],
    ['weave stopped: weave-rmpeer', rmpeerNotRunCodes],
  ])('says that nothing changed: %s', (title, codes) =>
    expect(codes).toContain(recorded(release)[title]?.code),
  );
});

it('sees that Docker 28 refuses weave 2.8.1, before and after the start', () => {
  expect(textOf(dockerObstacle(factsOf('2.9.0', '2.8.1 installed: inspect'))?.because('h7'))).toContain(
    'Docker 28',
  );
  expect(factsOf('2.9.0', '2.8.1 on Docker 28: inspect').lastLine).toContain(
    'client version 1.18 is too old',
  );
});
