/** The processes that the benchmark starts. */
import { join } from 'node:path'
import type { GpuCase, Side } from './cases.ts'
import type { Kind, Settings } from './settings.ts'

/** One side of one measurement. */
export interface Job {
  readonly of: GpuCase
  readonly kind: Kind
  readonly side: Side
}

/** The sides that a measurement has. It has none if the case lacks this kind. */
export function sidesOf(each: GpuCase, kind: Kind): readonly Side[] {
  if (kind === 'step') return each.sides
  if (kind === 'command') return each.command ? ['tutti', 'eager', 'compile'] : []
  const applies = kind === 'start' ? each.name === 'gpt2' : each.generation !== undefined
  return applies ? ['tutti', 'eager'] : []
}

export function chosenJobs({ cases, kinds, sides }: Settings): Job[] {
  const all = cases.flatMap((each) => kinds.flatMap((kind) => sidesOf(each, kind).map((side) => ({ of: each, kind, side }))))
  return all.filter(({ side }) => sides.includes(side))
}

export const nameOf = ({ of, kind, side }: Job): string => `${of.name}-${kind}-${side}`

/** The time of such a job includes its start, so it runs alone, after a short run that has filled the caches. */
export const runsAlone = ({ kind }: Job): boolean => kind === 'start' || kind === 'command'

export interface Places {
  /** The folder of the case. */
  readonly folder: string
  /** The folder in which a whole command saves its model. */
  readonly out: string
}

/** @param isShort - Whether a whole command only fills the caches */
export function commandOf({ of, kind, side }: Job, { folder, out }: Places, settings: Settings, isShort: boolean): string[] {
  const limit = isShort ? ['--steps', '4'] : []
  const timing = kind === 'start' ? ['--first-step'] : ['--seconds', String(settings.timedSeconds)]
  const isText = of.config !== undefined
  if (side === 'tutti') {
    if (kind === 'generation') return ours('generate', folder, '--in-turns')
    if (kind !== 'command') return ours('train', folder, '--in-turns', ...timing)
    if (!isText) return ours('cifar', folder, '--out', out, ...limit)
    const cli = join(import.meta.dirname, '../../dist/cli/main.js')
    const inputs = ['--data', join(folder, 'train.jsonl'), '--model', join(folder, 'model')]
    return [process.execPath, cli, 'run', ...inputs, '--adapt', String(of.rank), '--device', 'gpu', '--out', out, ...limit]
  }
  const common = [folder, ...(settings.quick ? ['--allow-cpu'] : [])]
  if (side === 'jax') return peer('jax_steps', ...common, ...timing)
  if (kind === 'generation') return peer('torch_generate', ...common)
  if (kind !== 'command') return peer('torch_steps', ...common, '--mode', side, ...timing)
  return peer(isText ? 'torch_llama' : 'torch_cifar', ...common, '--mode', side, '--out', out, ...limit)
}

const ours = (script: string, ...args: string[]): string[] => [process.execPath, join(import.meta.dirname, `ours/${script}.ts`), ...args]

function peer(script: string, ...args: string[]): string[] {
  return [process.env['TUTTI_PYTHON'] || 'python3', '-u', join(import.meta.dirname, `peers/${script}.py`), ...args]
}

/** JAX would otherwise reserve most of the GPU's memory. */
export const environment = { HF_HUB_OFFLINE: '1', HF_HUB_DISABLE_PROGRESS_BARS: '1', XLA_PYTHON_CLIENT_PREALLOCATE: 'false' }
