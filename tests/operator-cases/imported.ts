import { type Case, use } from './case.ts'

const rows = ['batch', 4, 3] as const

/** The operators that only imported models use. */
export const importedCases: readonly Case[] = [
  use('pow', {}, [rows, [3]], [0.5, 2]),
  ...(['sin', 'cos', 'floor', 'round'] as const).map((op) => use(op, {}, [rows], [-3, 3])),
  use('stopGradient', {}, [rows], undefined, []),
  ...(['Equal', 'Less', 'LessOrEqual'] as const).map((relation) => use('compare', { relation }, [rows, [4, 1]])),
  use('select', {}, [['batch', 4, 1], rows, [3]]),
  use('takeAlong', { dim: 1 }, [rows, { classes: 4, shape: ['batch', 6, 3] }]),
  use('addAlong', { dim: 1, size: 2 }, [rows, { classes: 2, shape: rows }]),
  use('topPositions', { dim: 1, count: 2 }, [rows]),
]
