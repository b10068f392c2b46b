import type xterm from '@xterm/headless';

const cell = { width: 8.43, height: 16.3, font: 14, baseline: 13 };
const margin = 12;

/** The colours of a terminal: its text, dim text, background, and the sixteen that programs name. */
const palette = {
  ink: '#d5d9e0',
  dim: '#7d8696',
  paper: '#14171c',
  sixteen: [
    '#1b1f27', '#f0716e', '#8cc97c', '#e0b860', '#6ea8f5', '#c792ea', '#5fc7c9', '#d5d9e0',
    '#7d8696', '#ff8b87', '#a6dd98', '#f0cf80', '#8dbdff', '#dcb3f5', '#82dfe0', '#ffffff',
  ], // biome-ignore format: two rows of eight
} as const;

const rgb = (value: number): string => `#${value.toString(16).padStart(6, '0')}`;

const indexed = (index: number): string => {
  const { sixteen, ink } = palette;
  if (index < 16) return sixteen[index] ?? ink;
  if (index >= 232) return rgb((8 + (index - 232) * 10) * 0x010101);
  const level = (n: number) => (n === 0 ? 0 : 55 + n * 40);
  const i = index - 16;
  return rgb((level(Math.floor(i / 36)) << 16) | (level(Math.floor(i / 6) % 6) << 8) | level(i % 6));
};

type Style = {
  readonly fill: string;
  /** Null for the background of the terminal. */
  readonly back: string | null;
  readonly bold: boolean;
  readonly underline: boolean;
};

const styleOf = (one: xterm.IBufferCell): Style => {
  const { ink, dim, paper } = palette;
  const color = (isRgb: boolean, isPalette: boolean, value: number, fallback: string) => {
    if (isRgb) return rgb(value);
    return isPalette ? indexed(value) : fallback;
  };
  const fore = color(one.isFgRGB(), one.isFgPalette(), one.getFgColor(), one.isDim() ? dim : ink);
  const back = color(one.isBgRGB(), one.isBgPalette(), one.getBgColor(), paper);
  const ownBack = back === paper ? null : back;
  const inverse = one.isInverse() !== 0;
  return {
    fill: inverse ? back : fore,
    back: inverse ? fore : ownBack,
    bold: one.isBold() !== 0,
    underline: one.isUnderline() !== 0,
  };
};

/** Neighbouring cells that look alike. */
type Run = { readonly column: number; readonly style: Style; columns: number; text: string };

const runsOf = (line: xterm.IBufferLine, columns: number, mask: (line: string) => string): readonly Run[] => {
  const masked = mask(line.translateToString(false));
  const plain = masked.length === columns ? masked : null;
  const runs: Run[] = [];
  for (let column = 0; column < columns; column += 1) {
    const one = line.getCell(column);
    if (one === undefined || one.getWidth() === 0) continue;
    const style = styleOf(one);
    let run = runs.at(-1);
    if (run === undefined || JSON.stringify(run.style) !== JSON.stringify(style)) {
      run = { column, style, columns: 0, text: '' };
      runs.push(run);
    }
    run.text += plain?.[column] ?? (one.getChars() || ' ');
    run.columns += one.getWidth();
  }
  return runs;
};

const escaped = (text: string): string =>
  text.replace(/&/g, '&amp;').replace(/</g, '&lt;').replace(/>/g, '&gt;');
const at = (n: number): string => String(Math.round(n * 100) / 100);

const drawn = ({ column, columns, text, style }: Run, row: number): readonly string[] => {
  const x = at(margin + column * cell.width);
  const y = margin + row * cell.height;
  const width = at(columns * cell.width);
  const bold = style.bold ? ' font-weight="bold"' : '';
  const underline = style.underline ? ' text-decoration="underline"' : '';
  return [
    ...(style.back === null
      ? []
      : [`<rect x="${x}" y="${at(y)}" width="${width}" height="${cell.height}" fill="${style.back}"/>`]),
    ...(text.trim() === ''
      ? []
      : [
          `<text x="${x}" y="${at(y + cell.baseline)}" fill="${style.fill}" textLength="${width}"${bold}${underline}>${escaped(text)}</text>`,
        ]),
  ];
};

/** What a terminal showed, as SVG elements. */
export type Picture = {
  readonly columns: number;
  readonly rows: number;
  readonly paper: string;
  readonly parts: readonly string[];
};

/** `mask` replaces text that changes from run to run by text of the same length. */
export const pictureOf = (
  { buffer, cols, rows }: xterm.Terminal,
  mask: (line: string) => string,
): Picture => ({
  paper: palette.paper,
  columns: cols,
  rows,
  parts: Array.from({ length: rows }, (_, row) => {
    const line = buffer.active.getLine(buffer.active.viewportY + row);
    return line === undefined ? [] : runsOf(line, cols, mask).flatMap((run) => drawn(run, row));
  }).flat(),
});

export const svgOf = ({ columns, rows, paper, parts }: Picture): string => {
  const width = at(columns * cell.width + 2 * margin);
  const height = at(rows * cell.height + 2 * margin);
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}">`,
    `<rect width="100%" height="100%" rx="8" fill="${paper}"/>`,
    '<style>text{white-space:pre}</style>',
    `<g font-family="'DejaVu Sans Mono', Menlo, Consolas, monospace" font-size="${cell.font}" xml:space="preserve">`,
    ...parts,
    '</g>',
    '</svg>',
    '',
  ].join('\n');
};

/** `key`: what is pressed at its end. */
export type Frame = {
  readonly picture: Picture;
  readonly seconds: number;
  readonly caption: string;
  readonly key?: string;
};

const KEY_SECONDS = 0.9;

/** Plays the frames in a loop, by CSS alone. Where motion isn't wanted or possible, only `still` shows. */
export const movieOf = (frames: readonly Frame[], still: Picture): string => {
  const { columns, rows } = still;
  const { ink, paper, sixteen } = palette;
  const timeOf = (some: readonly Frame[]) => some.reduce((sum, { seconds }) => sum + seconds, 0);
  const total = timeOf(frames);
  const rules: string[] = [];
  const during = (from: number, to: number, parts: readonly string[], isStill = false) => {
    const name = `f${rules.length}`;
    const [start, end] = [from, to].map((time) => `${at((100 * time) / total)}%`);
    rules.push(
      `#${name}{animation:${name} ${total}s step-end infinite}@keyframes ${name}{0%,${end}{opacity:0}${start}{opacity:1}}`,
    );
    return [`<g id="${name}" opacity="${Number(isStill)}">`, ...parts, '</g>'];
  };
  const below = (column: number, text: string, fill: string, back: string) =>
    drawn(
      { column, columns: text.length, text, style: { fill, back, bold: true, underline: false } },
      rows + 1,
    );
  const parts = frames.flatMap(({ picture, seconds, caption, key }, index) => {
    const end = timeOf(frames.slice(0, index + 1));
    const label = below(0, ` ${index + 1}/${frames.length}  ${caption}`.padEnd(columns), ink, sixteen[0]);
    const press = ` press ${key} `;
    return [
      ...during(end - seconds, end, [...picture.parts, ...label], picture === still),
      ...(key
        ? during(end - KEY_SECONDS, end, below(columns - press.length, press, paper, sixteen[11]))
        : []),
    ];
  });
  const style = [
    '<style>',
    ...rules,
    '@media (prefers-reduced-motion:reduce){g{animation:none!important}}',
    '</style>',
  ];
  return svgOf({ columns, paper, rows: rows + 2, parts: [...style, ...parts] });
};
