/** Runs written for 0.4.0. That release was interrupted in each of them. */
import { join } from 'node:path'
import { data, optim, Pipeline, type RunOptions, SGDClassifier, train } from 'tutti'
import { network, table } from '../runs.ts'

interface Where {
  readonly out: string
  readonly resume?: string
  readonly network?: { readonly latencyMs: number }
}

/** Starts or resumes a run, and returns what it has learned. `folder` has the files of the release. */
type Run = (folder: string, where: Where, options?: RunOptions) => Promise<number[]>

const bySystem =
  (system: string): Run =>
  async (_, where, options) => {
    const optimizer = optim.sgd({ learningRate: 0.1, momentum: 0.5 })
    const spec = { model: network(), data: table(), optimizer, globalBatchSize: 32, until: { steps: 60 }, evaluateEvery: 20 }
    const { model } = await train({ ...spec, system, workers: 2, fabric: 'threads', driver: 'onnxruntime', ...where }, options)
    return Object.values(model.values).flatMap((values) => Array.from(values))
  }

export const runs: Readonly<Record<string, Run>> = {
  natc: bySystem('natc'),
  topk: bySystem('topk'),
  asp: bySystem('asp'),
  // So few rows stay on the disk only with TUTTI_SCRATCH_ABOVE=0.
  'from-disk': async (folder, where, options) => {
    const rows = await data.readCsv(join(folder, '../0.3.0/customers.csv'), { target: 'stays', ignore: ['customer'] })
    const model = new Pipeline(['auto', new SGDClassifier({ loss: 'log_loss', alpha: 0.01, maxIter: 40, tol: null })])
    await model.fit(rows, { workers: 2, fabric: 'threads', passes: true, ...where, ...options })
    return Array.from(model.estimator_.coef_)
  },
}

/** The arguments that have written the folders `comparison` and `suite`. */
export const experiments = {
  comparison: 'compare --workloads bayes/waveform --rows 1000 --systems nb-sums --fabrics threads --workers 1,2 --repeat 1',
  suite: 'suite run --preset smoke --systems nb-sums',
}
