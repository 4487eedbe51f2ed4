import { expect, it } from 'vitest'
import { fc } from '../../../tests/property.ts'
import type { Program } from '../program/program.ts'
import { TurnBook, turnBookMemory, turnWord } from './turn-book.ts'

it('assigns every batch once, in whichever order the workers finish their turns', async () => {
  const size = (max: number) => fc.integer({ min: 1, max })
  const order = fc.array(fc.nat(6), { minLength: 1, maxLength: 30 })
  const property = fc.property(size(7), size(12), fc.nat(9), size(40), order, (workers, length, firstStep, more, picks) => {
    const run = { program: { store: { turns: { steps: length } } } as Program, steps: firstStep + more }
    const book = new TurnBook(run, workers, turnBookMemory(run, workers, (_, words) => new Int32Array(words) as never)!)
    book.open(firstStep)
    const active = Array.from({ length: workers }, (_, rank) => ({ rank, clock: firstStep }))
    const batches: string[] = []
    for (let n = 0; active.length > 0; n++) {
      const at = picks[n % picks.length]! % active.length
      const worker = active[at]!
      const turn = book.turnAt(worker.rank, worker.clock)
      for (let step = turn[turnWord.step]!; worker.clock < turn[turnWord.end]!; worker.clock++)
        batches.push(`${turn[turnWord.part]} ${step++}`)
      if (book.turnAt(worker.rank, worker.clock)[turnWord.step] === run.steps) active.splice(at, 1)
    }
    expect([batches.length, new Set(batches).size]).toEqual([workers * more, workers * more])
  })
  await fc.assert(property)
})
