import { type Program, walk } from './program.ts'

const between = new Set(['batch', 'report', 'evaluate', 'checkpoint'])

/**
 * Whether a single worker only computes gradients and applies them, as in `solo`. The host then needs nothing between the two, so a device
 * runs both as one program. @param program - Without short forms
 */
export function updatesAtOnce({ body, setup, pieces = {}, store, splits }: Program, worldSize: number): boolean {
  if (worldSize > 1 || store || splits || setup.length > 0 || Object.keys(pieces).length !== 1) return false
  const all = [...walk(body)].filter((each) => !(each.do === 'agree' && each.by === 'alone'))
  return all.every((each, at) => {
    if (each.do === 'update') return all[at - 1]?.do === 'run'
    if (each.do !== 'run') return between.has(each.do) && Object.keys(each).every((field) => field === 'do' || field === 'of')
    const { part = 0, of = 1, adds = false, weights, ago } = each
    return weights === undefined && ago === undefined && adds === part > 0 && all[at + 1]?.do === (part === of - 1 ? 'update' : 'run')
  })
}
