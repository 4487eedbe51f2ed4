// Reads the output of `tutti bench NAME --json` from benchmarks/NAME/results, and selects rows from it.
import { existsSync, readdirSync } from 'node:fs'
import { at, readJson } from '../project.mjs'

/** The rows of one file. Each row refers to its `report`, which names the machine. */
function readFile(benchmark, file) {
  const path = `benchmarks/${benchmark}/results/${file}`
  const { rows, ...report } = { ...readJson(at(path)), benchmark, path }
  return rows.map((row) => ({ ...row, report }))
}

const read = (benchmark, name) => readFile(benchmark, `${name}-2-cores.json`)

/** The rows of all files of a benchmark whose parts are measured separately. */
function allOf(benchmark) {
  const folder = at(`benchmarks/${benchmark}/results`)
  return (existsSync(folder) ? readdirSync(folder) : []).sort().flatMap((file) => readFile(benchmark, file))
}

const pretrained = read('pretrained', 'epyc-avx2')
const isLanguageModel = (row) => row.case.includes('SmolLM2')

/** Add each new result file here. */
export const results = {
  accuracy: allOf('accuracy'),
  allreduce: read('allreduce', 'epyc-avx2'),
  applications: allOf('applications'),
  auto: read('plan', 'auto-epyc-avx2'),
  autofit: read('autofit', 'epyc-avx2'),
  boosting: read('boosting', 'skylake'),
  boostingOnHosts: read('boosting', 'hosts-epyc-avx2'),
  busy: read('busy', 'epyc-avx2'),
  classical: read('classical', 'epyc-avx2'),
  data: read('data', 'skylake'),
  encryption: read('allreduce', 'encryption-epyc-avx512'),
  drawn: allOf('drawn'),
  drawnNetworks: allOf('drawn-networks'),
  faults: read('faults', 'skylake'),
  forecast: read('forecast', 'skylake'),
  forecastM3: read('forecast', 'm3-skylake'),
  gpu: allOf('gpu'),
  jobs: allOf('jobs'),
  kmeans: read('kmeans', 'epyc-avx2'),
  languageModel: pretrained.filter(isLanguageModel),
  mapReduce: read('map-reduce', 'skylake'),
  models: read('models', 'epyc-avx2'),
  precision: read('precision', 'epyc-avx512'),
  predict: read('predict', 'epyc-avx2'),
  pretrained: pretrained.filter((row) => !isLanguageModel(row)),
  rl: read('rl', 'epyc-avx2'),
  scaling: read('scaling', 'skylake'),
  serve: read('serve', 'epyc-avx2'),
  peaks: read('size', 'peaks-epyc-avx2'),
  size: read('size', 'epyc-avx2'),
  sites: read('sites', 'epyc-avx2'),
  start: allOf('start'),
  step: read('step', 'epyc-avx2'),
  streams: read('streams', 'epyc'),
  systems: read('systems', 'epyc-avx2'),
  tables: read('tables', 'epyc-avx512'),
  translation: read('tables', 'translation-epyc-avx2'),
}

/** The rows whose text `case; unit; baseline` matches the pattern. @throws if there are none, so a renamed case cannot vanish from the page */
export function select(rows, pattern) {
  const found = rows.filter((row) => pattern.test(`${row.case}; ${row.unit}; ${row.peerName}`))
  if (found.length === 0) throw new Error(`docs-measured: no result matches ${pattern} (change the pattern, or measure the case)`)
  return found
}

/** The steps of the networks in `benchmarks/models/cases.ts` with the default backend. Only these also run on two threads. */
export function usualSteps(baseline = 'PyTorch') {
  const rows = select(results.models, /thr, with oneDNN; ms\/step/).filter(({ peerName }) => peerName === baseline)
  return threadPairs(rows).flatMap(([one, two]) => (two === undefined ? [] : [one, two]))
}

/** The only row that matches the pattern of {@link select}. */
export function only(rows, pattern) {
  const found = select(rows, pattern)
  if (found.length > 1) throw new Error(`docs-measured: ${pattern} is ambiguous — expected one result, got ${found.length}`)
  return found[0]
}

/** The groups that the pattern captures from the note of a row. */
export function fromNote(row, pattern) {
  const found = pattern.exec(row.note)
  if (found === null) throw new Error(`docs-measured: cannot read the note of '${row.case}' — expected ${pattern}, got '${row.note}'`)
  return found.slice(1)
}

export const slower = (rows) => rows.filter((row) => row.ratio < 1)
export const faster = (rows) => rows.filter((row) => row.ratio > 1)
export const byRatio = (rows) => rows.toSorted((a, b) => a.ratio - b.ratio)

export function median(values) {
  const sorted = values.toSorted((a, b) => a - b)
  return (sorted[(sorted.length - 1) >> 1] + sorted[sorted.length >> 1]) / 2
}

/** The title of a case without its number of threads. */
export const titleOf = (row) => row.case.replace(/, \d thr.*/, '')

/** Pairs each row for one thread with that for two threads, which may be missing. */
export function threadPairs(rows) {
  const isPartner = (one, two) => /, 2 thr/.test(two.case) && titleOf(two) === titleOf(one) && two.peerName === one.peerName
  return select(rows, /, 1 thr/).map((one) => [one, rows.find((two) => isPartner(one, two))])
}

/** One row for each estimator case that ran on both one and two threads. Its ratio is tutti's gain from the second thread. */
export function secondThreadGains() {
  const pairs = threadPairs(results.classical).filter(([, two]) => two !== undefined)
  const gains = pairs.map(([one, two]) => ({ case: titleOf(one), ratio: one.ours / two.ours }))
  return gains.filter((row) => gains.find((other) => other.case === row.case) === row)
}
