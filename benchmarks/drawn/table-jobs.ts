/** The jobs of one estimator: the commands, and one further use of the model. */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { cached } from '../jobs/tables.ts'
import { type DrawnTable, drawTable, drawUse, type Learner } from './draw.ts'
import { type Job, type Place, script, tutti } from './job.ts'

const explainedRows = '1000'

const execute = ([program, ...args]: readonly string[]) => execFileSync(program!, args)

function shapeOf({ rows, numbers, categories, texts, format }: DrawnTable): string {
  const others = [categories > 0 && `${categories} of categories`, texts > 0 && 'one of texts'].filter(Boolean)
  const columns = (numbers + categories + texts).toLocaleString('en')
  return `${rows.toLocaleString('en')} × ${columns}${others.length > 0 ? ` (${others.join(', ')})` : ''}, ${format}`
}

export function* tableJobs(learner: Learner, place: Place): Generator<Job> {
  const { seed, quick, out } = place
  const table = drawTable(learner, seed, quick)
  const name = `rows.${table.format}`
  const write = (folder: string) => execute(script(place, 'write_table.py', JSON.stringify(table), join(folder, name)))
  const file = join(cached(`drawn-${Object.values(table).join('-')}`, place, write), name)
  const model = join(out, 'model')
  const peer = (use: string, input = file): string[] => script(place, 'with_polars.py', use, learner.id, input, out)
  const titleOf = (use: string): string => `${use} ${learner.id}, ${shapeOf(table)}`
  const command = (use: string, ...args: string[]): Job => ({
    title: titleOf(use),
    ours: tutti(place, use, ...args, '--workers', '2'),
    peer: peer(use),
  })

  const target = learner.learns === 'nothing' ? [] : ['--target', 'y']
  const options = learner.options?.flatMap((option) => ['--set', option]) ?? []
  yield command('fit', file, ...target, '--estimator', learner.id, ...options, '--no-refit', '--force', '--json', '--out', model)
  yield command('predict', model, file, '-o', join(out, 'tutti.parquet'))
  if (learner.learns !== 'nothing') yield command('evaluate', model, file, '--json', '--out', join(out, 'scores'))

  const use = drawUse(learner, seed)
  if (use === 'explain') return yield command(use, model, file, '--rows', explainedRows, '-o', join(out, 'tutti.parquet'))
  execute(peer('records'))
  const records = join(out, 'records.json')
  const client = (server: readonly string[]): string[] => script(place, 'client.ts', records, ...server)
  yield use === 'serve'
    ? { title: titleOf(use), ours: client(tutti(place, 'serve', model, '--port')), peer: client(peer(use)) }
    : { title: titleOf(use), ours: script(place, 'library.ts', use, model, records), peer: peer(use, records) }
}
