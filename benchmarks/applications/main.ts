/** The score and the time of each application with its defaults, on public datasets. */
import { execFile } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { type BenchContext, type BenchRow, cacheFolder } from '../../dist/experiments/bench/bench.js'
import { joinRecordings } from './join-recordings.ts'

interface Task {
  readonly title: string
  readonly dataset: string
  /** The arguments of the command that trains. */
  readonly command: string
  /** The test rows for `tutti evaluate`. Without them, the score is that of the rows that the command holds out. */
  readonly test?: string
  /** The field of the score in the JSON of the last command, and its title. */
  readonly score: readonly [field: string, title: string]
  readonly prepare?: (folder: string) => void
}

const wordErrors = ['wordErrorRate', 'word error rate'] as const

const tasks: readonly Task[] = [
  { title: 'spoken words', dataset: 'spoken-digits', command: 'run --data train', test: 'test', score: ['accuracy', 'accuracy'] },
  {
    title: 'transcripts of one digit',
    dataset: 'spoken-digits',
    command: 'run --data train.csv --target text --task text',
    test: 'test.csv',
    score: wordErrors,
  },
  {
    title: 'transcripts of two to five digits',
    dataset: 'spoken-digits',
    prepare: joinRecordings,
    command: 'run --data joined/train.csv --task text',
    test: 'joined/test.csv',
    score: wordErrors,
  },
  { title: 'masks', dataset: 'cell-masks', command: 'run --data train.csv', test: 'test.csv', score: ['meanIou', 'mean IoU'] },
  {
    title: 'boxes',
    dataset: 'blood-boxes',
    command: 'run --data train.json',
    test: 'test.json',
    score: ['meanAp50', 'mean AP at IoU 0.5'],
  },
  { title: 'ranking', dataset: 'ranking', command: 'fit train.libsvm --task ranking', test: 'test.libsvm', score: ['ndcg10', 'NDCG@10'] },
  { title: 'classes of nodes', dataset: 'friends', command: 'run --data nodes.csv --edges edges.csv', score: ['finalMetric', 'accuracy'] },
  { title: 'new links', dataset: 'friends', command: 'fit edges.csv --task links', score: ['rocAuc', 'ROC AUC'] },
]

const roots = [...(process.env['TUTTI_DATA']?.split(delimiter) ?? []), 'data', '../shared/data', cacheFolder()]
const start = promisify(execFile)

export const threads = '2 workers'

export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  for (const task of tasks) {
    const name = `applications/${task.dataset}.tar.gz`
    const archive = roots.map((root) => resolve(root, name)).find((path) => existsSync(path))
    if (archive === undefined) context.log(`applications: ${task.title} is left out (put ${name} below a folder of TUTTI_DATA)`)
    else yield context.kept.find((row) => row.case === task.title) ?? (await measure(task, archive, context))
  }
}

async function measure(task: Task, archive: string, { dir, quick, signal, log }: BenchContext): Promise<BenchRow> {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-applications-'))
  const cwd = join(folder, task.dataset)
  async function tutti(line: string): Promise<Record<string, number>> {
    const args = [join(dir, '../../dist/cli/main.js'), ...line.split(' '), '--json']
    return JSON.parse((await start(process.execPath, args, { cwd, signal })).stdout) as Record<string, number>
  }
  try {
    await start('tar', ['-xzf', archive, '-C', folder], { signal })
    task.prepare?.(cwd)
    const shortened = task.command.startsWith('run') ? ' --steps 20' : ' --estimator decision-tree'
    const started = performance.now()
    const trained = await tutti(`${task.command} --workers 2 --out model${quick ? shortened : ''}`)
    const seconds = ((performance.now() - started) / 1000).toFixed(0)
    const scores = task.test === undefined ? trained : await tutti(`evaluate model ${task.test}`)
    const [field, unit] = task.score
    log(`applications: ${task.title}: ${unit} ${scores[field]!.toFixed(3)} after ${seconds} s`)
    const note = `${task.dataset}, ${seconds} s`
    return { case: task.title, unit, ours: scores[field]!, peer: null, peerName: 'no baseline', ratio: null, spread: 0, note }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}
