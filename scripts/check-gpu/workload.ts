/** `tutti run --workload` on made-up rows, and predictions for a workload: `node workload.ts ID [--predict FOLDER] FLAGS`. It prints JSON. */
import { parseArgs } from 'node:util'
import { data, loadModel, runWorkload, workloads } from 'tutti'
import { standInFor } from './made-up.ts'

const text = { type: 'string' } as const
const options = { steps: text, out: text, resume: text, device: text, predict: text }
const { values: flags, positionals } = parseArgs({ options, allowPositionals: true })
const workload = workloads[positionals[0]]
const rows = (await standInFor(workload.data))?.() ?? (await data.load(workload.data as data.DatasetId, workload.dataOptions))
const device = flags.device === 'gpu' ? 'gpu' : 'cpu'

if (flags.predict === undefined) {
  const folder = { out: (flags.out ?? flags.resume)!, ...(flags.resume && { resume: flags.resume }) }
  const { summary } = await runWorkload(workload.id, { device, until: { steps: Number(flags.steps) }, ...folder }, {}, rows)
  console.log(JSON.stringify(summary))
} else {
  await using model = loadModel(flags.predict)
  const { values } = await model.predict(data.take(rows.test!, 20), { device })
  console.log(JSON.stringify([...values.subarray(0, 10_000)]))
}
