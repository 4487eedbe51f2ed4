import {
  type AnySystem,
  defineRoleSystem,
  type OptionSpecs,
  type OptionValues,
  type RoleDescription,
  type RoleSystem,
} from '../../define.ts'
import { usesTree } from '../../../engine/roles/rank-tree.ts'
import type { SystemDescription } from '../../metadata.ts'
import { type StreamCode, streamMetrics, streamOptions } from './stream-code.ts'
import { runStream } from './stream-role.ts'

/** The argument of {@link defineStreamSystem}. The options that all systems for streams have are added to `options`. */
export interface StreamDescription<O extends OptionSpecs, Input extends object = object>
  extends SystemDescription,
    StreamCode<OptionValues<O> & Readonly<Record<string, unknown>>, NoInfer<Input>>,
    Pick<RoleDescription<O, unknown, Input>, 'options' | 'input' | 'learns' | 'module' | 'replicated' | 'outboxBytes'> {}

/** A system that learns from streams. */
export interface StreamSystem<O extends OptionSpecs = OptionSpecs> extends RoleSystem<O> {
  readonly stream: StreamCode
}

/** Defines a system for streams. Set `outboxBytes` if its workers send messages. @throws {ConfigError} if the id or an option is invalid */
export function defineStreamSystem<const O extends OptionSpecs = Record<never, never>, Input extends object = object>(
  description: StreamDescription<O, Input>,
): StreamSystem<O & typeof streamOptions> {
  const { tasks, takes, predictedBy, open, predict, options, ...described } = description
  const stream = { tasks, takes, predictedBy, open, predict } as StreamCode
  const system = defineRoleSystem({
    family: 'streams',
    outboxBytes: 0,
    ...described,
    ...(predictedBy === 'turns' && !described.outboxBytes && { outboxBytes: 2 ** 20, sendsMessages: usesTree }),
    // Only rank 0 knows the position in the source.
    ...(described.replicated && { stateFrom: 'rank 0' }),
    options: { ...options, ...streamOptions } as O & typeof streamOptions,
    metric: tasks.length === 1 ? streamMetrics[tasks[0]] : { name: 'score', better: 'higher' },
    rows: 'stream',
    takesPasses: 'ordered',
    takesMissing: true,
    takesUnlabelled: true,
    takesCodes: true,
    resumesAfterEnd: true,
    roles: { site: (site) => runStream(description.id, stream, site) },
  })
  return { ...system, stream }
}

/** Whether a system learns from streams. */
export function isStreamSystem(system: AnySystem): system is StreamSystem {
  return 'stream' in system
}
