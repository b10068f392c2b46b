import type { Random } from '../../../source/demo/world/random.ts';

// Lines of every kind that a host has, with a secret at each position. Between « and » stands what is shown on purpose:
// a peer, a host name, a path, or the name of a variable in the launch line. `docs/security.md` lists these limits.

export const LINES = {
  environment: [
    "WEAVE_PASSWORD='a b'",
    'WEAVE_MTU=1350 # vpn',
    'HTTP_PROXY=http://jane@corp.example:a@proxy:3128',
    'WEAVE_DOCKER_ARGS="-e A=b"',
    'export TOKEN=a',
    'KEY="a\nb="',
    'KEY=a\\\nb',
    'YWJj==',
    '# old: a',
    '; a',
    'source a',
  ],
  list: [
    'PEERS=«"»--password a« 10.0.0.1" »# b',
    'PEERS=«"»-password a« h1 »-token b«"»',
    'PEERS=«"»--mtu 9« »--nickname« h1 »--api-key=«a"»',
    'DOCKER_HOST=«tcp://10.0.0.9»',
  ],
  unit: [
    'Description=Weave Network',
    'Documentation=https://a:b@example.com/?c=d',
    'Environment="HTTP_PROXY=a:b@proxy" WEAVE_MTU=1350',
    'ExecStartPost=«-/usr/bin/curl» -u a:b https://c/d',
    'ExecStartPost=«/bin/sh» -c "echo a | env TOKEN=b «/bin/c"»',
    'ExecStopPost=«/usr/bin/docker» rm \\\n  weave',
    'SetCredential=a:b',
    'TimeoutStartSec=0',
    '# a',
  ],
  launch: [
    'ExecStartPre=«/usr/bin/weave» launch« »--password a« »-token b« $PEERS »# c',
    'ExecStartPre=«/bin/sh» -c "WEAVE_PASSWORD=a «weave» launch« »--mtu 9« h1"»',
    'ExecStartPost=«/usr/bin/weave» expose 10.50.0.1/24',
    'Environment="PEERS=«»--password a« h1»"«»',
    'EnvironmentFile=«-/etc/weave.env»',
    'Type=oneshot',
    '[Service]',
  ],
  output: [
    '+ docker run -e WEAVE_PASSWORD=a weave',
    'Error: proxyconnect http://a@b:c@proxy:3128 failed',
    'FATA: invalid value "a" for --mtu',
  ],
} as const;

/** The ways to write a secret into a line. Only one that is `plain` can pass for a name or a path. */
const FORMS = [
  { write: (secret: string) => secret, isPlain: true },
  { write: (secret: string) => ` ${secret} `, isPlain: true },
  { write: (secret: string) => `svc:${secret}!@`, isPlain: false },
] as const;

export type Planted = { readonly secret: string; readonly line: string };

/** Each line once for every position and form, with a secret of its own. */
export const plantIn = (templates: readonly string[], random: Random): readonly Planted[] =>
  templates.flatMap((template) => {
    const line = template.replace(/[«»]/g, '');
    const shown = [...template.matchAll(/«([^»]*)»/g)].map(({ 1: text = '', index }, count) => ({
      start: index - 2 * count,
      end: index - 2 * count + text.length,
    }));
    return Array.from({ length: line.length + 1 }, (_, at) => at).flatMap((at) =>
      FORMS.flatMap(({ write, isPlain }) => {
        if (isPlain && shown.some(({ start, end }) => start <= at && at <= end)) return [];
        const secret = `zq${random.hex(10)}`;
        return { secret, line: line.slice(0, at) + write(secret) + line.slice(at) };
      }),
    );
  });

/** `PLACE: LINE` for each secret that one of the texts has, in capitals or not. */
export const leaksIn = (
  places: Readonly<Record<string, readonly string[]>>,
  planted: readonly Planted[],
): readonly string[] =>
  Object.entries(places).flatMap(([place, texts]) => {
    const found = new Set(texts.flatMap((text) => text.toLowerCase().match(/zq[0-9a-f]{10}/g) ?? []));
    return planted.flatMap(({ secret, line }) => (found.has(secret) ? `${place}: ${line}` : []));
  });

/** `SECRET_SEED=7` plants other secrets, in another order. */
export const SECRET_SEED = Number(process.env.SECRET_SEED ?? 1);
