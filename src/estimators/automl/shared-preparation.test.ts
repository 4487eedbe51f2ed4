import { expect, it } from 'vitest'
import { fromRecords } from '../../data/convert/from-records.ts'
import { automaticPreparation } from '../../data/preprocessing/automatic.ts'
import { sharedPreparation } from './shared-preparation.ts'

it('gives each member the columns of its own preprocessing', () => {
  const records = Array.from({ length: 60 }, (_, at) => ({
    size: at % 7 ? Math.sin(at) : null,
    plan: `p${at % 3}`,
    note: `the dish w${at % 53} was ${at % 2 ? 'good' : 'bad'}`,
    amount: Math.cos(at) + (at % 2),
  }))
  const raw = fromRecords(records, { target: 'amount' })
  const inputs = ['sparse', 'codes and gaps', 'shares', 'scaled'] as const
  const { first, members } = sharedPreparation(raw, inputs, undefined)
  for (const [at, { rows, selector }] of members.entries()) {
    const own = automaticPreparation(raw, inputs[at])
    expect(rows.features.values.join()).toBe(own.fitTransform(raw).features.values.join())
    expect(selector!.transform(first!.transform(raw)).features.values.join()).toBe(own.transform(raw).features.values.join())
  }
})
