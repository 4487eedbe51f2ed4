/** Inputs with unique texts and numbers, and a search for them in all that a run has written. */
import { chmodSync, globSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs'
import { gunzipSync, zstdDecompressSync } from 'node:zlib'
import { rng } from '../../src/base/rng.ts'
import { writePhotos, writeRecordings } from '../media/made-up.ts'

/** Every private text contains this. */
const mark = 'qzplanted'
const random = rng(7)
const repeat = <Row>(length: number, make: (at: number) => Row): Row[] => Array.from({ length }, (_, at) => make(at))
const pick = <Value>(values: readonly Value[]): Value => values[random.integer(values.length)]!
const letters = (): string => repeat(6, () => pick([...'bcdfghklmnprstvw'])).join('')

/** Numbers that only one row has. float32 holds them exactly, and the mean of two of them is none. */
const numbers: number[] = []
const unique = (least: number): number => numbers[numbers.push(least + random.integer(60_000) + (1 + 2 * random.integer(8)) / 16) - 1]!

const writeTable = (path: string, rows: readonly object[]): void =>
  writeFileSync(path, [Object.keys(rows[0]!), ...rows.map(Object.values)].join('\n'), { mode: 0o600 })
const dateOf = (day: number): string => new Date(Date.UTC(2025, 0, 1 + day)).toISOString().slice(0, 10)

const sentence = (isIll: boolean): string =>
  `${repeat(9, () => pick(['the', 'patient', 'reports', 'mild', 'pain', 'since', 'monday', 'after', 'running'])).join(' ')} ${isIll ? 'fever' : 'fine'}`

/** Sixty patients have five visits each. One has a rare diagnosis in all visits, and each note names its patient. */
function visits() {
  const patients = repeat(60, (at) => ({ id: `${mark}-${1000 + at}`, name: `${mark}${letters()}`, age: 20 + random.integer(50) }))
  return repeat(300, (row) => {
    const { id, name, age } = patients[row % 60]!
    const isIll = age + 20 * random.uniform() > 55
    return {
      mail: `${mark}.${row}@example.org`,
      patient: id,
      age,
      income: unique(100_000),
      debt: row % 50 === 17 ? unique(700_000) : 0,
      diagnosis: row % 60 === 3 ? `${mark}itis` : row % 50 === 11 ? `${mark}oma${row}` : pick(['flu', 'cold', 'sprain']),
      note: `${name} ${sentence(isIll)}`,
      cost: unique(200_000),
      ill: isIll ? 'yes' : 'no',
    }
  })
}

/** Writes all inputs into the working folder. Only their owner may read them. */
export async function plant(): Promise<void> {
  const rows = visits()
  writeTable('visits.csv', rows)
  writeTable(
    'notes.csv',
    rows.slice(0, 60).map(({ note, ill }) => ({ note, ill })),
  )
  writeTable(
    'hits.csv',
    repeat(120, (row) => ({ query: `${mark}${row >> 2}`, clicks: row % 11, price: unique(300_000), grade: Math.floor((row % 11) / 4) })),
  )
  writeTable(
    'sales.csv',
    repeat(168, (row) => ({ clerk: `${mark}${row}`, shop: row % 2 ? 'north' : 'south', day: dateOf(row >> 1), units: 60 + (row % 14) })),
  )
  writeTable(
    'edges.csv',
    repeat(180, (at) => ({ source: `n${at % 60}`, target: `n${(at + 2 * (1 + Math.floor(at / 60))) % 60}` })),
  )
  writeTable(
    'nodes.csv',
    repeat(60, (at) => ({ id: `n${at}`, mail: `${mark}.${at}@example.org`, income: unique(400_000), club: at % 2 ? 'odd' : 'even' })),
  )
  writeTable(
    'pairs.csv',
    repeat(40, (at) => ({ en: `one two ${at === 2 ? mark : letters()} ${at % 2 ? 'three' : 'four'}`, de: `eins zwei ${letters()} drei` })),
  )
  const chats = repeat(24, () => JSON.stringify({ prompt: `Who is ${mark}${letters()}?`, completion: ` It is ${mark}${letters()}.` }))
  writeFileSync('chats.jsonl', chats.join('\n'), { mode: 0o600 })
  writeRecordings('words', 16)
  await writePhotos('photos', 12, [48, 48])
  plantNames('words/list.csv', 'words/**/*.wav')
  plantNames('photos/annotations.json', 'photos/**/*.{png,jpg}')
}

/** Puts the mark into the names of files, and into their list. */
function plantNames(list: string, pattern: string): void {
  for (const file of globSync(pattern)) renameSync(file, file.replace(/\.\w+$/, `-${mark}$&`))
  chmodSync(list, 0o600)
  writeFileSync(list, readFileSync(list, 'utf8').replaceAll(/\.(wav|png|jpg)\b/g, `-${mark}$&`))
}

/** The bytes of a file, and those that it has packed or encoded. */
function contentsOf(bytes: Buffer): Buffer[] {
  const unpack = { '1f8b': gunzipSync, '28b5': zstdDecompressSync }[bytes.toString('hex', 0, 2)]
  const encoded = bytes.toString('latin1').match(/[A-Za-z0-9+/]{200,}/g) ?? []
  return [bytes, ...[...(unpack ? [unpack(bytes)] : []), ...encoded.map((text) => Buffer.from(text, 'base64'))].flatMap(contentsOf)]
}

/** Any four bytes may be among a million weights by chance, so a large file needs several values in float32. */
function numbersIn(content: Buffer): number[] {
  const has = (...forms: (string | ArrayBufferView)[]): boolean =>
    forms.some((form) => content.includes(typeof form === 'string' ? form : Buffer.from(form.buffer)))
  const exact = numbers.filter((value) => has(String(value), value.toLocaleString('en'), Float64Array.of(value)))
  const short = numbers.filter((value) => has(Float32Array.of(value)))
  return short.length > content.length / 100_000 ? [...exact, ...short] : exact
}

/** The private values in some bytes. */
export function plantedIn(bytes: Buffer): string[] {
  return contentsOf(bytes).flatMap((content) => [
    ...(content.toString('latin1').match(new RegExp(`.{0,30}${mark}.{0,20}`, 'i')) ?? []),
    ...(/^(.PNG|\xff\xd8\xff|RIFF)/.test(content.toString('latin1', 0, 4)) ? ['a picture or a recording'] : []),
    ...numbersIn(content).map(String),
  ])
}

export const filesIn = (dir: string): string[] => globSync([`${dir}/**`, `${dir}/**/.*/**`]).filter((path) => statSync(path).isFile())

/** The private values of each file in a folder that has any. */
export function leaksIn(dir: string): Record<string, string[]> {
  const found = filesIn(dir).map((path) => [path, plantedIn(readFileSync(path)).slice(0, 3)] as const)
  return Object.fromEntries(found.filter(([, values]) => values.length > 0))
}
