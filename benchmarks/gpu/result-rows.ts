/** Turns the outcomes of the sides into rows. A side without a figure has the value 0 or null, and the note says why. */
import type { BenchRow } from '../../dist/experiments/bench/bench.js'
import type { GpuCase, Side } from './cases.ts'
import type { Job } from './jobs.ts'
import type { Kind } from './settings.ts'
import type { Outcome } from './side-process.ts'

const sideNames: Readonly<Record<Side, string>> = {
  tutti: 'tutti',
  eager: 'eager PyTorch',
  compile: 'torch.compile',
  graph: 'CUDA graph',
  jax: 'JAX',
}

interface Measure {
  readonly title: string
  readonly unit: string
  /** The name of the figure in an outcome. */
  readonly figure: string
  readonly isRate?: true
}

function measuresOf({ generation }: GpuCase, kind: Kind, baseline: Side): Measure[] {
  if (kind === 'start') return [{ title: 'first step', unit: 's', figure: 'firstReportSeconds' }]
  if (kind === 'command') return [{ title: 'whole command', unit: 's', figure: 'exitSeconds' }]
  if (kind === 'generation')
    return generation!.prompts.map((count) => ({
      title: `generation for ${count} ${count === 1 ? 'prompt' : 'prompts'}`,
      unit: 'tokens/s',
      figure: `tokensPerSecond${count}`,
      isRate: true,
    }))
  const step = { title: 'step', unit: 'ms/step', figure: 'stepMs' }
  return baseline === 'eager' ? [step, { title: 'peak memory', unit: 'MiB', figure: 'peakMiB' }] : [step]
}

/**
 * The rows that compare tutti with one baseline. The outcome of a side that was not chosen is undefined.
 * @param earlier - Rows that supply a baseline that was not chosen
 */
export function resultRows(
  baseline: Job,
  ours: Outcome | undefined,
  theirs: Outcome | undefined,
  earlier: readonly BenchRow[],
): BenchRow[] {
  const { of, kind, side } = baseline
  const peerName = sideNames[side]
  return measuresOf(of, kind, side).flatMap(({ title, unit, figure, isRate }) => {
    const name = `${of.name}, ${title}`
    const kept = theirs ? undefined : earlier.find((row) => row.case === name && row.peerName === peerName && row.peer !== null)
    // Without any baseline, one row for tutti is enough.
    if (!theirs && !kept && (side !== 'eager' || !ours)) return []
    const [own, peer] = [ours?.figures[figure] ?? 0, theirs?.figures[figure] ?? kept?.peer ?? null]
    const ratio = own > 0 && peer !== null ? (isRate ? own / peer : peer / own) : null
    const notes = [
      own === 0 && whyMissing('tutti', ours),
      peer === null && whyMissing(peerName, theirs),
      kept && 'baseline from an earlier call',
      ours?.remark,
      theirs?.remark,
      ours && theirs && crossCheck(kind, ours, theirs),
    ]
    const note = notes.filter(Boolean).join('; ')
    return { case: name, unit, ours: own, peer, peerName, ratio, spread: 0, ...(note && { note }) }
  })
}

function whyMissing(name: string, outcome: Outcome | undefined): string {
  if (outcome === undefined) return `${name} was not run`
  return outcome.error === undefined ? `${name} reports no figure` : `${name} failed: ${outcome.error}`
}

/** Shows whether both sides have done the same work. The parameters may differ slightly, because PyTorch's LSTM has two biases. */
function crossCheck(kind: Kind, { figures: ours }: Outcome, { figures: theirs }: Outcome): string | undefined {
  const both = (name: string, digits: number): string =>
    `${name} ${[ours, theirs].map((each) => each[name]?.toFixed(digits) ?? '?').join(' / ')}`
  if (kind === 'command') return `${both('steps', 0)}, ${both('score', 2)}`
  return Math.abs(ours['parameters'] / theirs['parameters'] - 1) > 0.005 ? `different models: ${both('parameters', 0)}` : undefined
}
