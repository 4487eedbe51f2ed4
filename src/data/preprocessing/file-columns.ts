/** A path often has the class of its file in it, so a model of the paths seems perfect, and is useless. */
import { evenSample, inputNameOf } from '../media/collection.ts'
import type { Table } from './table.ts'

const documentPath = /^(?!\w+:\/\/|www\.)\S*[/\\]\S+\.(txt|pdf|docx?|eml|npy|npz|dcm|nii(\.gz)?)$/i

/** The positions of the columns that name files. A column that the user has declared is meant as it is. */
export function fileColumns({ columns }: Table): number[] {
  return columns.flatMap(({ words = [], declared }, at) => {
    const areFiles = words.length > 0 && evenSample(words, 10).every((text) => inputNameOf(text) ?? documentPath.test(text))
    return areFiles && !declared ? [at] : []
  })
}

export const filesAdvice = 'tutti run learns from the files themselves, and --text keeps such a column'
