/** A coordinator in this process, and a process for each site. */
import { execFile } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { type Dataset, openGroup, type TrainedModel } from 'tutti'
import type { BenchRow } from '../../dist/experiments/bench/bench.js'
import { formGroup, startSites } from '../../dist/sites/local-group.js'
import { target } from './rows.ts'

const program = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url))

/** Starts a site for each file. All offer it as the table `rows`. @param where - The address of the broker */
export async function runSites(folder: string, files: readonly string[], ranges = {}, where?: { address: string; listen: string }) {
  const columns = readFileSync(files[0]!, 'utf8').split('\n', 1)[0].split(',')
  const sites = files.map((file, at) => [`site-${at}`, { tables: { rows: { file, columns, ranges } }, approve: false }] as const)
  const local = await formGroup(mkdtempSync(join(folder, 'group-')), new Map(sites), new AbortController().signal, where)
  const running = startSites(local, program)
  return { ...local, open: () => openGroup(local.name, { home: local.home, onNote() {} }), [Symbol.dispose]: running[Symbol.dispose] }
}

/** The sites connect to `relayPort`, which must forward to `port`. Returns the table of all files, and the means to end the group. */
export async function startGroup({ folder, files, port, relayPort }: { folder: string; files: string[]; port: number; relayPort: number }) {
  const sites = await runSites(folder, files, {}, { address: `127.0.0.1:${relayPort}`, listen: `127.0.0.1:${port}` })
  const group = await sites.open()
  function close() {
    sites[Symbol.dispose]()
    return group.close()
  }
  return { table: await group.table('rows', { target, test: 0 }), [Symbol.asyncDispose]: close }
}

/** Trains a model with a command of the coordinator, and returns its accuracy on the file `test`, in percent. */
export async function accuracyOfCommand({ home }: { readonly home: string }, command: readonly string[], test: string): Promise<number> {
  const out = mkdtempSync(join(home, 'run-'))
  const tutti = (...args: string[]) =>
    promisify(execFile)(process.execPath, [program, ...args, '--target', target, '--json'], { env: { ...process.env, TUTTI_HOME: home } })
  await tutti(...command, '--out', out)
  return 100 * JSON.parse((await tutti('evaluate', out, test)).stdout).accuracy
}

/** A row that compares two scores in percent. */
export function compared(title: string, ours: number, peer: number, { unit = '% correct', peerName = 'pooled rows' } = {}): BenchRow {
  return { case: title, unit, ours, peer, peerName, ratio: ours / peer, spread: 0 }
}

/** A temporary folder. */
export function scratchFolder(): Disposable & { readonly path: string } {
  const path = mkdtempSync(join(tmpdir(), 'tutti-sites-'))
  return { path, [Symbol.dispose]: () => rmSync(path, { recursive: true, force: true, maxRetries: 5 }) }
}

export async function accuracyOf(model: Pick<TrainedModel, 'predictRows'>, rows: Dataset): Promise<number> {
  const predicted = await model.predictRows(rows)
  return predicted.filter(({ prediction }, row) => prediction === rows.classes![rows.target!.values[row]!]).length / rows.rows
}
