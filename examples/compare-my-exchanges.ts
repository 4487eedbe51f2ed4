/** Compares two custom systems with `bsp`, on four virtual workers. Run it with `tutti exec examples/compare-my-exchanges.ts`. */
import { data, nn, optim, schedule, train } from 'tutti'
import ringGossip from './my-gossip.ts'
import topK from './my-top-k.ts'

const waveform = await data.load('waveform-21')
const table: Record<string, { accuracy: number; bytes: number }> = {}
for (const system of ['bsp', ringGossip, topK]) {
  const { config, final, traffic } = await train({
    model: nn.mlp([21, 64, 3]),
    data: waveform,
    optimizer: optim.sgd({ learningRate: 0.05, momentum: 0.9 }),
    schedule: schedule.cosine(),
    until: { epochs: 4 },
    system,
    workers: 4,
    fabric: 'virtual',
  })
  // The bytes of training, without those of evaluation.
  const bytes = traffic.links.reduce((sum, link) => sum + (link.phase === 'evaluate' ? 0 : link.bytes), 0)
  table[config.system] = { accuracy: Number(final['testAccuracy']!.toFixed(3)), bytes: Math.round(bytes / 4 / final.step) }
}
console.table(table)

const { bsp, 'ring-gossip': gossip, 'top-k': sparse } = table
const holds = sparse!.bytes < 0.5 * bsp!.bytes && Math.min(gossip!.accuracy, sparse!.accuracy) > bsp!.accuracy - 0.02
console.log(
  `${holds ? 'the claim holds' : 'the claim is missed'}: as accurate as bsp (within 0.02), top-k with less than half of its bytes`,
)
if (!holds) process.exitCode = 1
