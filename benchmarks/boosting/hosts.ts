/** Boosting on two emulated hosts with one core each, against one host and against distributed LightGBM and XGBoost. */
import { execFile, execFileSync } from 'node:child_process'
import { linkSync, mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { type BenchContext, type BenchRow, median, relativeSpread } from '../../dist/experiments/bench/bench.js'
import { SimulatedHosts } from '../../tests/hosts/simulated-hosts.ts'
import { missingOf, python } from '../jobs/python.ts'
import { allowedCores } from '../jobs/sides.ts'

export { versions } from '../jobs/python.ts'
export const threads = 'two hosts with one core each, at 1 Gbit/s'

const figures = [
  ['seconds', 'whole command', 's'],
  ['trainSeconds', 'training', 's'],
  ['megabytes', 'sent by both hosts', 'MB'],
] as const

type Outcome = Record<(typeof figures)[number][0] | 'accuracy', number>
type Fit = Pick<Outcome, 'trainSeconds' | 'accuracy'>

interface Setting extends Pick<BenchContext, 'dir' | 'signal'> {
  readonly hosts: SimulatedHosts
  readonly table: string
  readonly trees: number
}

const oneHost = 'tutti on one host'
const halves = 'two separate fits of half the rows'
const sides: Readonly<Record<string, (setting: Setting) => Promise<Fit>>> = {
  tutti: (setting) =>
    withTutti(setting, ['--hosts', setting.hosts.addresses.map((address) => `${address}:1`).join(), ...setting.hosts.flags]),
  [oneHost]: (setting) => withTutti(setting, ['--workers', '1']),
  [halves]: withHalves,
  LightGBM: (setting) => withLibrary(setting, 'LightGBM'),
  XGBoost: (setting) => withLibrary(setting, 'XGBoost'),
}

export async function* run({ dir, signal, quick, rounds = quick ? 1 : 3, log }: BenchContext): AsyncGenerator<BenchRow> {
  const canEmulate = process.platform === 'linux' && process.getuid?.() === 0 && allowedCores().length > 1
  const missing = canEmulate ? missingOf(['numpy', 'pyarrow', 'lightgbm', 'xgboost-cpu']) : 'run it as root on Linux, with two cores'
  if (missing) throw new Error(`boosting: the benchmark on two hosts cannot run (${missing})`)
  const [rows, trees] = quick ? [400_000, 10] : [3_000_000, 100]
  using hosts = new SimulatedHosts(2, { rate: '1gbit' })
  for (const host of hosts.names.keys()) hosts.before(host, `taskset -pc ${allowedCores()[host]} $$ >/dev/null`)
  const table = join(hosts.shared, 'table')
  mkdirSync(table)
  execFileSync(python, [join(dir, 'peers/hosts.py'), 'table', table, `${rows}`])
  linkHalves(table)
  const names = Object.keys(sides)
  const outcomes = new Map(names.map((name): [string, Outcome[]] => [name, []]))
  for (let round = 0; round < rounds; round++)
    for (const name of round % 2 === 0 ? names : names.toReversed()) {
      const [before, started] = [sentBytes(hosts), performance.now()]
      const fit = await sides[name]!({ hosts, table, trees, dir, signal })
      const seconds = (performance.now() - started) / 1000
      outcomes.get(name)!.push({ ...fit, seconds, megabytes: (sentBytes(hosts) - before) / 1e6 })
      log(`boosting: ${name}: ${seconds.toFixed(1)} s`)
    }
  for (const name of names.slice(1)) yield* rowsOf(`${rows.toLocaleString('en')} rows`, name, outcomes.get('tutti')!, outcomes.get(name)!)
}

function* rowsOf(size: string, peerName: string, ours: readonly Outcome[], theirs: readonly Outcome[]): Generator<BenchRow> {
  const note = `accuracy ${ours[0]!.accuracy.toFixed(4)} / ${theirs[0]!.accuracy.toFixed(4)}`
  for (const [key, title, unit] of figures) {
    if (key === 'megabytes' && [oneHost, halves].includes(peerName)) continue
    const ratios = theirs.map((outcome, round) => outcome[key] / ours[round]![key])
    const medians = { ours: median(ours.map((outcome) => outcome[key])), peer: median(theirs.map((outcome) => outcome[key])) }
    yield { case: `${size}, ${title}`, unit, peerName, ...medians, ratio: median(ratios), spread: relativeSpread(ratios), note }
  }
}

/** The counters of the network interfaces, which include headers, logins and everything else that a command sends. */
function sentBytes({ names, link }: SimulatedHosts): number {
  const counterOf = (name: string) => execFileSync('ip', ['netns', 'exec', name, 'cat', `/sys/class/net/${link}/statistics/tx_bytes`])
  return names.reduce((sum, name) => sum + Number(counterOf(name).toString()), 0)
}

/** Runs a command on the core of a host, and returns its output. */
async function runOn({ hosts, signal }: Setting, host: number, command: readonly string[]): Promise<string> {
  const [program, args] = hosts.command(host, 'taskset', '-c', `${allowedCores()[host]}`, ...command)
  return (await promisify(execFile)(program, args, { signal, maxBuffer: 2 ** 26 })).stdout
}

async function withTutti(setting: Setting, workers: readonly string[], host = 0): Promise<Fit> {
  const { dir, hosts, table, trees } = setting
  const out = join(hosts.shared, `run-${host}`)
  const command = [process.execPath, join(dir, '../../dist/cli/main.js'), 'fit', table, '--target', 'label', ...workers]
  const estimator = ['--estimator', 'hist-gradient-boosting', '--set', 'early-stopping=false', '--set', `max-iter=${trees}`]
  const printed = await runOn(setting, host, [...command, ...estimator, '--no-refit', '--force', '--json', '--out', out])
  const { trainSeconds } = JSON.parse(readFileSync(join(out, 'summary.json'), 'utf8')) as Fit
  return { trainSeconds, accuracy: (JSON.parse(printed) as Fit).accuracy }
}

const halfOf = (table: string, host: number): string => `${table}-${host}`

function linkHalves(table: string): void {
  for (const [at, part] of readdirSync(table).entries()) {
    const half = halfOf(table, at % 2)
    mkdirSync(half, { recursive: true })
    linkSync(join(table, part), join(half, part))
  }
}

/** Both hosts work at once and send nothing. This shows how much the second core of this machine can add. */
async function withHalves(setting: Setting): Promise<Fit> {
  const fitOn = (host: number) => withTutti({ ...setting, table: halfOf(setting.table, host) }, ['--workers', '1'], host)
  const [first, second] = await Promise.all([fitOn(0), fitOn(1)])
  return first.trainSeconds > second.trainSeconds ? first : second
}

/** Each fit gets another port, because a closed one stays blocked for a minute. */
let port = 12_400

async function withLibrary(setting: Setting, library: string): Promise<Fit> {
  const { dir, hosts, table, trees } = setting
  const network = [hosts.addresses.join(), `${port++}`]
  async function fitOn(host: number): Promise<Fit> {
    const printed = await runOn(setting, host, [python, join(dir, 'peers/hosts.py'), library, table, `${trees}`, `${host}`, ...network])
    return JSON.parse(/^\{.*/m.exec(printed)![0]) as Fit
  }
  const [first, second] = await Promise.all([fitOn(0), fitOn(1)])
  // The longer time includes a wait for the other worker to read its rows.
  return { trainSeconds: Math.min(first.trainSeconds, second.trainSeconds), accuracy: (first.accuracy + second.accuracy) / 2 }
}
