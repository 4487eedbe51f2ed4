import { AbortError, ConfigError } from '../../base/errors.ts'
import { joinWords } from '../../base/text/format.ts'
import { within } from '../../fabric/within.ts'
import { requireName } from '../link/identity.ts'
import { type GroupState, openInvitations } from './group-folder.ts'
import { Hub } from './hub.ts'

/** An admitted site gets this long to hear of it, in ms. If it misses that, it is told when its owner repeats the command. */
const farewellMs = 3000

/** Waits until the named sites have asked to join, and admits them in that order. */
export async function admitSites(
  dir: string,
  names: readonly string[],
  signal: AbortSignal,
  note: (text: string) => void,
): Promise<GroupState> {
  await using hub = await Hub.open(dir, note)
  const isMember = (name: string): boolean => hub.group.members.some((each) => each.name === name)
  signal.addEventListener('abort', () => hub.listener.onChange?.(''))
  const until = (holds: () => boolean): Promise<void> =>
    new Promise((resolve, reject) => {
      const check = (): void => (signal.aborted ? reject(new AbortError('group admit: interrupted')) : holds() ? resolve() : undefined)
      hub.listener = { onChange: check }
      check()
    })
  for (const name of names) {
    if (isMember(requireName('group admit', name))) {
      note(`${name} is a member already`)
      continue
    }
    if (openInvitations(hub.group).length === 0)
      throw new ConfigError('group admit: no invitation is open (print one with tutti group invite)')
    let told = ''
    await until(() => {
      const others = hub.applicants.filter((each) => !names.includes(each))
      const text = `waiting for ${name} to run tutti site join${others.length > 0 ? `; so far, only ${joinWords(others)} asked` : ''}`
      if (hub.applicants.includes(name)) return true
      if (text !== told) note(text)
      told = text
      return false
    })
    if (hub.applicants.filter((each) => each === name).length > 1)
      throw new ConfigError(`group admit: two sites call themselves ${name} (an invitation may have got into the wrong hands)`)
    hub.admit(name)
    note(`${name} is admitted`)
  }
  await within(
    farewellMs,
    until(() => names.every((name) => !hub.stateOf(name).isThere)).catch(() => {}),
  )
  return hub.group
}
