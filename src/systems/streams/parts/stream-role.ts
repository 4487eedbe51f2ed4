/** The role of every worker in a system for streams: it gets the rows of each step from a dataset or from the driver. */
import { ConfigError } from '../../../base/errors.ts'
import type { StreamTask } from './block.ts'
import type { Outcome, Site, State, Task } from '../../../engine/roles/role.ts'
import { bookmarkName, type Question, type RawShape, type StepRows } from './live-rows.ts'
import { Prequential } from './prequential.ts'
import type { StreamCode, StreamOptions } from './stream-code.ts'

/** A worker reads about this many values of a dataset at once. */
const readValues = 2 ** 16

export function* runStream(id: string, code: StreamCode, site: Site<unknown, StreamOptions, { readonly live?: RawShape }>): Task<Outcome> {
  const { live } = site.input
  const categories = Array.from({ length: site.width }, (_, column) => site.categories[column] ?? 0)
  // An estimator that lists nominal columns must learn the same as its `partialFit`, which does not clip.
  const options = 'nominal' in site.input ? { ...site.options, clip: false } : site.options
  const stream = new Prequential(
    code,
    { ...site, options },
    live ?? { task: taskOfDataset(id, code, site), categories },
    live !== undefined,
  )
  if (live) yield* followDriver(stream, site)
  else yield* passOverDataset(stream, site)
  return { state: yield* stream.model() }
}

function taskOfDataset(id: string, { tasks }: StreamCode, { classes, data }: Site): StreamTask {
  const given = data.targetWidth !== 1 ? undefined : classes > 0 ? 'classification' : 'regression'
  const task = tasks.find((each) => each === given || each === 'clustering' || each === 'anomalies')
  if (task) return task
  throw new ConfigError(`${id}: the target does not suit the system — expected one for ${tasks.join(' or ')}, got ${given ?? 'none'}`)
}

function* passOverDataset(stream: Prequential, site: Site<unknown, StreamOptions>): Task {
  const { width, classes } = site
  const { blockRows } = site.options
  const capacity = blockRows * Math.ceil(readValues / (blockRows * width))
  const rawTargets = new Float64Array(capacity)
  for (let step = site.firstStep; step < site.maxSteps && stream.rows < site.rows; step++) {
    const blocks = Math.ceil((site.rows - stream.rows) / blockRows / (site.maxSteps - step))
    const end = Math.min(site.rows, stream.rows + blocks * blockRows)
    while (stream.rows < end) {
      const { rows, features, targets, targetWidth, scale, shift } = yield* site.readRows(
        stream.rows,
        Math.min(capacity, end - stream.rows),
      )
      for (let row = 0; row < rows; row++)
        rawTargets[row] = targetWidth !== 1 || (classes > 0 && targets[row] < 0) ? Number.NaN : targets[row]
      yield* stream.process({ rows, features, targets: rawTargets, scale, shift })
    }
    if (!(yield* endStep(stream, site, () => stream.state()))) return
  }
}

function* followDriver(stream: Prequential, site: Site): Task {
  const ask = (question: Question): Task<unknown> => site.askDriver(question)
  let bookmark = ''
  let beforeTentative: State | undefined
  const state = (): State => {
    const values = new TextEncoder().encode(bookmark)
    return { ...(beforeTentative ?? stream.state()), [bookmarkName]: { shape: [values.length], values } }
  }
  for (let step = site.firstStep; ; step++) {
    const delivery = (yield* ask({ kind: 'rows', step })) as StepRows
    // The record of the run says whether this call has found a request to stop.
    if (delivery === undefined) return void site.stopRequested()
    if (delivery.isTentative) beforeTentative ??= structuredClone(stream.state())
    const outputs = { predictions: new Float64Array(delivery.rows), details: new Float64Array(delivery.rows), drifts: [], extremes: [] }
    yield* stream.process(delivery, outputs)
    const model = delivery.saves ? yield* stream.model() : undefined
    if (site.rank === 0) bookmark = (yield* ask({ kind: 'results', ...outputs, ...stream.scores, model })) as string
    if (delivery.saves) site.saveAtNextStep()
    if (!(yield* endStep(stream, site, state))) return
  }
}

/** Reports the running score, once there is one. */
function endStep(stream: Prequential, site: Site, state: () => State): Task<boolean> {
  const { score } = stream.scores
  site.countSamples(stream.rows)
  return site.step(score, state, Number.isFinite(score) ? undefined : 'later')
}
