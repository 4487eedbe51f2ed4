export type Counts = Readonly<Record<'bytes' | 'messages' | 'work', number>>

export const usualGrowth: Counts
export const scalingLimits: Readonly<Record<string, Partial<Counts> | undefined>>
