/** Counts what one worker moves to its device and back, and tells the user about the device. */
import { present } from '../../../base/present.ts'
import { median } from '../../../base/quantile.ts'
import { sumOf } from '../../../base/sums.ts'
import { formatSeconds } from '../../../base/text/format.ts'
import { warn } from '../../../base/warn.ts'
import type { Device } from './device.ts'

/** The device of a run. */
export interface DeviceSummary {
  readonly name: string
  /** The file of XLA's plugin. */
  readonly plugin: string
  /** The plugin computes on the CPU. */
  readonly isSoftware: boolean
  /** The largest relative difference between a gradient of the first step and that of the CPU. */
  readonly gradientError: number
  /** The median over the first 100 steps of one worker, without the first step, evaluations and checkpoints. */
  readonly uploadedBytesPerStep: number
  readonly downloadedBytesPerStep: number
  /** Present if the workers have exchanged their arrays from device to device. */
  readonly exchange?: 'device'
  /** The most memory that arrays have needed at once on the GPU of the first worker. */
  readonly peakBytes?: number
}

/** The comparison of one graph with the CPU. */
export interface Checked {
  readonly error: number
  /** Present if the whole graph could not decide, so that each operator was compared by itself. */
  readonly operatorError?: number | undefined
  /** The times of one run. Absent if the CPU computed fewer rows, or used several cores. */
  readonly seconds?: { readonly device: number; readonly cpu: number } | undefined
}

const countedSteps = 100

export class DeviceLog {
  readonly #device: Device
  readonly #tell: ((message: string) => void) | undefined
  readonly #steps: { uploaded: number; downloaded: number }[] = []
  readonly #checks: Checked[] = []
  readonly #told = new Set<string>()
  /** The time of compiling and checking that no clock has been told about. */
  #preparingSeconds = 0
  /** The bytes of the current step. */
  bytes = { uploaded: 0, downloaded: 0 }
  exchange: DeviceSummary['exchange']

  /** @param tell - Shows a line to the user. Only one worker of a run has it */
  constructor(device: Device, tell?: (message: string) => void) {
    this.#device = device
    this.#tell = tell
  }

  tellOnce(message: string): void {
    if (!this.#told.has(message)) this.#tell?.(message)
    this.#told.add(message)
  }

  beginCompiling(): void {
    this.tellOnce(`compiling the model for the ${this.#device.name}; this can take a minute, and later runs reuse the result`)
  }

  addCheck(checked: Checked): void {
    this.#checks.push(checked)
  }

  /** Counts the time until the result is disposed as preparation. */
  preparing(): Disposable {
    const from = performance.now()
    return {
      [Symbol.dispose]: () => {
        this.#preparingSeconds += (performance.now() - from) / 1000
      },
    }
  }

  /** The seconds of preparation since the last call. */
  takePreparingSeconds(): number {
    const seconds = this.#preparingSeconds
    this.#preparingSeconds = 0
    return seconds
  }

  /** @param what - The name of the checked work, for the line after the first step */
  endStep(what = 'step'): void {
    if (this.#steps.length === 0) this.#tellCheck(what)
    if (this.#steps.length <= countedSteps) this.#steps.push(this.bytes)
    this.leaveOut()
  }

  /** Leaves the transfers and the preparations since the last step out of the next one. */
  leaveOut(): void {
    this.#preparingSeconds = 0
    this.bytes = { uploaded: 0, downloaded: 0 }
  }

  /** Undefined if the worker has taken no step. */
  get summary(): DeviceSummary | undefined {
    if (this.#steps.length === 0) return undefined
    const { name, plugin, memory } = this.#device
    const steps = this.#steps.length > 1 ? this.#steps.slice(1) : this.#steps
    const usual = (kind: 'uploaded' | 'downloaded'): number => Math.round(median(steps.map((step) => step[kind])))
    const bytes = { uploadedBytesPerStep: usual('uploaded'), downloadedBytesPerStep: usual('downloaded') }
    const peak = memory && { peakBytes: memory.peakBytes }
    return {
      name,
      plugin: plugin.file,
      isSoftware: !plugin.isCuda,
      gradientError: this.#error,
      ...bytes,
      ...peak,
      ...present({ exchange: this.exchange }),
    }
  }

  get #error(): number {
    return Math.max(0, ...this.#checks.map(({ error }) => error))
  }

  #tellCheck(what: string): void {
    if (!this.#tell || this.#checks.length === 0) return
    const { name } = this.#device
    const error = Math.max(...this.#checks.map((checked) => checked.operatorError ?? checked.error))
    const margin = error === 0 ? '' : ` within a relative ${error.toExponential(0)}`
    const compared = this.#checks.some(({ operatorError }) => operatorError !== undefined) ? 'each operator' : `the first ${what}`
    const [device, cpu] = (['device', 'cpu'] as const).map((kind) =>
      sumOf(this.#checks.map(({ seconds }) => seconds?.[kind] ?? Number.NaN)),
    )
    const times = Number.isNaN(cpu) ? '' : `; it takes ${formatSeconds(device)} there, and ${formatSeconds(cpu)} on one core`
    this.#tell(`${compared} on the ${name} equals that on the CPU${margin}${times}`)
    if (cpu < device) warn(`gpu: one core computes this model faster than the ${name} (use the device cpu, or larger batches)`)
  }
}
