import { bytesSent, type ClaimBench } from '../claim.ts'

/** How many rows a peer-to-peer k-means labels otherwise than the central one from the same start, and what a peer sends in a step. */
export async function agreementWithCentral(
  { run }: ClaimBench,
  peers: number,
  systemOptions: Readonly<Record<string, unknown>> = {},
): Promise<{ readonly off: number; readonly bytes: number }> {
  const central = { system: 'km-lloyd', workers: 1 } as const
  const seeded = await run({ ...central, steps: 1, systemOptions: { untilMaxSteps: true } })
  const initialCenters = Array.from(seeded.learned['centers']?.values ?? [])
  const options = { extra: { initialCenters } }
  const all = await run({ ...central, steps: 50, systemOptions: { init: 'given' }, options })
  const many = await run({ fabric: 'virtual', workers: peers, steps: 50, systemOptions, options })
  const [labels, theirs] = [all.ofRows['labels'], many.ofRows['labels']]
  return {
    off: labels.filter((label, row) => label !== theirs[row]).length / labels.length,
    bytes: bytesSent(many) / peers / many.summary.steps,
  }
}
