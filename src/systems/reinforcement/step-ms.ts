import { option } from '../define.ts'

/** Simulates slow environments. A step of CartPole takes 0.1 µs, but a step of a robot or a game takes much longer. */
export const stepMs = option.number({
  default: 0,
  min: 0,
  doc: 'on virtual: simulated time for one step of the environments of an actor, in ms',
})
