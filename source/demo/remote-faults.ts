import type { ChildProcess } from 'node:child_process';
import { attempt } from '../base/attempt.ts';
import type { Faults } from '../ports.ts';

// The demo's menu of faults lets the user break or repair parts of the simulated cluster. That cluster runs in a child
// process, so the console lists and runs the faults over IPC.

type Items = ReturnType<Faults['items']>;
/**
 * A message to the demo's process: run the fault `run`, as call number `call`.
 * Without `run` it only asks for the menu's items.
 */
type Request = { readonly run?: string; readonly call?: number };
/** The demo's answer, always with the current menu. For a `call` it also has the `result`, or the error in `failed`. */
type Reply = Request & { readonly items: Items; readonly result?: string; readonly failed?: string };

/** The IPC channel to the console: `process`, or a fake in tests. `send` is missing if the process has no channel. */
type FaultsChannel = {
  readonly send?: ((message: Reply) => unknown) | undefined;
  on(event: 'message', listener: (message: Request) => void): unknown;
};

/** Answers the requests of `remoteFaults` over IPC. Runs in the demo's process. */
export const serveFaults = (channel: FaultsChannel, faults: Faults): void => {
  if (channel.send === undefined) return;
  // Sending fails once the console is gone.
  const reply = (answer: Omit<Reply, 'items'>) =>
    attempt(() => channel.send?.({ ...answer, items: faults.items() }));
  channel.on('message', ({ run, call }) => {
    if (run === undefined) return reply({});
    faults.run(run).then(
      (result) => reply({ call, result }),
      (problem: unknown) => reply({ call, failed: String(problem) }),
    );
  });
  reply({});
};

/**
 * Returns the menu of faults of a demo that runs in a child process.
 * `items` returns the last reply, so it may lag a little.
 */
export const remoteFaults = (child: Pick<ChildProcess, 'send' | 'on' | 'connected'>): Faults => {
  let items: Items = [];
  const calls: { resolve: (result: string) => void; reject: (why: Error) => void }[] = [];
  const send = (request: Request) => {
    if (child.connected) child.send(request);
  };
  child.on('message', ({ items: latestItems, call, result, failed }: Reply) => {
    items = latestItems ?? items;
    if (call === undefined) return;
    if (result === undefined) calls[call]?.reject(new Error(failed));
    else calls[call]?.resolve(result);
  });
  child.on('exit', () => {
    for (const { reject } of calls) reject(new Error('The demo cluster ended.'));
  });
  send({});
  return {
    items: () => {
      send({});
      return items;
    },
    run: (item) =>
      new Promise((resolve, reject) => {
        if (!child.connected) return reject(new Error('The demo cluster ended.'));
        send({ run: item, call: calls.length });
        calls.push({ resolve, reject });
      }),
  };
};

/**
 * Joins the faults of several clusters, so that one channel serves them. Each id begins with its cluster and a space.
 */
export const combineFaults = (byCluster: ReadonlyMap<string, Faults>): Faults => ({
  items: () =>
    [...byCluster].flatMap(([name, faults]) =>
      faults.items().map((item) => ({ ...item, id: `${name} ${item.id}` })),
    ),
  run: async (id) => {
    const [name = '', ...rest] = id.split(' ');
    const faults = byCluster.get(name);
    if (faults === undefined) throw new Error(`no demo cluster ${name}`);
    return faults.run(rest.join(' '));
  },
});

/** Returns the faults of one cluster among those that `combineFaults` has joined. */
export const faultsOfCluster = (all: Faults, name: string): Faults => ({
  items: () =>
    all
      .items()
      .filter((item) => item.id.startsWith(`${name} `))
      .map((item) => ({ ...item, id: item.id.slice(name.length + 1) })),
  run: (id) => all.run(`${name} ${id}`),
});
