import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Dataset, data } from 'tutti'
import { whereIs } from '../../dist/data/registry/load.js'
import { widthOf } from '../../src/data/sparse.ts'

/** Turns a regression target into two classes: above and below its mean. */
function aboveMean(rows: Dataset): Dataset {
  const { features, target } = rows
  const classes = Int32Array.from(target!.values, (value) => (value > 14.4 ? 1 : 0))
  const own = data.fromArrays({ features: features.values, shape: [...features.shape], target: classes })
  return rows.test ? { ...own, test: aboveMean(rows.test) } : own
}

/** Turns ratings into implicit feedback: every rating becomes 1. */
function asTaken({ features, test }: Dataset): Dataset {
  const taken = data.fromArrays({
    features: features.values,
    shape: [...features.shape],
    target: new Float32Array(features.shape[0]!).fill(1),
    task: 'regression',
  })
  return test ? { ...taken, test: asTaken(test) } : taken
}

/** Generates 100 of 20,000 items for each of 100,000 users. Half of them come from the 200 items that the user's group likes. */
function generatedPairs(): Dataset {
  const [users, each] = [100_000, 100]
  const pairs = new Int32Array(2 * users * each)
  for (let i = 0, row = 0; i < pairs.length; i += 2, row++) {
    const user = Math.floor(row / each)
    const draw = Math.imul(row ^ (row >>> 15), 0x2c1b3c6d) >>> 8
    // Each position draws from its own range of items, which avoids duplicates.
    const place = row % each
    const ofKind = 200 * (user % 100) + ((4 * place + (draw % 4)) % 200)
    pairs.set([user, place < 50 ? ofKind : 400 * (place - 50) + (draw % 400)], i)
  }
  return data.fromArrays({ features: pairs, shape: [users * each, 2], target: new Float32Array(users * each).fill(1), task: 'regression' })
}

/** Scales the features of pendigits to at most 1, and keeps only every 50th training label. */
function withFewLabels(rows: Dataset): Dataset {
  const normalize = { scale: 0.01, shift: 0 }
  const values = Int32Array.from(rows.target!.values, (label, row) => (row % 50 === 0 ? label : -1))
  return { ...rows, normalize, target: { dtype: 'int32', shape: [rows.rows], values }, test: { ...rows.test!, normalize } }
}

/** Rows in which every tenth value is missing, on average. */
async function withGaps(): Promise<Dataset> {
  const { features } = await data.load('blobs', { rows: 5000, testRows: 0, dims: 20 })
  const isMissing = (at: number): boolean => (Math.imul(at ^ (at >>> 7), 0x2c1b3c6d) >>> 8) % 10 === 0
  const values = Float32Array.from(features.values, (value, at) => (isMissing(at) ? Number.NaN : value))
  return data.fromArrays({ features: values, shape: [...features.shape] })
}

/** The texts of film reviews, as a table with one column. */
async function reviews(): Promise<Dataset> {
  await data.load('imdb', { rows: 1 })
  const { paths } = await whereIs('imdb')
  return data.readFile(paths[0]!, { target: 'none', ignore: ['id', 'label', 'rating'] })
}

/** Rows of all comparisons. */
const sources = {
  a9a: () => data.load('a9a'),
  'blobs, 1 M × 20': () => data.load('blobs', { rows: 1_000_000, testRows: 0, dims: 20, classes: 50 }),
  'blobs, 100,000 × 20': () => data.load('blobs', { rows: 100_000, testRows: 0, dims: 20, classes: 10 }),
  'blobs, 100,000 × 2': () => data.load('blobs', { rows: 100_000, testRows: 0, dims: 2, classes: 20, noise: 0.1 }),
  '26 classes, 16,000 × 16': () => data.load('blobs', { rows: 16_000, testRows: 4000, dims: 16, classes: 26, noise: 1.2 }),
  adult: () => data.load('adult'),
  'classes, 1 M × 50': async () => aboveMean(await data.load('friedman', { rows: 1_000_000, testRows: 10_000, dims: 50 })),
  covtype: () => data.load('covtype'),
  'covtype, 10,000 rows': () => data.load('covtype', { rows: 10_000 }),
  'linear, 1 M × 100': () => data.load('linear', { rows: 1_000_000, testRows: 10_000, dims: 100 }),
  'movielens, taken or not': async () => asTaken(await data.load('movielens')),
  'taken or not, 10 M': async () => generatedPairs(),
  mnist: () => data.load('mnist'),
  'mnist, 2,000 test rows': () => data.load('mnist', { testRows: 2000 }),
  'mnist, 10,000 rows': () => data.load('mnist', { rows: 10_000 }),
  quest: () => data.load('quest', { testRows: 0 }),
  'reuters-moneyfx': () => data.load('reuters-moneyfx'),
  reviews,
  'with gaps, 5,000 × 20': withGaps,
  pendigits: () => data.load('pendigits'),
  'pendigits, 150 labels': async () => withFewLabels(await data.load('pendigits')),
} satisfies Readonly<Record<string, () => Promise<Dataset>>>

export type RowsName = keyof typeof sources

/** Writes the rows as raw float32 and int32 arrays that both sides read, and describes them in `rows.json`. */
export async function writeRows(name: RowsName, folder: string): Promise<void> {
  const rows = await sources[name]()
  if (name === 'reviews') writeFileSync(join(folder, 'texts.json'), JSON.stringify(rows.categories![0]))
  writeDataset(rows, folder)
}

/** {@link writeRows} for any dataset. */
export function writeDataset(rows: Dataset, folder: string): void {
  const sets = Object.entries({ fit: rows, test: rows.test }).flatMap(([set, some]) => (some ? [[set, some] as const] : []))
  const described = sets.map(([set, some]) => {
    const write = (what: string, values: Float32Array | Int32Array): void =>
      writeFileSync(join(folder, `${set}-${what}`), new Uint8Array(values.buffer, values.byteOffset, values.byteLength))
    const { features, target, classes, normalize } = some
    const sparse = data.sparseOf(features)
    if (sparse) {
      write('starts', sparse.starts)
      write('columns', sparse.columns)
      write('values', Float32Array.from(sparse.values))
    } else
      write(
        'x',
        Float32Array.from(features.values, (value) => value * normalize.scale + normalize.shift),
      )
    if (target) write('y', classes ? (target.values as Int32Array) : Float32Array.from(target.values))
    return [set, { rows: some.rows, width: widthOf(some), sparse: sparse !== undefined, target: classes ? 'classes' : target && 'values' }]
  })
  writeFileSync(join(folder, 'rows.json'), JSON.stringify(Object.fromEntries(described)))
}
