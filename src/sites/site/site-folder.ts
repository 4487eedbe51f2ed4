/** The folder of a site: its name and group, its secrets, its rules, and its log. */
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import * as v from 'valibot'
import { ConfigError } from '../../base/errors.ts'
import { headOf } from '../../stored/format.ts'
import { siteFormat } from '../../stored/site.ts'
import { contact, name, requireName, token } from '../link/identity.ts'
import { homeFolder, readChecked, writePrivate } from '../link/private-files.ts'

const state = v.object({
  name,
  contact,
  /** The secret of the invitation, until the coordinator has admitted the site. */
  invitation: v.optional(token),
  /** The hash of that secret afterwards, so that the owner can repeat the command. */
  usedInvitation: v.optional(token),
  /** The fingerprint of the group that the owner has confirmed. */
  trusted: v.optional(v.string()),
  /** The earliest one that is known. It stands for the members of the uses that name none. */
  firstTrusted: v.optional(v.string()),
})
export type SiteState = v.InferOutput<typeof state>

const pathOf = (dir: string): string => join(dir, 'site.json')

export const siteFolder = (group: string, home?: string): string => join(homeFolder(home), 'sites', requireName('group', group))
export const hasSite = (dir: string): boolean => existsSync(pathOf(dir))
export const readSite = (dir: string): SiteState => readChecked(siteFormat, state, pathOf(dir))
export const writeSite = (dir: string, content: SiteState): void => writePrivate(pathOf(dir), { ...headOf(siteFormat), ...content })

/** The folder of this user's site in a group. @param group - May be left out if there is only one @throws {ConfigError} if there is none */
export function findSite(group: string | undefined): string {
  const parent = join(homeFolder(), 'sites')
  const groups = (existsSync(parent) ? readdirSync(parent) : []).filter((each) => hasSite(join(parent, each)))
  if (groups.length === 0) throw new ConfigError(`site: ${parent} has no site (start with tutti site join INVITATION)`)
  const chosen = group ?? (groups.length === 1 ? groups[0] : undefined)
  if (chosen === undefined || !groups.includes(chosen))
    throw new ConfigError(
      `site: ${group === undefined ? 'there are several groups' : `unknown group ${group}`} — expected --group ${groups.join(' or ')}`,
    )
  const dir = join(parent, chosen)
  // This refuses a newer folder, whose files without a head could be misread.
  readSite(dir)
  return dir
}
