import { ConfigError } from '../../../../base/errors.ts'
import type { F32, U8 } from '../../../../base/memory/dtype.ts'
import { closedWithRun } from '../../../../base/memory/run-scope.ts'
import type { Rng } from '../../../../base/rng.ts'
import type { EnvironmentBatch } from '../environment-batch.ts'
import { actionWidthOf, type EnvironmentInfo, spacesOf, widthOf } from '../environment.ts'
import { PythonProcess } from './python-process.ts'

const commands = { restart: Buffer.from('r'), step: Buffer.from('s') }

/** Environments in one Python process. Their arrays are in shared memory, in the order of the fields. A worker's run closes the batch. */
export class GymBatch implements EnvironmentBatch, AsyncDisposable {
  readonly count: number
  readonly observations: F32
  readonly actions: F32
  readonly rewards: F32
  readonly points: F32
  /** Environment `e` gets this seed plus `e`. */
  readonly #seed: Int32Array
  readonly terminated: U8
  readonly truncated: U8
  readonly #python: PythonProcess

  constructor(info: EnvironmentInfo, count: number, random: Rng) {
    const floats = count * (widthOf(info) + actionWidthOf(info) + 2)
    this.count = count
    this.#python = closedWithRun(new PythonProcess(info.id, count))
    requireSameSpaces(info, this.#python.answer() as EnvironmentInfo)
    const memory = this.#python.share(4 * (floats + 1) + 2 * count)
    let at = 0
    const take = (width: number): F32 => {
      at += 4 * count * width
      return new Float32Array(memory, at - 4 * count * width, count * width)
    }
    this.observations = take(widthOf(info))
    this.actions = take(actionWidthOf(info))
    this.rewards = take(1)
    this.points = take(1)
    this.#seed = new Int32Array(memory, at, 1)
    this.terminated = new Uint8Array(memory, at + 4, count)
    this.truncated = new Uint8Array(memory, at + 4 + count, count)
    this.restart(random)
  }

  step(): void {
    this.#python.run(commands.step)
  }

  restart(random: Rng): void {
    for (const array of [this.rewards, this.points, this.terminated, this.truncated]) array.fill(0)
    this.#seed[0] = random.integer(2 ** 31 - this.count)
    this.#python.run(commands.restart)
  }

  close(): Promise<void> {
    return this.#python.close()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}

/** Another host may have another version of the environment, whose arrays would not fit the shared memory. */
function requireSameSpaces(expected: EnvironmentInfo, got: EnvironmentInfo): void {
  if (spacesOf(expected) === spacesOf(got)) return
  throw new ConfigError(
    `${expected.id}: its spaces have changed — expected ${spacesOf(expected)}, got ${spacesOf(got)} (use one version on all hosts)`,
  )
}
