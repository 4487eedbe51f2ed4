/** Compiles graphs for predictions and scores on a GPU. */
import type { NumericArray } from '../../../base/memory/dtype.ts'
import { note } from '../../../base/warn.ts'
import { placeOfThisWorker, thisWorker } from '../../../data/splits/this-worker.ts'
import { parameterPrefix } from '../../graph/graph.ts'
import type { Precision } from '../choice/driver-plan.ts'
import type { CompileOptions } from '../compile.ts'
import type { Bound, Buffers, Executable } from '../executable.ts'
import { DeviceProgram } from './device-program.ts'
import type { HloProgram } from './hlo/signature.ts'
import { Mirror } from './mirror.ts'
import { openDevice } from './open-device.ts'

/** Compiles a graph with these options. */
export type CompileWith = (options: Pick<CompileOptions, 'plan' | 'device'>) => Promise<Executable>

const isFrozen = (input: string): boolean => input.startsWith(parameterPrefix)

/** The parameters of a model on the GPU of this worker. All its graphs share them, and they stay there until it is released. */
export class ModelOnDevice implements Disposable {
  readonly mirror: Mirror
  readonly precision: Precision
  /** The programs that have been compared with the CPU. */
  readonly checked = new WeakSet<DeviceProgram>()
  readonly #programs = new Map<string, DeviceProgram>()

  /** @throws {BackendError} BACKEND without a plugin or a GPU */
  constructor(parameters: readonly NumericArray[], precision: Precision = 'float32') {
    this.mirror = new Mirror(openDevice(placeOfThisWorker()), thisWorker.id <= 0 ? note : undefined)
    this.precision = precision
    for (const values of parameters) this.mirror.keep(values)
  }

  async compile(compileWith: CompileWith): Promise<Executable> {
    const { mirror } = this
    const executable = await compileWith({ plan: { driver: 'xla', precision: this.precision }, device: { mirror, isFrozen } })
    function bind(buffers: Buffers): Bound {
      const bound = executable.bind(buffers)
      return {
        async run() {
          await bound.run()
          mirror.log.endStep('batch')
        },
      }
    }
    return { ...executable, bind }
  }

  /** A program that is not lowered from a graph. It stays loaded. */
  program(key: string, lower: () => HloProgram): DeviceProgram {
    return this.#programs.getOrInsertComputed(key, () => new DeviceProgram(lower(), this.mirror))
  }

  release(): void {
    for (const program of this.#programs.values()) program[Symbol.dispose]()
    this.#programs.clear()
    void this.mirror.close()
  }

  [Symbol.dispose](): void {
    this.release()
  }
}

/** For a model with one executable, which then owns the parameters. @throws {BackendError} BACKEND without a plugin or a GPU */
export async function compileForPredictions(
  parameters: readonly NumericArray[],
  compileWith: CompileWith,
  precision?: Precision,
): Promise<Executable> {
  const model = new ModelOnDevice(parameters, precision)
  const executable = await model.compile(compileWith)
  async function close(): Promise<void> {
    await executable.close()
    model.release()
  }
  return { ...executable, close, [Symbol.asyncDispose]: close }
}
