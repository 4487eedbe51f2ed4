import type { BasicInstruction } from './instructions/table.ts'
import { instructionsOf, type Program } from './program.ts'

const withoutHost = new Set('run update clip allGather reduceScatter broadcast join barrier agree report evaluate checkpoint'.split(' '))

function staysOnDevice(each: BasicInstruction): boolean {
  if (each.do === 'batch') return each.replays === undefined
  if (each.do === 'combine') return each.beyond === undefined
  if (each.do === 'allReduce') return each.codec === undefined && each.algorithm === 'native'
  if (each.do === 'send' || each.do === 'recv') return each.news !== true
  return withoutHost.has(each.do)
}

/** The part of a Program for which the host must read the arrays of a device, if there is one. @param program - Without short forms */
export function needsHost(program: Program): string | undefined {
  if (program.store) return 'a parameter server'
  // Loading a program waits for the GPU. Two stages that do so while their messages to each other are under way would wait for ever.
  if (instructionsOf(program).some((each) => each.do === 'batch' && each.ahead !== undefined)) return 'a pipeline without pauses'
  const found = instructionsOf(program).find((each) => !staysOnDevice(each))
  if (found?.do !== 'allReduce') return found && `the instruction ${found.do}`
  return found.codec ? 'compression' : `the all-reduce ${found.algorithm}`
}
