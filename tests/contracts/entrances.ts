/** Sends rows to a model through the library, the server and the commands. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect } from 'vitest'
import { type LoadedModel, load, type Prediction, TrainedModel } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { serve } from '../cli/start-server.ts'
import { tempFolder } from '../temp-folder.ts'

export type Row = Record<string, unknown>
export type Outcome = { answers?: unknown[]; notes?: string[]; error?: string }

/** Writes rows and models to a temporary folder. Each function returns the path. */
export function rowFiles(folder: string) {
  const home = tempFolder(folder)
  const at = (name: string): string => join(home, name)
  function write(name: string, text: string): string {
    writeFileSync(at(name), text)
    return at(name)
  }
  return {
    at,
    jsonLines: (rows: readonly unknown[]): string => write('new.jsonl', rows.map((row) => JSON.stringify(row)).join('\n')),
    json: (rows: readonly unknown[]): string => write('new.json', JSON.stringify(rows)),
    csv(rows: readonly Row[], name = 'new.csv'): string {
      const field = (cell: unknown): string => (String(cell).includes(',') ? `"${cell}"` : String(cell ?? ''))
      return write(name, [Object.keys(rows[0]!), ...rows.map((row) => Object.values(row).map(field))].join('\n'))
    },
    async made(name: string, ...args: string[]): Promise<string> {
      const { exitCode, stderr } = await tutti(...args, '--workers', '1', '--out', at(name))
      expect(exitCode, stderr).toBe(0)
      return at(name)
    },
    saved(name: string, model: { save(path: string): void }): string {
      model.save(at(name))
      return at(name)
    },
  }
}

export const command = async (...args: string[]) => JSON.parse((await tutti(...args, '--json')).stdout)

/** An error without the names of its command and its file. */
export const plain = (message: string): string => message.replaceAll(/^\w+: | of new\.\w+, counted from 0,?/g, '')

/** Opens a model in the library and in a server. @param tokens - The length of generated texts */
export function entrancesOf(make: () => Promise<string> | string, tokens?: number) {
  const flags = tokens ? ['--tokens', String(tokens)] : []
  let path: string
  let model: LoadedModel
  // The last digits of a network's answers depend on the size of its batch, so all entrances get that of the server.
  const isNetwork = (): boolean => model instanceof TrainedModel
  let server: Awaited<ReturnType<typeof serve>>
  beforeAll(async () => {
    path = await make()
    model = await load(path)
    server = await serve(path, ...flags)
    return () => void server.child.kill('SIGKILL')
  })
  function outcomeOf({ error, predictions, notes = [] }: ReturnType<typeof JSON.parse>): Outcome {
    if (error) return { error: plain(error.message ?? error) }
    const answerOf = ({ classes, values, forecast, text, labels, rank }: ReturnType<typeof JSON.parse>) =>
      classes
        ? { prediction: classes[0].class, probability: classes[0].probability }
        : { prediction: forecast ?? text ?? labels?.join(';') ?? values[0], rank }
    return { answers: predictions.map(answerOf), notes }
  }
  return {
    async library(rows: readonly unknown[]): Promise<Outcome> {
      const notes: string[] = []
      return model
        .predictRows(rows as Row[], {
          onNote: (text) => notes.push(text),
          ...(isNetwork() && { batchSize: 16 }),
          ...(tokens && { tokens }),
        })
        .then(
          (all) => ({
            answers: all.map(({ prediction, probability, rank }: Prediction & { rank?: number }) => ({ prediction, probability, rank })),
            notes,
          }),
          (error: Error) => ({ error: plain(error.message) }),
        )
    },
    async served(rows: readonly unknown[]): Promise<Outcome> {
      const response = await server.post(rows)
      expect(response.status).toBe(response.error ? 400 : 200)
      return outcomeOf(response)
    },
    predicted: async (file: string) =>
      outcomeOf(await command('predict', path, file, ...flags, ...(isNetwork() ? ['--batch-size', '16'] : []))),
    run: (name: string, ...args: string[]) => command(name, path, ...args),
  }
}
