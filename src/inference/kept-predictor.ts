import { closedWithRun } from '../memory/run-scope.ts'
import type { Predictions, Predictor } from '../nn/predictor.ts'

/** Models whose predictors stay open at the same time. The one that was not used for the longest time is closed first: native memory is not collected. */
const mostOpen = 8

/** One compiled form of a model. */
interface Opened {
  readonly options: string
  readonly predictor: Promise<Predictor>
  /** Set once it is compiled. */
  ready?: Predictor
}

/** Of all models of this thread, in the order of their last use. */
const all = new Set<Opened>()

/** Closes the predictor of a model that has been garbage-collected. */
const unreachable = new FinalizationRegistry<Opened>((opened) => void close(opened))

/** Calls that hold the predictor come first, because they began to wait for it earlier. */
async function close(opened: Opened): Promise<void> {
  unreachable.unregister(opened)
  if (!all.delete(opened)) return
  const predictor = await opened.predictor.catch(() => undefined)
  await predictor?.close()
}

/** The predictor of a model, compiled at the first call and kept for the next ones. */
export class KeptPredictor {
  #opened: Opened | undefined

  /**
   * Predicts with the kept predictor, or opens one if there is none for these options and values.
   * @param values - Parameter values: the caller may change them between calls
   */
  async predict(
    rows: Parameters<Predictor['predict']>[0],
    options: object,
    values: Readonly<Record<string, Float32Array>>,
    open: () => Promise<Predictor>,
  ): Promise<Predictions> {
    const asked = JSON.stringify(options)
    const known = this.#opened
    const fits = known !== undefined && all.has(known) && known.options === asked && known.ready?.holds(values) !== false
    const opened = fits ? known : this.#open(asked, open)
    // It is now the last one that was used.
    all.delete(opened)
    all.add(opened)
    return (await opened.predictor).predict(rows)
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

  /** Closes the predictor after the calls that use it. The next call opens another one. */
  async close(): Promise<void> {
    const opened = this.#opened
    this.#opened = undefined
    if (opened) await close(opened)
  }
}
