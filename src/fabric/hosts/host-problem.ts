import { TransportError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'

/** A reason why a host cannot take part in a run. */
export class HostProblem extends Error {
  readonly host: string
  readonly stage: 'login' | 'installation' | 'network'
  /** The message without the host and the fix. */
  readonly detail: string
  readonly fix: string

  /** @param what - Follows the name of the host, such as `cannot be reached` */
  constructor(
    host: string,
    stage: HostProblem['stage'],
    { what, expected, got, fix }: Record<'what' | 'expected' | 'got' | 'fix', string>,
  ) {
    super(faultText(`hosts: ${host} ${what}`, expected, got, fix))
    this.host = host
    this.stage = stage
    this.detail = `${what} — expected ${expected}, got ${got}`
    this.fix = fix
  }
}

const mostShown = 5

/** One error for all problems. */
export function errorOfHosts(problems: readonly HostProblem[]): TransportError {
  const shown = problems.slice(0, mostShown).map(({ message }) => message.replace('hosts: ', ''))
  if (problems.length > mostShown) shown.push(`tutti doctor --hosts shows ${problems.length - mostShown} more`)
  return new TransportError(`hosts: ${shown.join('; ')}`, { hosts: [...new Set(problems.map(({ host }) => host))] })
}
