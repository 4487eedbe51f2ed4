/** Forecasts, rules and links. */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { mean } from '../../dist/experiments/bench/bench.js'
import { shellWord } from '../../src/base/text/shell-word.ts'
import { cached } from '../jobs/tables.ts'
import { drawShape, type OtherKind } from './draw.ts'
import { type Job, type Place, script, tutti } from './job.ts'

/** The rows of a CSV file without quotes. */
function rowsOf(file: string): Record<string, string>[] {
  const [names, ...lines] = readFileSync(file, 'utf8')
    .trim()
    .split('\n')
    .map((line) => line.split(','))
  return lines.map((fields) => Object.fromEntries(names!.map((name, at) => [name, fields[at]!])))
}

function forecastError(forecasts: string, future: string): number {
  const truth = new Map(rowsOf(future).map(({ shop, month, y }) => [`${shop} ${month}`, Number(y)]))
  return mean(rowsOf(forecasts).map(({ shop, month, forecast }) => Math.abs(Number(forecast) - truth.get(`${shop} ${month}`)!)))
}

export function otherJob(kind: OtherKind, place: Place): Job {
  const shape = drawShape(kind, place.seed, place.quick)
  const write = (folder: string) => {
    const [program, ...args] = script(place, 'write_other.py', JSON.stringify(shape), folder)
    execFileSync(program!, args)
  }
  const folder = cached(`drawn-${Object.values(shape).join('-')}`, place, write)
  const file = join(folder, 'rows.csv')
  const model = join(place.out, 'model')
  const written = (side: string): string => join(place.out, `${side}.csv`)
  const peer = script(place, 'other_jobs.py', kind, file, place.out)
  const fit = (...flags: string[]): string[] => tutti(place, 'fit', file, ...flags, '--workers', '2', '--force', '--out', model)
  const count = shape.count.toLocaleString('en')
  switch (kind) {
    case 'forecast': {
      const steps = [
        fit(...'--target y --time month --by shop --horizon 12'.split(' ')),
        tutti(place, 'predict', model, '-o', written('ours')),
      ]
      return {
        title: `forecast, ${count} series of ${shape.size} months, csv`,
        ours: ['sh', '-c', steps.map((words) => words.map(shellWord).join(' ')).join(' && ')],
        peer,
        scoreOf: (side) => ({ name: 'MAE', value: forecastError(written(side), join(folder, 'future.csv')) }),
      }
    }
    case 'rules':
      return {
        title: `rules, ${count} baskets of ${shape.size} items, csv`,
        ours: tutti(place, 'rules', '--data', file, '--basket', 'basket', '--item', 'item', '--workers', '2', '-o', written('ours')),
        peer,
        scoreOf: (side) => ({ name: 'rules', value: rowsOf(written(side)).length }),
      }
    case 'links':
      return {
        title: `links, ${count} nodes with about ${shape.size} edges each, csv`,
        ours: fit('--task', 'links', '--estimator', 'hist-gradient-boosting', '--no-refit', '--json'),
        peer,
      }
  }
}
