import { expect, test } from 'vitest'
import { readColumns } from '../../data/preprocessing/read-columns.ts'
import { RowNotes } from '../../data/preprocessing/row-notes.ts'
import { UnseenWords } from '../../data/preprocessing/unseen-words.ts'
import { agreedDataset } from '../shared/agreed-dataset.ts'
import type { Selection } from '../shared/selection.ts'
import { automaticAtSites } from './stand-in.ts'

test.each(['scaled', 'codes and gaps'] as const)('a model of sites (%s) calls neither gaps nor withheld categories new', (takes) => {
  const columns = [{ name: 'job', words: ['clerk', 'cook'] }]
  const rows = agreedDataset({ table: 'jobs', columns } as Selection, 3, Float32Array.of(0, 1, Number.NaN), undefined)
  const like = automaticAtSites(columns, takes).fit(rows).fitted
  const notes = new RowNotes(like, [new UnseenWords(like)])
  notes.add(readColumns([['cook'], [null], ['pilot']], like, { dtype: 'float32', notes }))
  expect(notes.lines()).toEqual([
    expect.stringMatching(/^1 of 3 rows .* rare or absent at the sites.*: job has the unknown category 'pilot'$/),
  ])
})
