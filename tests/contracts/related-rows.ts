/** Seeded tables whose rows are related, so that random hold-outs flatter a model. Without a signal, no new case can be known. */

export type Row = Record<string, string | number>

export interface Drawing {
  readonly seed: number
  readonly task: 'classes' | 'values'
  /** The weight of the column `signal` in the target. */
  readonly signal?: number
}

function normals(seed: number): () => number {
  let state = Math.imul(seed, 0x9e3779b9)
  const uniform = (): number => {
    state = (state + 0x6d2b79f5) | 0
    const mixed = Math.imul(state ^ (state >>> 15), 1 | state)
    const bits = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed
    return (((bits ^ (bits >>> 14)) >>> 0) + 0.5) / 2 ** 32
  }
  return () => Math.sqrt(-2 * Math.log(uniform())) * Math.cos(2 * Math.PI * uniform())
}

const times = <Item>(length: number, make: (at: number) => Item): Item[] => Array.from({ length }, (_, at) => make(at))
const day = (at: number): string => new Date(Date.UTC(2022, 0, 1 + at)).toISOString().slice(0, 10)
const rounded = (value: number): number => Number(value.toFixed(3))

function tools({ seed, task, signal = 0 }: Drawing) {
  const normal = normals(seed)
  /** A case whose target is the planted signal plus a part that no column can tell. */
  const draw = (unknown = normal()) => {
    const known = normal()
    const value = signal * known + unknown
    return { signal: rounded(known), y: task === 'values' ? rounded(value) : value > 0 ? 'yes' : 'no' }
  }
  const traits = () => ({ height: rounded(170 + 10 * normal()), weight: rounded(70 + 10 * normal()) })
  const shuffled = (rows: Row[]): Row[] =>
    rows
      .map((row) => ({ row, key: normal() }))
      .sort((a, b) => a.key - b.key)
      .map(({ row }) => row)
  return { normal, draw, traits, shuffled }
}

function visits(name: string | undefined, drawing: Drawing): Row[] {
  const { normal, draw, traits } = tools(drawing)
  return times(200, (person) => {
    const [own, outcome] = [traits(), draw()]
    const id = name === undefined ? {} : { [name]: `P${drawing.seed}-${person}` }
    return times(5, () => ({ ...id, ...own, pulse: rounded(normal()), ...outcome }))
  }).flat()
}

/** A few owners with many rows, some of which have an unrelated target. */
function owners(drawing: Drawing): Row[] {
  const { normal, draw } = tools(drawing)
  const hidden = times(40, () => normal())
  return times(1200, (at) => ({
    keeper: `K${drawing.seed}-${at % 40}`,
    pulse: rounded(normal()),
    ...draw(at % 23 ? hidden[at % 40] : normal()),
  }))
}

function walk(drawing: Drawing): Row[] {
  const { normal, draw } = tools(drawing)
  let [level, other] = [0, 0]
  return times(800, (at) => {
    level += normal() / 10 - (at < 100 ? level / 10 : 0)
    other += normal()
    return { date: day(at), other: rounded(other), ...draw(level) }
  })
}

function plain(rows: number, drawing: Drawing): Row[] {
  const { draw, traits } = tools(drawing)
  return times(rows, () => ({ ...traits(), ...draw() }))
}

/** Each kind of table, with the split that suits it. */
export const relatedRows: Record<string, { readonly split: RegExp; draw(drawing: Drawing): Row[] }> = {
  patients: { split: /^by:patient$/, draw: (drawing) => visits('patient', drawing) },
  'shuffled samples': { split: /^by:/, draw: (drawing) => tools(drawing).shuffled(visits('probe', drawing)) },
  'persons without ids': { split: /^by:/, draw: (drawing) => visits(undefined, drawing) },
  'large groups': { split: /^by:keeper$/, draw: owners },
  copies: { split: /^distinct$/, draw: (drawing) => times(3, () => plain(330, drawing)).flat() },
  'copies with new ids': {
    split: /^distinct$/,
    draw: (drawing) =>
      times(3, () => plain(330, drawing)).flatMap((rows, part) => rows.map((row, at) => ({ no: 330 * part + at, ...row }))),
  },
  'copies of two exports': {
    split: /^distinct$/,
    draw: (drawing) => [0, 30].flatMap((at) => plain(500, drawing).map((row) => ({ exported: day(at), ...row }))),
  },
  'a walk': { split: /^last:date$/, draw: walk },
  'a shuffled walk': { split: /^last:date$/, draw: (drawing) => tools(drawing).shuffled(walk(drawing)) },
  'a walk with timestamps and gaps': {
    split: /^last:stamp$/,
    draw: (drawing) =>
      tools(drawing).shuffled(
        walk(drawing).map(({ date, ...row }, at) => ({ stamp: at % 12 ? Date.parse(String(date)) / 1000 : '', ...row })),
      ),
  },
  paths: {
    split: /^random$/,
    draw: (drawing) =>
      plain(600, drawing).map((row, at) => ({ file: `pets/${Number(row.y) > 0 || row.y === 'yes' ? 'cat' : 'dog'}/${at}.png`, ...row })),
  },
  'sorted ids': {
    split: /^random$/,
    draw: (drawing) =>
      plain(600, drawing)
        .sort((a, b) => (a.y < b.y ? -1 : 1))
        .map((row, id) => ({ id, ...row })),
  },
}

export const csvOf = (rows: readonly Row[]): string => `${[Object.keys(rows[0]!), ...rows.map(Object.values)].join('\n')}\n`

export const isPraise = (verdict: { readonly code: string } | undefined): boolean =>
  /better$/.test(verdict!.code) && verdict!.code !== 'no-better'
