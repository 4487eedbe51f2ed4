import { counted, formatCount } from '../../base/text/format.ts'
import type { DriverFolder, Work } from '../../engine/records/driver-folder.ts'
import { anySteps } from '../../engine/records/record.ts'
import { readConfig, readMetrics } from '../../engine/records/run-folder.ts'
import type { Output } from '../terminal/output.ts'
import { createProgress } from '../terminal/progress.ts'
import type { RunState } from './run-state.ts'
import type { Progress } from '../../workflows/caller.ts'

/** The time between two lines of progress without a terminal, in ms. */
const lineEveryMs = 30_000

/** Shows the state, the hosts and the progress of a command in another process. */
export class FollowDisplay implements Disposable {
  readonly #folder: DriverFolder
  readonly #output: Output
  #heading = ''
  #bar: { readonly title: string; readonly progress: Progress } | undefined
  #lineDueMs = 0

  constructor(folder: DriverFolder, output: Output) {
    this.#folder = folder
    this.#output = output
  }

  show({ status, text }: RunState): void {
    const folder = this.#folder
    const [progress, config] = status === 'running' ? [folder.read('progress'), readConfig(folder.dir)] : []
    const { workers = config?.workers, hosts = config?.hosts } = progress ?? {}
    const place = hosts?.join(', ') || folder.read('starts')?.nodes
    const heading = workers === undefined ? text : `${text}, with ${counted(workers, 'worker')}${place ? ` on ${place}` : ''}`
    if (heading !== this.#heading) this.#output.note(heading)
    this.#heading = heading
    if (!config || folder.holder) return this.#showWork(progress?.work)
    // A script writes only its record.
    const { steps } = config.preflight
    const done = readMetrics(folder.dir).at(-1)?.step ?? 0
    this.#showWork({ title: config.system, unit: 'steps', done, total: steps < anySteps ? steps : 0 })
  }

  #showWork(work: Work | undefined): void {
    if (work?.title !== this.#bar?.title) this[Symbol.dispose]()
    if (!work) return
    const { title, unit, done, total, text } = work
    if (this.#output.stderr.isTTY) {
      this.#bar ??= { title, progress: createProgress(this.#output, { title, unit, total }) }
      this.#bar.progress.update(done, text, total)
    } else if (performance.now() >= this.#lineDueMs) {
      this.#lineDueMs = performance.now() + lineEveryMs
      const count = total > 0 ? `${formatCount(done)} of ${formatCount(total)}` : formatCount(done)
      const share = unit === '%' && total > 0 ? Math.floor((100 * done) / total) : count
      this.#output.note(`${title}: ${share}${unit && ` ${unit}`}${text ? `, ${text}` : ''}`)
    }
  }

  [Symbol.dispose](): void {
    this.#bar?.progress.close()
    this.#bar = undefined
  }
}
