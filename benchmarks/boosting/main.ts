import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { data, type Dataset } from 'tutti'
import { type BenchContext, type BenchRow, interleave, PythonPeer } from 'tutti/bench'
import { GradientBoostingClassifier, GradientBoostingRegressor } from 'tutti/estimators'

let seen: Readonly<Record<string, string>> = {}
export const versions = () => seen
export const threads = '1 each'

const peers = [
  ['lightgbm', 'LightGBM'],
  ['lightgbm-quantised', 'LightGBM, quantised gradients'],
  ['scikit-learn', 'scikit-learn HistGradientBoosting'],
] as const

/** Measures the processor time of one tree with 31 leaves: the time of 1 + n trees minus that of one tree, divided by n. */
export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const trees = context.quick ? 3 : 30
  const rounds = context.rounds ?? 5
  const folder = mkdtempSync(join(tmpdir(), 'tutti-boosting-'))
  try {
    for (const [id, task] of [
      ['ringnorm', 'classes'],
      ['friedman', 'values'],
    ] as const) {
      const rows = await data.load(id, { rows: context.quick ? 100_000 : 1_000_000, testRows: 0, dims: 28 })
      const files = [rows.features, rows.target as NonNullable<Dataset['target']>].map(({ values }, at) => {
        const file = join(folder, `${id}-${at}`)
        writeFileSync(file, Float32Array.from(values))
        return file
      })
      let loss = Number.NaN
      const processorSeconds = async (nEstimators: number): Promise<number> => {
        const options = { nEstimators, maxDepth: 64, maxLeafNodes: 31, minSamplesLeaf: 20 }
        const before = process.cpuUsage()
        const model = task === 'classes' ? new GradientBoostingClassifier(options) : new GradientBoostingRegressor(options)
        await model.fit(rows)
        const { user, system } = process.cpuUsage(before)
        loss = model.trainScore_.at(-1) as number
        return (user + system) / 1e6
      }
      const ours = async () => {
        const one = await processorSeconds(1)
        return (1000 * ((await processorSeconds(1 + trees)) - one)) / trees
      }
      for (const [peerId, peerName] of peers) {
        context.log(`boosting: ${task} of ${id} beside ${peerName}`)
        const peer = await PythonPeer.start({
          script: join(context.dir, 'peers/boosting.py'),
          args: [peerId, task, String(rows.rows), ...files],
          install: 'pip install scikit-learn==1.9.1 lightgbm==4.7.0',
          threads: 1,
          signal: context.signal,
        })
        const other = 'missing' in peer ? undefined : peer
        let theirs = Number.NaN
        const measured = await interleave(
          ours,
          other &&
            (async () => {
              const answer = await other.round(trees)
              theirs = Number(answer['loss'])
              return 1000 * answer.seconds_per_iteration
            }),
          rounds,
        )
        yield {
          case: `${task}, ${rows.rows.toLocaleString('en')} rows × 28`,
          unit: 'processor ms a tree',
          ...measured,
          peerName,
          note: 'missing' in peer ? peer.missing : `loss after ${1 + trees} trees ${loss.toFixed(4)}, theirs ${theirs.toFixed(4)}`,
        }
        seen = { ...seen, ...other?.versions }
        await other?.close()
      }
    }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}
