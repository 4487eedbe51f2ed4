/**
 * The folder from which all sides read a case.
 *
 *   case.json                   the case
 *   features.bin, target.bin    the rows whose steps are timed
 *   model/                      a model in the format of transformers
 *   prompts.json                the prompts for generation
 *   train.jsonl                 the rows of a whole command, or train_batch.bin and test_batch.bin
 */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { cacheFolder } from '../../../dist/experiments/bench/bench.js'
import { type GpuCase, imageScale } from '../cases.ts'
import { cifarRecords, promptLines, stepRows } from './random-rows.ts'
import { seeded } from './random.ts'
import { randomText } from './words.ts'
import { writeModel } from './write-model.ts'

/** Contains the folders of the cases, and the logs. */
export const workFolder = (): string => join(cacheFolder(), 'bench', 'gpu')

/** Writes the folder, unless an earlier call has written it for the same sizes. */
export function caseFolder(each: GpuCase): string {
  const json = JSON.stringify({ ...each, imageScale })
  const folder = join(workFolder(), `${each.name}-${createHash('sha256').update(json).digest('hex').slice(0, 8)}`)
  if (existsSync(join(folder, 'case.json'))) return folder
  mkdirSync(folder, { recursive: true })
  const write = (name: string, content: string | NodeJS.ArrayBufferView): void => writeFileSync(join(folder, name), content)
  const rng = seeded(1)
  const { config, command, generation, ids = 0 } = each
  const { features, target } = stepRows(each, rng)
  write('features.bin', features)
  write('target.bin', target)
  if (config) writeModel(join(folder, 'model'), config, rng)
  if (generation) {
    const prompts = Array.from({ length: Math.max(...generation.prompts) }, () => randomText(generation.promptTokens, ids, rng))
    write('prompts.json', JSON.stringify(prompts))
  }
  if (command && each.rowKind === 'image') {
    write('train_batch.bin', cifarRecords(command.rows, rng))
    write('test_batch.bin', cifarRecords(command.testRows, rng))
  } else if (command) write('train.jsonl', promptLines(command.rows + command.testRows, each, rng))
  // This file comes last, because it marks the folder as complete.
  write('case.json', json)
  return folder
}

export const readCase = (folder: string): GpuCase => JSON.parse(readFileSync(join(folder, 'case.json'), 'utf8')) as GpuCase
