import { Option } from 'commander';
import { clean } from '../../base/text/clean.ts';
import { plural } from '../../base/text/formatting.ts';
import { UsageProblem } from '../../base/text/usage-problem.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { describeContainerRow } from '../../cluster/containers/listing.ts';
import { type ContainerSearch, findContainers } from '../../cluster/containers/search.ts';
import { nameWithAddress } from '../../cluster/describe/peer-status.ts';
import { describeSearchNotes } from '../../cluster/describe/search-notes.ts';
import { loadSnapshot } from '../../disk/snapshot-file.ts';
import { findDocument, searchResult } from '../../findings/json/find-document.ts';
import { loadCluster } from '../cluster/choose-cluster.ts';
import { splitClusterWord } from '../cluster/cluster-argument.ts';
import { connect, withPoll } from '../cluster/connect.ts';
import { print } from '../console/terminal.ts';
import { exitCode } from '../exit-code.ts';
import { addCommonOptions, allowClusterWord, type CommandLine, type CommonOptions } from '../options.ts';
import { replaySnapshot, snapshotOption } from '../snapshot/replay.ts';
import { formatTable } from '../text-table.ts';

type Options = CommonOptions & { readonly json?: boolean; readonly snapshot?: string };

/** Registers `find`, which says on which host a container runs. */
export const findCommand = ({ program, start }: CommandLine): void => {
  const command = addCommonOptions(program.command('find'))
    .description('find the host of a container')
    .argument('[QUERY]', 'its address, name, DNS name or id, or a part of one')
    .addOption(new Option('--json', 'as JSON (schema/find.schema.json)'))
    .addOption(snapshotOption());
  allowClusterWord(command).action(() => start(runFind, { ...command.opts<Options>(), words: command.args }));
};

const findPage = (view: ClusterView, search: ContainerSearch): readonly string[] => {
  const { query, matches, isExact, unknown } = search;
  const searchNotes = describeSearchNotes(view, search);
  const peerNotes = view.peers
    .filter(({ id, nickname }) => id === query || nickname === query)
    .map(({ id }) => `${nameWithAddress(view, id)} is a peer.`);
  if (matches.length === 0) {
    const container = unknown.length > 0 ? 'known container' : 'container';
    return [`No ${container} matches "${query}".`, ...peerNotes, ...searchNotes];
  }
  const rows = matches.map(({ host, container }) => {
    const { name, addresses, attached, dnsNames } = describeContainerRow(container);
    return [nameWithAddress(view, host), name, container.id, addresses, attached, dnsNames];
  });
  const table = formatTable([['HOST', 'CONTAINER', 'ID', 'ADDRESS', 'ATTACHED', 'DNS NAMES'], ...rows]);
  const inPart = `${plural(matches.length, 'container matches', 'containers match')} "${query}" in part.`;
  const notes = isExact ? searchNotes : [inPart, ...searchNotes];
  return notes.length === 0 ? table : [...table, '', ...notes];
};

const EXIT_CODES = { found: exitCode.done, 'not-found': exitCode.failed, unknown: exitCode.resultUnknown };

const runFind = async (given: Options & { readonly words: readonly string[] }): Promise<number> => {
  // A single word is always the query: a container may have the name of a cluster.
  const hasCluster = given.words.length > 1 && given.snapshot === undefined;
  const { options, words } = hasCluster
    ? splitClusterWord(given.words, given)
    : { options: given, words: given.words };
  const [typed, ...more] = words;
  if (more.length > 0)
    throw new UsageProblem(
      `find takes one query, and before it at most a cluster of the config. Leave out ${clean(more.join(' '), 100)}.`,
    );
  const { json, snapshot } = options;
  const query = clean(typed ?? '', 300).trim();
  if (query === '')
    throw new UsageProblem(
      'Name the address, name, DNS name or id of a container, as in: weave-console find 10.32.0.7',
    );
  const connections =
    snapshot === undefined
      ? await connect((await loadCluster(options)).inventory)
      : replaySnapshot(loadSnapshot(snapshot));
  const { inventory, clock } = connections.parts;
  return withPoll(connections, (view) => {
    const search = findContainers(view, query);
    if (json)
      print(JSON.stringify(findDocument(view, search, new Date(clock.wall()).toISOString()), null, 2));
    else {
      if (inventory.copy?.kind === 'snapshot') print(`Snapshot of ${inventory.copy.takenAt}`);
      print(findPage(view, search).join('\n'));
    }
    return EXIT_CODES[searchResult(search)];
  });
};
