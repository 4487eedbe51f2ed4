/** Copies of built-in systems of every kind, with a broker to which they never connect. */
import { type AnySystem, option } from 'tutti/systems'
import { findSystem } from '../../dist/systems/index.js'

function withBroker(id: string): AnySystem {
  const system = findSystem(id)
  const options = { ...system.options, broker: option.broker({ doc: 'unused' }) }
  return { ...system, id: `my-${id}`, module: import.meta.url, options } as AnySystem
}

export const trees = withBroker('gbt-hist')
export const federated = withBroker('fl-fedavg')
export const agent = withBroker('rl-dqn')
export const online = withBroker('st-ogd')
export const program = withBroker('bsp')
