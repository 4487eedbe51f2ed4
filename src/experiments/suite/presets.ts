/** It changes with every target and recipe. Results of different versions never share a table. */
export const suiteVersion = 2

export const presets = ['smoke', 'standard', 'long'] as const
export type Preset = (typeof presets)[number]
