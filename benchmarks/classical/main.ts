import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type BenchContext, type BenchRow, interleave, type PythonAnswer, PythonPeer } from '../../dist/experiments/bench/bench.js'
import type { Case, Family } from './case.ts'
import { association } from './cases/association.ts'
import { bayes } from './cases/bayes.ts'
import { clustering } from './cases/clustering.ts'
import { decomposition } from './cases/decomposition.ts'
import { ensembles } from './cases/ensembles.ts'
import { explanations } from './cases/explanations.ts'
import { factors } from './cases/factors.ts'
import { fewLabels } from './cases/few-labels.ts'
import { linear } from './cases/linear.ts'
import { neighbours } from './cases/neighbours.ts'
import { networks } from './cases/networks.ts'
import { search } from './cases/search.ts'
import { preprocessing } from './cases/preprocessing.ts'
import { trees } from './cases/trees.ts'
import { svm } from './cases/svm.ts'
import { writeRows } from './rows.ts'

const families: readonly Family[] = [
  linear,
  svm,
  search,
  trees,
  decomposition,
  bayes,
  neighbours,
  clustering,
  factors,
  association,
  preprocessing,
  explanations,
  networks,
  fewLabels,
  ensembles,
]

/** Selects the cases whose titles contain one of these texts. */
const only = process.env['TUTTI_BENCH_CASES']?.split(';')

let seen: Readonly<Record<string, string>> = {}
export const versions = () => seen
export const threads = 'as each row says, on both sides'

/** Compares the time of `fit` or `predict` with other libraries on the same rows. The note has the score and the peak memory. */
export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  for (const family of families) {
    for (const each of family.cases) {
      for (const numThreads of each.threads ?? [1, 2]) {
        const title = `${each.title}, ${numThreads} thread${numThreads > 1 ? 's' : ''}`
        const kept = context.kept.filter((row) => row.case === title)
        yield* kept
        const peers = Object.fromEntries(Object.entries(each.peers).filter(([name]) => !kept.some(({ peerName }) => peerName === name)))
        if (Object.keys(peers).length > 0 && (only === undefined || only.some((part) => title.includes(part))))
          yield* measure(context, family, { ...each, peers }, numThreads, title)
      }
    }
  }
}

async function* measure(
  context: BenchContext,
  { name: family, install }: Family,
  { rows, estimator, options = {}, timed = 'fit', peers }: Case,
  numThreads: number,
  title: string,
): AsyncGenerator<BenchRow> {
  context.log(`classical: ${title}`)
  const folder = mkdtempSync(join(tmpdir(), 'tutti-classical-'))
  const { signal } = context
  const start = (script: string, more: object, rest: Pick<Parameters<typeof PythonPeer.start>[0], 'install' | 'command'>) =>
    PythonPeer.start({
      script: join(context.dir, script),
      args: [folder, JSON.stringify({ ...more, timed, threads: numThreads })],
      threads: numThreads,
      signal,
      ...rest,
    })
  try {
    await writeRows(rows, folder)
    const own = await start('fit.mjs', { estimator, options }, { install: '', command: [process.execPath] })
    if ('missing' in own) throw new Error(own.missing)
    for (const [peerName, { make, options: theirs = {} }] of Object.entries(peers)) {
      const peer = await start('peers/fit.py', { family, make, options: theirs }, { install })
      const last: { ours?: PythonAnswer; theirs?: PythonAnswer } = {}
      const ours = async (): Promise<number> => {
        last.ours = await own.round(1)
        return last.ours.seconds_per_iteration * 1000
      }
      const other = async (): Promise<number> => {
        last.theirs = await (peer as PythonPeer).round(1)
        return last.theirs.seconds_per_iteration * 1000
      }
      const isMissing = 'missing' in peer
      const measured = await interleave(ours, isMissing ? undefined : other, context.rounds ?? (context.quick ? 3 : 5))
      yield { case: title, unit: 'ms', ...measured, peerName, note: isMissing ? peer.missing : describe(last) }
      if (isMissing) continue
      seen = { ...seen, ...peer.versions }
      await peer.close()
    }
    await own.close()
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

/** `quality 0.849, theirs 0.848; 0.91 of its memory` */
function describe({ ours, theirs }: { readonly ours?: PythonAnswer; readonly theirs?: PythonAnswer }): string {
  const quality = [ours, theirs].map((answer) => Number(answer?.['quality']).toPrecision(5))
  const memory = Number(ours?.['peak_bytes']) / Number(theirs?.['peak_bytes'])
  return `quality ${quality[0]}, theirs ${quality[1]}; ${memory.toFixed(2)} of its memory`
}
