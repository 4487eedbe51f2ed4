import { viewsByName } from '../parameters/layout.ts'
import type { Network } from './network.ts'
import type { State } from './role.ts'

/** These names contain a colon, so they cannot collide with the names of parameters. */
const [slotPrefix, updatesName] = ['slot:', 'updates:'] as const

/** Returns the parameters by name, and the optimiser state, so that training can resume. */
export function learned({ state, memory: { slots }, updates }: Network): State {
  return {
    ...state,
    ...Object.fromEntries(slots.map((values, i) => [`${slotPrefix}${i}`, { shape: [values.length], values }])),
    [updatesName]: { shape: [1], values: Int32Array.of(updates) },
  }
}

/** Restores the result of {@link learned}. Does nothing if `state` is undefined. */
export function goOn(network: Network, state: State | undefined): void {
  if (state === undefined) return
  const { layout, parameters, slots } = network.memory
  const arrays = { ...viewsByName(layout, parameters), ...Object.fromEntries(slots.map((slot, i) => [`${slotPrefix}${i}`, slot])) }
  // A saved slot may be longer, with unused elements for the frozen parameters.
  for (const [name, array] of Object.entries(arrays)) array.set((state[name]!.values as Float32Array).subarray(0, array.length))
  network.updates = state[updatesName]?.values[0] as number
}
