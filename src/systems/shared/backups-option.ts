import { option } from '../define.ts'

/** The option of the systems on MapReduce. */
export const backups = option.boolean({
  default: false,
  doc: 'idle workers repeat late tasks, so no job waits for a straggler; needs 2 workers',
})
