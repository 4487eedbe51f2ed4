/** The environment variables that choose what is measured. README.md lists them. */
import { TuttiError } from 'tutti'
import { type GpuCase, gpuCases, type Side, sides } from './cases.ts'

/** `step` also gives the rows for memory. */
export const kinds = ['step', 'generation', 'start', 'command'] as const
export type Kind = (typeof kinds)[number]

export interface Settings {
  readonly quick: boolean
  readonly cases: readonly GpuCase[]
  readonly kinds: readonly Kind[]
  readonly sides: readonly Side[]
  /** The time for which each side's steps are timed. */
  readonly timedSeconds: number
  /** The longest time that a process may run. Its pauses do not count. */
  readonly timeoutSeconds: number
  /** An earlier result, which supplies the baselines that are not measured. */
  readonly baselinesFile: string | undefined
}

/** @throws {TuttiError} CONFIG for an unknown name, or a number that is not positive */
export function readSettings(quick: boolean): Settings {
  const all = gpuCases(quick, positive('TUTTI_BENCH_SCALE', 1))
  const names = chosen(
    'TUTTI_BENCH_MODELS',
    all.map(({ name }) => name),
  )
  return {
    quick,
    cases: all.filter(({ name }) => names.includes(name)),
    kinds: chosen('TUTTI_BENCH_KINDS', kinds),
    sides: chosen('TUTTI_BENCH_SIDES', sides),
    timedSeconds: positive('TUTTI_BENCH_SECONDS', quick ? 0.3 : 1.5),
    timeoutSeconds: positive('TUTTI_BENCH_TIMEOUT', 300),
    baselinesFile: process.env['TUTTI_BENCH_BASELINES'] || undefined,
  }
}

function chosen<Name extends string>(variable: string, known: readonly Name[]): readonly Name[] {
  const given = process.env[variable] ? process.env[variable].split(',') : known
  const unknown = given.find((name) => !known.includes(name as Name))
  if (unknown !== undefined)
    throw new TuttiError('CONFIG', `bench: unknown name '${unknown}' in ${variable} — expected some of ${known.join(',')}`)
  return known.filter((name) => given.includes(name))
}

function positive(variable: string, usual: number): number {
  const value = Number(process.env[variable] || usual)
  if (value > 0) return value
  throw new TuttiError('CONFIG', `bench: ${variable} cannot be used — expected a number above 0, got ${process.env[variable]}`)
}
