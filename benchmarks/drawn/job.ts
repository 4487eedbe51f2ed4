import { join } from 'node:path'
import type { BenchContext } from '../../dist/experiments/bench/bench.js'
import { python } from '../jobs/python.ts'
import type { Score } from '../jobs/timing.ts'

export type Side = 'ours' | 'peer'

/** The same work as two commands. */
export interface Job extends Readonly<Record<Side, readonly string[]>> {
  readonly title: string
  /** Scores the files that a command has written. */
  readonly scoreOf?: (side: Side) => Score
}

/** `out` is the folder for models and predictions. */
export type Place = BenchContext & { readonly seed: number; readonly out: string }

export const tutti = ({ dir }: Place, ...args: string[]): string[] => [process.execPath, join(dir, '../../dist/cli/main.js'), ...args]

export const script = ({ dir }: Place, name: string, ...args: string[]): string[] =>
  name.endsWith('.py') ? [python, join(dir, 'peers', name), ...args] : [process.execPath, join(dir, name), ...args]
