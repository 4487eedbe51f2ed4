import { partFormat } from '../../stored/suite.ts'

/** It changes with every target and recipe. Results of different versions never share a table. */
export const suiteVersion: number = partFormat.version

export const presets = ['smoke', 'standard', 'long'] as const
export type Preset = (typeof presets)[number]
