/** Compiles a graph for predictions on a GPU. Its parameters stay there until it is closed. */
import type { NumericArray } from '../../../base/memory/dtype.ts'
import { note } from '../../../base/warn.ts'
import { thisWorker } from '../../../data/splits/this-worker.ts'
import { parameterPrefix } from '../../graph/graph.ts'
import type { CompileOptions } from '../compile.ts'
import type { Bound, Buffers, Executable } from '../executable.ts'
import { Mirror } from './mirror.ts'
import { openDevice } from './open-device.ts'

/** @param compileWith - Compiles the graph with these options @throws {BackendError} BACKEND without a plugin or a GPU */
export async function compileForPredictions(
  parameters: readonly NumericArray[],
  compileWith: (options: Pick<CompileOptions, 'plan' | 'device'>) => Promise<Executable>,
): Promise<Executable> {
  const mirror = new Mirror(openDevice(thisWorker.place ?? { worker: Math.max(0, thisWorker.id) }), thisWorker.id <= 0 ? note : undefined)
  for (const values of parameters) mirror.keep(values)
  const executable = await compileWith({
    plan: { driver: 'xla' },
    device: { mirror, isFrozen: (input) => input.startsWith(parameterPrefix) },
  })
  function bind(buffers: Buffers): Bound {
    const bound = executable.bind(buffers)
    return {
      async run() {
        await bound.run()
        mirror.log.endStep('batch')
      },
    }
  }
  async function close(): Promise<void> {
    await executable.close()
    await mirror.close()
  }
  return { ...executable, bind, close, [Symbol.asyncDispose]: close }
}
