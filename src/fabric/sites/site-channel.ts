/**
 * The channel of a worker whose rows must not leave its site. It has no network, and it can only sum. It hands each term to the control
 * thread, which masks, logs and sends it.
 */
import { type MessagePort, receiveMessageOnPort } from 'node:worker_threads'
import { ConfigError } from '../../base/errors.ts'
import type { NumericArray } from '../../base/memory/dtype.ts'
import { upTo } from '../../base/up-to.ts'
import type { Lane } from '../control/lane.ts'
import { type Channel, everyKind } from '../core/channel.ts'
import type { CollectiveOperation } from '../core/header.ts'
import { LaneChannel } from '../core/lane-channel.ts'
import type { Steps } from '../core/progress.ts'

/** The levels of the flags to stop and to save. A higher flag counts as the last level, which means that the loss has diverged. */
const flagLevels = [1, 2, 2 ** 20]

/** Posts terms to `port`, and expects their totals from it in the same order. */
export class SiteChannel extends LaneChannel implements Channel {
  readonly transport = 'sites'
  readonly polled = false
  readonly onlySums = true
  readonly natives = everyKind
  readonly #port: MessagePort
  #posted = 0
  #received = 0

  constructor(lane: Lane, port: MessagePort, rank: number, size: number) {
    super(lane, rank, { worldRanks: upTo(size), hostOf: upTo(size) })
    this.#port = port
  }

  collective(operation: CollectiveOperation): Steps {
    if (operation.kind === 'barrier') return this.#sum(new Int32Array(0))
    if (operation.kind !== 'allReduce') throw notASum(operation.kind)
    const { data, op } = operation
    if (op === 'sum') return this.#sum(data)
    if (op === 'max' && data instanceof Int32Array && data.length <= 2) return this.#highestFlags(data)
    throw notASum(op)
  }

  /** The keys of the masks depend on the request, so workers with different requests never get this far. */
  *agree(): Steps {}

  send(): never {
    throw notASum('send')
  }

  recv(): never {
    throw notASum('recv')
  }

  probe(): never {
    throw notASum('a message')
  }

  split(): never {
    throw notASum('a sum over some of the sites')
  }

  /** A maximum cannot be masked, so this counts the workers that have reached each level. */
  *#highestFlags(flags: Int32Array): Steps {
    const counts = Int32Array.from([...flags].flatMap((flag) => flagLevels.map((level) => Number(flag >= level))))
    yield* this.#sum(counts)
    for (const at of flags.keys()) flags[at] = flagLevels.findLast((_, level) => counts[at * flagLevels.length + level] !== 0) ?? 0
  }

  *#sum(values: NumericArray): Steps {
    const turn = this.#posted++
    const term = values.slice()
    this.#port.postMessage(term, [term.buffer])
    for (;;) {
      const total = turn === this.#received ? receiveMessageOnPort(this.#port) : undefined
      if (total) {
        this.#received++
        return values.set(total.message as NumericArray)
      }
      yield undefined
    }
  }
}

const notASum = (what: string): ConfigError => new ConfigError(`sites: only sums may leave a site — got ${what} (use another system)`)
