/** A path often has the class of its file in it, so a model of the paths seems perfect, and is useless. */
import { evenSample, inputNameOf } from '../media/collection.ts'
import type { Table } from './table.ts'

/** A folder, and a name with an ending. A web address is no path. */
const otherPath = /^(?!\w+:\/\/|[\w-]+\.[\w.-]+\/).{1,300}[/\\][^/\\]{1,200}\.[a-z]\w{0,6}$/i
/** Paths that are more frequent on average are categories, such as the pages of a web site. */
const mostRowsOfPath = 10

/** The positions of the columns that name files. A column that the user has declared is meant as it is. */
export function fileColumns({ columns, rows }: Table): number[] {
  return columns.flatMap(({ words = [], declared }, at) => {
    const isPath = (text: string): boolean =>
      inputNameOf(text) !== undefined || (words.length * mostRowsOfPath >= rows && otherPath.test(text))
    const areFiles = words.length > 0 && evenSample(words, 10).every(isPath)
    return areFiles && !declared ? [at] : []
  })
}

export const filesAdvice = 'tutti run learns from the files themselves, and --text keeps such a column'
