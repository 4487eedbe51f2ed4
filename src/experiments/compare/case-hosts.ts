import { availableCores } from '../../base/memory/machine.ts'
import { addressesOf, EmulatedHosts } from '../hosts/emulated-hosts.ts'
import type { CaseSpec } from './case-messages.ts'
import type { RunCaseOptions } from './run-case.ts'
import type { Emulation } from './spec.ts'

/** A run counts as stalled after this silence, in ms. The start of its workers may take longer than a step. */
const stalledMs = { starting: 8000, stepping: 1500 }

/** `2 emulated hosts at 100 Mbit/s`. */
export function emulationText({ hosts, megabits }: Emulation): string {
  return `${hosts} emulated host${hosts === 1 ? '' : 's'}${megabits === undefined ? '' : ` at ${megabits} Mbit/s`}`
}

/** The option `hosts` that divides the workers among emulated hosts. One host needs none. */
export function placement(count: number, workers: number): { hosts?: string[] } {
  return count === 1 ? {} : { hosts: addressesOf(count).map((address) => `${address}:${Math.ceil(workers / count)}`) }
}

/** The emulated hosts of one case. Its driver runs on the first. */
export class CaseHosts implements Disposable {
  readonly #hosts: EmulatedHosts
  #isLossDue: boolean
  #timer: NodeJS.Timeout | undefined

  constructor({ hosts, megabits, losesHost = false }: Emulation) {
    this.#hosts = new EmulatedHosts(hosts, megabits === undefined ? {} : { rate: `${megabits}mbit` })
    this.#isLossDue = losesHost
  }

  /** Divides the workers among the hosts. */
  placed(options: CaseSpec['options']): CaseSpec['options'] {
    const { addresses, mpirunArgs } = this.#hosts
    if (addresses.length === 1) return options
    const workers = options.workers as number
    // The hosts do not know that they share their cores.
    const yielding = workers > availableCores() ? ['--mca', 'mpi_yield_when_idle', '1'] : []
    return {
      ...options,
      ...placement(addresses.length, workers),
      mpirunArgs: [...mpirunArgs, ...yielding],
      ...(this.#isLossDue && { minWorkers: 1 }),
    }
  }

  /** Starts the case on the first host, and kills the last one if that is due. */
  watched(options: RunCaseOptions): RunCaseOptions {
    return {
      ...options,
      onHost: (...words) => this.#hosts.command(0, ...words),
      onEvent: (event) => {
        clearTimeout(this.#timer)
        if (this.#isLossDue) this.#timer = setTimeout(() => this.#lose(), event.type === 'step' ? stalledMs.stepping : stalledMs.starting)
        options.onEvent(event)
      },
    }
  }

  #lose(): void {
    this.#isLossDue = false
    this.#hosts.kill(this.#hosts.addresses.length - 1)
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer)
    this.#hosts.close()
  }
}
