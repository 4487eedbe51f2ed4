/**
 * The parts of reinforcement learning systems: `import { rl } from 'tutti/systems'`.
 * @packageDocumentation
 */
export { ActorCritic } from './actor-critic.ts'
export { generalisedAdvantages } from './advantages.ts'
export { environmentOf, modelOf, timed } from './agent.ts'
export { DoubleQ } from './double-q.ts'
export { widthOf } from './environment.ts'
export { Exam } from './exam.ts'
export { answer, dismiss, experience, experienceSoFar, LearnerLine } from './exchange.ts'
export { transitionWidth } from './n-step.ts'
export { PolicyActor } from './policy-actor.ts'
export { nStepReturns, type Targets } from './returns.ts'
export { Table } from './table.ts'
export { Unrolls } from './unrolls.ts'
export { vTrace } from './v-trace.ts'
export { ValueActor } from './value-actor.ts'
