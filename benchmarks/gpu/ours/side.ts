/** What tutti's scripts share. `../side-process.ts` describes their messages. */
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { gpuCases } from '../cases.ts'
import { caseFolder } from '../files/case-folder.ts'
import type { Report } from '../side-process.ts'

/** The flags of a script that also runs by hand. */
export const sideFlags = { quick: { type: 'boolean' }, 'in-turns': { type: 'boolean' } } as const

/** @param given - The folder of a case, or its name */
export function folderOf(given = '', quick = false): string {
  if (existsSync(join(given, 'case.json'))) return given
  const all = gpuCases(quick, 1)
  const found = all.find(({ name }) => name === given)
  if (found) return caseFolder(found)
  throw new Error(`bench: unknown case '${given}' — expected one of ${all.map(({ name }) => name).join(', ')}`)
}

export const report = (message: Report): void => console.log(JSON.stringify(message))

/** Resolves when all other processes of the benchmark are paused. */
export async function waitForTurn(): Promise<void> {
  const lines = createInterface({ input: process.stdin })
  const answered = Promise.race([once(lines, 'line'), once(lines, 'close')])
  console.log(JSON.stringify({ wantsTurn: true }))
  await answered
  lines.close()
}

/** The other processes may still have kernels in the GPU's queue when a turn begins. */
export const settleMs = 300
