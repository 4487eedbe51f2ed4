import { type Stoppable, throwIfAborted } from '../../base/abort.ts'
import { closedWithRun } from '../../base/memory/run-scope.ts'
import type { Predictions, Predictor } from '../predictor.ts'

/**
 * Maximum number of open predictors; a model may have two. The least recently used one is closed first, because native memory is not
 * garbage-collected.
 */
const mostOpen = 16

/** One compiled form of a model. */
interface Opened {
  readonly options: string
  readonly predictor: Promise<Predictor>
  /** Set once the model is compiled. */
  ready?: Predictor
}

/** The open predictors of all models in this thread, in order of last use. */
const all = new Set<Opened>()

/** Closes the predictor of a model that has been garbage-collected. */
const unreachable = new FinalizationRegistry<Opened>((opened) => void close(opened))

/** Pending predictions run first, because they started to wait for the predictor earlier. */
async function close(opened: Opened): Promise<void> {
  unreachable.unregister(opened)
  if (!all.delete(opened)) return
  const predictor = await opened.predictor.catch(() => undefined)
  await predictor?.close()
}

/** Caches the predictor of a model. It is compiled on the first call and reused for later calls. */
export class KeptPredictor {
  #opened: Opened | undefined

  /**
   * Predicts with the cached predictor, or opens a new one if the options or the parameter values have changed.
   * @param values - The parameter values, which the caller may change between calls; undefined if they cannot have changed
   */
  async predict(
    rows: Parameters<Predictor['predict']>[0],
    options: object,
    values: Readonly<Record<string, Float32Array>> | undefined,
    open: () => Promise<Predictor>,
    stop: Stoppable = {},
  ): Promise<Predictions> {
    throwIfAborted(stop.signal)
    const asked = JSON.stringify(options)
    const known = this.#opened
    const fits = known !== undefined && all.has(known) && known.options === asked && (!values || known.ready?.holds(values) !== false)
    const opened = fits ? known : this.#open(asked, open)
    // This marks the predictor as the most recently used one.
    all.delete(opened)
    all.add(opened)
    return (await opened.predictor).predict(rows, stop)
  }

  #open(options: string, open: () => Promise<Predictor>): Opened {
    void this.close()
    const opened: Opened = { options, predictor: open() }
    opened.predictor.then(
      (predictor) => {
        opened.ready = predictor
      },
      () => all.delete(opened),
    )
    this.#opened = opened
    unreachable.register(this, opened, opened)
    closedWithRun({ close: () => close(opened) })
    for (const oldest of all) {
      if (all.size < mostOpen) break
      void close(oldest)
    }
    return opened
  }

  /** Closes the predictor after its pending calls. The next call opens a new one. */
  async close(): Promise<void> {
    const opened = this.#opened
    this.#opened = undefined
    if (opened) await close(opened)
  }
}
