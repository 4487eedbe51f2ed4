import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import * as tutti from 'tutti'
import { type BenchContext, type BenchRow, interleave } from 'tutti/bench'

export const threads = 'chosen by auto'

const estimators = {
  'logistic-regression': tutti.LogisticRegression,
  'k-neighbors': tutti.KNeighborsClassifier,
  'random-forest': tutti.RandomForestClassifier,
  'hist-gradient-boosting': tutti.HistGradientBoostingClassifier,
  svm: tutti.SVC,
}

/** Compares the whole command with three fits plus 2 s. */
export async function* run({ dir, kept, log, quick, rounds = 3, signal }: BenchContext): AsyncGenerator<BenchRow> {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-fit-'))
  try {
    const file = join(folder, 'letters.csv')
    writeFileSync(file, letters(quick ? 2000 : 16_000))
    const rows = await tutti.data.readCsv(file, { target: 'letter' })
    const args = [join(dir, '../../dist/cli/main.js'), 'fit', file, '--target', 'letter', '--out', join(folder, 'run'), '--force']
    for (const [id, Estimator] of Object.entries(estimators)) {
      log(`fit: ${id}`)
      const command = () => secondsOf(() => promisify(execFile)(process.execPath, [...args, '--estimator', id], { signal }))
      const fit = () => new tutti.Pipeline(['auto', new Estimator()]).fit(rows, { workers: 'auto', signal })
      const limit = async () => 3 * (await secondsOf(fit)) + 2
      const earlier = kept.find((row) => row.case === id)
      yield earlier ?? { case: id, unit: 's', peerName: '3 fits + 2 s', ...(await interleave(command, limit, rounds)) }
    }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

/** A CSV text with 16 columns of integers. Each of the 26 classes has four clusters, which overlap with others. */
function letters(rows: number): string {
  let state = 1
  const uniform = (): number => {
    state = (state * 48_271) % 2_147_483_647
    return state / 2_147_483_647
  }
  const noise = (): number => 4 * (uniform() + uniform() + uniform() - 1.5)
  const names = Array.from({ length: 16 }, (_, at) => `x${at}`)
  const centres = Array.from({ length: 4 * 26 }, () => names.map(() => 12 + noise()))
  const lines = Array.from({ length: rows }, (_, row) => [
    ...centres[row % centres.length]!.map((centre) => Math.round(centre + 0.85 * noise())),
    String.fromCharCode(65 + (row % 26)),
  ])
  return [[...names, 'letter'], ...lines].join('\n')
}

async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const started = performance.now()
  await work()
  return (performance.now() - started) / 1000
}
