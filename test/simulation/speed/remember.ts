type Node = { next?: Map<unknown, Node>; isKnown?: true; result?: unknown };

const roots: Node[] = [];
let runs = 0;

const below = (node: Node, key: unknown): Node => {
  node.next ??= new Map();
  let found = node.next.get(key);
  if (found === undefined) {
    found = {};
    node.next.set(key, found);
  }
  return found;
};

/** Wraps a pure function, so that it runs once for the same arguments. Lists are the same if their items are. */
export const remember = (
  compute: (...args: unknown[]) => unknown,
  keysOf?: (...args: unknown[]) => unknown[],
) => {
  const root: Node = {};
  roots.push(root);
  return (...args: unknown[]): unknown => {
    let node = root;
    for (const argument of keysOf ? keysOf(...args) : args) {
      if (Array.isArray(argument)) {
        node = below(below(node, Array), argument.length);
        for (const item of argument) node = below(node, item);
      } else node = below(node, argument);
    }
    if (!node.isKnown) {
      node.result = compute(...args);
      node.isKnown = true;
    }
    return node.result;
  };
};

/** Frees the memory after every few runs. */
export const runIsOver = (): void => {
  if (++runs % 4 === 0) for (const root of roots) root.next = undefined;
};
