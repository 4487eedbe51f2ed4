/** The facts that a site tells about itself. They come from its rules and its ledger, and depend on no row. */
import * as v from 'valibot'
import { name } from '../link/identity.ts'
import { finite, label, list, most } from './fields.ts'

export const overviewRequest = v.strictObject({ task: v.literal('overview') })

export const overview = v.strictObject({
  tables: list(v.strictObject({ name, columns: list(label, most.columns) }), 1000),
  budget: v.optional(v.strictObject({ epsilon: finite, left: finite })),
})
export type Overview = v.InferOutput<typeof overview>
