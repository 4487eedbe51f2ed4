// Runs tutti in its own process, like the baselines: fit.mjs FOLDER { estimator, options, timed, threads }, then `run TIMES` on stdin.
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { data, explain } from 'tutti'
import { peakBytes } from '../../dist/experiments/bench/bench.js'

const [folder, text] = process.argv.slice(2)
const { estimator, timed, threads: workers } = JSON.parse(text)
const bytes = (name) => readFileSync(join(folder, name)).buffer

const sets = Object.entries(JSON.parse(readFileSync(join(folder, 'rows.json'), 'utf8'))).map(([set, { rows, width, sparse, target }]) => {
  const y = target && { target: target === 'classes' ? new Int32Array(bytes(`${set}-y`)) : new Float32Array(bytes(`${set}-y`)) }
  const [starts, columns] = sparse ? ['starts', 'columns'].map((name) => new Int32Array(bytes(`${set}-${name}`))) : []
  if (sparse) return [set, data.fromSparse({ starts, columns, values: new Float32Array(bytes(`${set}-values`)), width, ...y })]
  const unlabelled = target === 'classes' ? 'keep' : 'error'
  return [set, data.fromArrays({ features: new Float32Array(bytes(`${set}-x`)), shape: [rows, width], unlabelled, ...y })]
})
const { fit, test = fit } = Object.fromEntries(sets)

const classes = await import('tutti')
// Estimators among the options are written as `{ kind, options }`.
const built = JSON.parse(text, (_, value) => (value?.kind ? new classes[value.kind](value.options) : value)).options
const learn = () => new classes[estimator](built).fit(fit, { workers })
const texts = existsSync(join(folder, 'texts.json')) ? JSON.parse(readFileSync(join(folder, 'texts.json'), 'utf8')) : undefined
/** The quality of a transformer is the sum of the squares of its output, which shows that both sides compute the same. */
const squaresOf = ({ features }) => (data.sparseOf(features) ?? features).values.reduce((sum, value) => sum + value * value, 0)
let model = timed.startsWith('fit') ? undefined : await learn()
for await (const line of createInterface({ input: process.stdin })) {
  const times = Number(line.split(' ')[1])
  let itemsets
  const start = performance.now()
  for (let i = 0; i < times; i++) {
    if (timed === 'predict') await model.predict(test, { workers })
    else if (timed === 'explain') await explain(model, data.take(test, 500), { background: data.take(fit, 100), workers })
    else if (timed === 'fitTransform') model = new classes[estimator](built).fitTransform(texts ?? fit)
    else model = await learn()
    // The list of itemsets is built when it is read.
    itemsets = model.itemsets_?.length
  }
  const seconds = (performance.now() - start) / 1000 / times
  const explained = model.explainedVarianceRatio_?.reduce((a, b) => a + b, 0)
  const inFirstCluster = model.score ? undefined : model.labels_?.filter((label) => label === 0).length
  const squares = timed === 'fitTransform' ? squaresOf(model) : undefined
  const quality = itemsets ?? squares ?? explained ?? model.inertia_ ?? model.lowerBound_ ?? inFirstCluster ?? (await model.score(test))
  console.log(JSON.stringify({ seconds_per_iteration: seconds, quality, peak_bytes: peakBytes() }))
}
process.exit()
