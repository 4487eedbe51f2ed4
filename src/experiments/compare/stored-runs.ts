/** The runs in the folder of a comparison. Each record has a key, by which a resumed comparison finds it. */
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { DataError } from '../../base/errors.ts'
import type { RunConfig, RunRecord } from '../../engine/records/record.ts'
import { readConfig, readRun } from '../../engine/records/run-folder.ts'
import { comparisonFacts } from '../../engine/records/summary.ts'
import { asFirstConfig } from '../../stored/record.ts'

/**
 * The hash of everything that determines a run.
 * @param others - What the configuration lacks
 * @param files - The user's code for the system and the model
 */
export function keyOf(config: RunConfig, others: object, files: readonly string[]): string {
  const { id: _, startedAt: __, machine: ___, preflight, version: ____, ...rest } = config
  // Measured costs differ from one measurement to the next.
  const options = { ...rest.options, costs: undefined }
  const hash = createHash('sha256').update(JSON.stringify([{ ...rest, options }, preflight.steps, others]))
  for (const file of files) hash.update(readFileSync(file))
  return hash.digest('hex').slice(0, 24)
}

/** Finds ended runs by their keys, and folders for new ones. */
export class StoredRuns {
  readonly #out: string
  readonly #names = new Map<string, string>()
  /** The `programHash` of the stored runs of each system. */
  readonly #programs = new Map<string, Set<string>>()

  /** @param isResumed - Otherwise the folder counts as empty, so new runs replace those with the same name */
  constructor(out: string, isResumed: boolean) {
    this.#out = out
    const entries = isResumed && existsSync(out) ? readdirSync(out, { withFileTypes: true }) : []
    for (const { name } of entries.filter((entry) => entry.isDirectory())) {
      const config = readConfig(join(out, name))
      const key = config?.options && comparisonFacts(config).key
      if (key === undefined) continue
      this.#names.set(key, name)
      this.#programs.getOrInsertComputed(config!.system, () => new Set()).add(config!.programHash)
    }
  }

  /** The record of a planned run. Undefined if its run has not ended, or if its files are damaged. */
  find(plan: RunConfig, keyFor: (config: RunConfig) => string): RunRecord | undefined {
    const earlier = Array.from(this.#programs.get(plan.system) ?? [], (programHash) => asFirstConfig(plan, programHash) as RunConfig)
    const name = [plan, ...earlier]
      .values()
      .map((config) => this.#names.get(keyFor(config)))
      .find(Boolean)
    try {
      // Without its scores, a run would count as having missed its target.
      return name !== undefined && existsSync(join(this.#out, name, 'metrics.jsonl')) ? readRun(join(this.#out, name)) : undefined
    } catch (error) {
      if (error instanceof DataError) return undefined
      throw error
    }
  }

  /** The folder for a run. A number is added to `name` if that belongs to a run with other options. */
  folderFor(key: string, name: string): string {
    const taken = new Set(this.#names.values())
    let free = this.#names.get(key) ?? name
    for (let number = 2; !this.#names.has(key) && taken.has(free); number++) free = `${name}-${number}`
    this.#names.set(key, free)
    return join(this.#out, free)
  }
}
