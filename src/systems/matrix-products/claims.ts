import { bytesSent, type Claim, type ClaimBench, type Trial } from '../claim.ts'
import { defineClaim } from '../define-claim.ts'
import { derivedProperty, sameResult } from '../shared/claims/same-result.ts'

const sameProduct = (workers: number): Claim => ({
  text: 'the product is the same as with one worker, up to rounding',
  ...derivedProperty('only the order of the additions differs'),
  measure: sameResult({ own: { workers, fabric: 'virtual' }, other: { workers: 1 }, baseline: 'one worker, in float32', atMost: 1e-5 }),
})

/** The bytes that one worker sends on average, in MB. */
async function megabytesOf({ run }: ClaimBench, trial: Trial & { readonly workers: number }): Promise<number> {
  return bytesSent(await run({ fabric: 'virtual', ...trial })) / trial.workers / 1e6
}

export const matrixProducts: Readonly<Record<string, readonly Claim[]>> = {
  'mm-summa': [
    {
      text: 'it is scalable: if each worker keeps the same amount of work, its communication hardly grows with the number of workers',
      ...derivedProperty('a worker sends a share of 1 − 1/√p of a fixed amount'),
      async measure(bench) {
        const [few, many] = [await megabytesOf(bench, { workers: 16, rows: 1024 }), await megabytesOf(bench, { workers: 64, rows: 2048 })]
        return {
          baseline: '16 workers; each worker computes 128 × 128 elements in both runs',
          measured: `${many.toFixed(2)} MB per worker with 64 workers against ${few.toFixed(2)} MB`,
          expected: 'at most 1.2 times as much',
          holds: many <= 1.2 * few,
        }
      },
    },
    sameProduct(6),
  ],
  'mm-cannon': [
    {
      text: 'the communication of each worker falls with the square root of the number of workers',
      ...derivedProperty('√p shifts of blocks with 1/p of the elements'),
      async measure(bench) {
        const [few, many] = [await megabytesOf(bench, { workers: 16 }), await megabytesOf(bench, { workers: 64 })]
        return {
          baseline: '16 workers with the same matrices',
          measured: `${many.toFixed(2)} MB per worker with 64 workers against ${few.toFixed(2)} MB`,
          expected: 'at most 0.55 times as much',
          holds: many <= 0.55 * few,
        }
      },
    },
    sameProduct(9),
  ],
  'mm-25d': [
    defineClaim({
      text: 'c copies of the matrices reduce the communication of Cannon’s algorithm by a factor of √c',
      source: 'abstract',
      isUnconfirmed: true,
      explanation: 'Our count includes making the copies and adding their products, which is negligible only on much larger grids.',
      setup: '4 copies on 256 workers',
      baseline: 'mm-cannon on the same workers',
      control: { name: 'mm-cannon', system: 'mm-cannon' },
      seeds: 1,
      isCounted: true,
      figures: { saving: { says: '# times fewer bytes than mm-cannon', above: 1, atLeast: 2 } },
      async observe({ own, run }) {
        const trial = { fabric: 'virtual', workers: 256 } as const
        const [layered, flat] = [await own.run({ ...trial, systemOptions: { layers: 4 } }), await run({ ...trial, system: 'mm-cannon' })]
        return { saving: bytesSent(flat) / bytesSent(layered) }
      },
    }),
    sameProduct(8),
  ],
}
