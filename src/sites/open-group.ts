import { requireSitePackages } from '../base/memory/optional-packages.ts'
import type { Group, GroupOptions } from './group-types.ts'

/**
 * Starts the coordinator of a group, whose sites learn together from rows that never leave them.
 * @example
 * ```ts
 * await using group = await openGroup('clinics')
 * const rows = await group.table('patients', { target: 'stroke' })
 * const model = await new Pipeline(['auto', new LogisticRegression()]).fit(rows)
 * console.log(await rows.score(model))
 * ```
 * @throws {ConfigError} if `tutti group create` has not made the group, or if another program is using it
 */
export async function openGroup(name: string, options?: GroupOptions): Promise<Group> {
  requireSitePackages()
  return await (await import('./coordinator/group.ts')).Group.open(name, options)
}
