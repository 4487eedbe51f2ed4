import { expect, test } from 'vitest'
import type { TrainSpec } from '../../run/options/spec.ts'
import { trainSpec } from '../../run/options/option-table.ts'
import { flagsOf, inLibrary } from './flags-of.ts'

const rows = flagsOf<TrainSpec>(trainSpec)({
  keepBest: {},
  intraOpThreads: {},
  lastBatch: { default: "the workload's" },
  fault: { of: 'faults', value: 'kind', takes: 'crash, throw', parse: String, repeatable: true },
  patience: { doc: 'end when n evaluations brought no improvement', parse: Number },
})

test('help, value and parser of a flag come from the declaration of the option', () => {
  expect(rows.keepBest).toMatchObject({ doc: 'also save the parameters with the best score' })
  expect(rows.lastBatch).toMatchObject({
    value: 'drop|pad',
    doc: "drop or pad the last batch of an epoch if it is incomplete (default: the workload's)",
  })
  expect(rows.fault.doc).toBe('make a worker fail after n communications: crash, throw; may be repeated')
  expect(rows.intraOpThreads).toMatchObject({ value: 'n|auto' })
  expect(['auto', '2'].map((text) => rows.intraOpThreads.parse(text))).toEqual(['auto', 2])
  expect(() => rows.intraOpThreads.parse('0')).toThrow("expected an integer of at least 1, or auto, got '0'")
})

test('inLibrary renames settings, and drops those without a library option', () => {
  expect(inLibrary(rows, { keepBest: true, fault: ['crash'], patience: 3, other: 1 })).toEqual({ keepBest: true, faults: ['crash'] })
})
