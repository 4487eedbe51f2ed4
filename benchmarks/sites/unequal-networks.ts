/** Only the networks of `unequal.ts`, which take a small part of its time. */
import type { BenchContext } from 'tutti/bench'
import { networks, run as unequal } from './unequal.ts'

export const run = (context: BenchContext) => unequal(context, [networks])
