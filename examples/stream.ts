/**
 * Learns from a stream of deliveries whose rule changes on the way. Run it with `tutti exec examples/stream.ts`.
 *
 * The source is an async generator that never ends. A file, a Node stream or a message queue works in the same way.
 */
import { stream } from 'tutti'

/** A delivery is late if it is far. From row 20,000 on, the vans are slow too. */
async function* deliveries(): AsyncGenerator<object> {
  for (let row = 1; ; row++) {
    const [km, vehicle] = [((row * 7919) % 1000) / 10, ['bike', 'van', 'car'][row % 3]]
    const limit = vehicle === 'bike' || (vehicle === 'van' && row >= 20_000) ? 20 : 70
    yield { km, vehicle, late: km > limit }
  }
}

const run = await stream({
  source: deliveries(),
  target: 'late',
  onDrift: 'reset',
  rows: 40_000,
  onEvent: (event) => event.type === 'drift' && console.log(`drift at row ${event.row}`),
})

const [score, windowScore] = [run.score ?? 0, run.windowScore ?? 0]
console.log(`accuracy ${(100 * score).toFixed(1)} % on all ${run.rows} rows, ${(100 * windowScore).toFixed(1)} % on the last 1000`)
const [van] = await run.model.predictRows([{ km: 50, vehicle: 'van' }])
console.log(`a van for 50 km is late: ${van?.prediction}`)
if (run.drifts !== 1 || windowScore < 0.95 || van?.prediction !== 'true') process.exitCode = 1
