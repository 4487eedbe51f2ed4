/** Scores of predictions that take constant memory, however many rows they cover. */
import type { F64 } from '../../../base/memory/dtype.ts'
import type { StreamTask } from './block.ts'

/** The arithmetic of one metric on an array of sums. `sums[0]` counts the rows. */
interface Metric {
  length(classes: number): number
  add(sums: F64, prediction: number, detail: number, target: number): void
  score(sums: F64): number
  /** The score of the best constant prediction. */
  baseline?(sums: F64): number
}

/** The anomaly scores are counted in this many bins. Scores in the same bin count as ties. */
const bins = 4096

const metrics: Readonly<Record<StreamTask, Metric>> = {
  // Accuracy. The sums are the correct rows, and then how often each class was true and was predicted.
  classification: {
    length: (classes) => 2 + 2 * classes,
    add(sums, prediction, _, target) {
      sums[0]++
      if (prediction === target) sums[1]++
      sums[2 + 2 * target]++
      if (prediction >= 0) sums[3 + 2 * prediction]++
    },
    score: (sums) => sums[1] / sums[0],
    baseline(sums) {
      let most = 0
      for (let at = 2; at < sums.length; at += 2) most = Math.max(most, sums[at])
      return most / sums[0]
    },
  },
  // R². The sums are the squared errors, the mean target, and the squared distances from that mean.
  regression: {
    length: () => 4,
    add(sums, prediction, _, target) {
      const distance = target - sums[2]
      // A row without a prediction has the error of the mean so far. The first row has no such mean.
      if (!Number.isNaN(prediction)) sums[1] += (prediction - target) ** 2
      else if (sums[0] > 0) sums[1] += distance ** 2
      sums[2] += distance / ++sums[0]
      sums[3] += distance * (target - sums[2])
    },
    score: (sums) => (sums[3] > 0 ? 1 - sums[1] / sums[3] : Number.NaN),
    baseline: (sums) => (sums[3] > 0 ? 0 : Number.NaN),
  },
  // The mean squared distance from the centre.
  clustering: {
    length: () => 2,
    add(sums, _, detail) {
      sums[0]++
      sums[1] += detail
    },
    score: (sums) => sums[1] / sums[0],
  },
  // The area under the ROC curve, from a histogram for class 0 and one for all other classes. The rarer of the two are the anomalies.
  anomalies: {
    length: () => 1 + 2 * bins,
    add(sums, prediction, _, target) {
      sums[0]++
      sums[1 + 2 * Math.max(0, Math.min(bins - 1, Math.floor(prediction * bins))) + Number(target !== 0)]++
    },
    score(sums) {
      let [first, others, wins] = [0, 0, 0]
      for (let at = 1; at < sums.length; at += 2) {
        wins += sums[at + 1] * (first + sums[at] / 2)
        first += sums[at]
        others += sums[at + 1]
      }
      return others <= first ? wins / (first * others) : 1 - wins / (first * others)
    },
  },
}

/** The scores of a stream. A score is NaN until there are enough rows for it. */
export interface StreamScores {
  /** The score of all rows: accuracy, R², the mean squared distance from the centre, or the AUC of anomaly scores. */
  readonly score: number
  /** The score of the last `window` rows. */
  readonly windowScore: number
  /** For classes: Cohen's kappa of all rows. It is 0 for predictions that are no better than chance. */
  readonly kappa: number
  /** For classes and values: the score of all rows if each prediction were their most frequent class, or their mean. */
  readonly baselineScore: number
}

/** The score of all rows so far, and of the last ones. */
export class RunningScores {
  readonly sums: F64
  /** The prediction, detail and target of the last rows, as a ring. */
  readonly recent: F64
  readonly #task: StreamTask
  readonly #metric: Metric
  readonly #scratch: F64

  /** @param classes - The largest number of classes */
  constructor(task: StreamTask, classes: number, window: number) {
    this.#task = task
    this.#metric = metrics[task]
    this.sums = new Float64Array(this.#metric.length(classes))
    this.#scratch = this.sums.slice()
    this.recent = new Float64Array(3 * window)
  }

  add(prediction: number, detail: number, target: number): void {
    const { recent, sums } = this
    const rows = sums[0]
    const window = recent.length / 3
    const at = 3 * (rows - Math.floor(rows / window) * window)
    recent[at] = prediction
    recent[at + 1] = detail
    recent[at + 2] = target
    this.#metric.add(sums, prediction, detail, target)
  }

  get scores(): StreamScores {
    const { recent, sums } = this
    const some = this.#scratch.fill(0)
    for (let at = 0; at < Math.min(recent.length, 3 * sums[0]); at += 3) this.#metric.add(some, recent[at], recent[at + 1], recent[at + 2])
    const score = this.#metric.score(sums)
    let chance = this.#task === 'classification' ? 0 : Number.NaN
    for (let at = 2; at < sums.length && chance >= 0; at += 2) chance += (sums[at] * sums[at + 1]) / sums[0] ** 2
    const baselineScore = this.#metric.baseline?.(sums) ?? Number.NaN
    return { score, windowScore: this.#metric.score(some), kappa: (score - chance) / (1 - chance), baselineScore }
  }
}
