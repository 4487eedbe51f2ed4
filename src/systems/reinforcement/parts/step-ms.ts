import { option } from '../../define.ts'

/** Simulates slow environments. A step of CartPole takes 0.1 µs, but a step of a robot or a game takes much longer. */
export const stepMs = option.number({
  default: 0,
  min: 0,
  doc: 'on virtual: simulated time for one step of the environments of an actor, in ms',
})

/** Simulates uneven environments (see `actingPass`). */
export const stepSpread = option.number({
  default: 0,
  min: 0,
  doc: 'on virtual: σ of the logarithm of the time of a step, in each environment; the mean is stepMs',
})

const stated = (what: string) =>
  option.number({ default: 0, min: 0, doc: `on virtual: ${what}, in ms; 0: as for a small network on one core` })

/** Simulates large networks and accelerators. The passes of the agent read these options (see `passSeconds`). */
export const passCosts = {
  actorRowMs: stated('simulated time of a forward pass on an actor, per state'),
  learnerRowMs: stated('simulated time of a forward pass on the learner, per state'),
  learnerCallMs: stated('simulated overhead of each forward pass on the learner'),
} as const
