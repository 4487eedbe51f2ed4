/** Dense rows that a kernel converts to float64 as it visits them. This is the typed wrapper of assembly/stored-rows.ts. */
import type { F32, F64, I32, U8 } from '../memory/dtype.ts'
import { requireRoom } from './checks.ts'
import { type DesignRows, rowArguments, rowType } from './linear.ts'
import { kindOf } from './products.ts'

interface StoredRows {
  readonly features: F32 | F64 | U8 | I32
  readonly width: number
  readonly scale: number
  readonly shift: number
}

interface ConvertedRows extends Pick<StoredRows, 'features' | 'width'> {
  readonly conversion: F64
}

/** The rows of a kernel that visits one at a time. */
export type VisitedRows = DesignRows | ConvertedRows

/** A conversion has four words for its settings, and room for one row. */
export const conversionWords = (width: number): number => 4 + width

/** @param conversion - Must be in the segment of the rows, and belong to one worker */
export function convertedRows({ features, width, scale, shift }: StoredRows, conversion: F64): ConvertedRows {
  requireRoom('convertedRows', 'conversion', conversion, conversionWords(width))
  conversion.set([kindOf(features, false), scale, shift])
  return { features, width, conversion }
}

/** The first arguments of a kernel that visits such rows. */
export function visitArguments(rows: VisitedRows): [number, number, number, number, number] {
  return 'conversion' in rows ? [0, 0, rows.features.byteOffset, rows.width, rows.conversion.byteOffset] : [...rowArguments(rows), 0]
}

/** The end of the name of that kernel. */
export const visitType = (rows: VisitedRows) => ('conversion' in rows ? 'Float64' : rowType(rows))
