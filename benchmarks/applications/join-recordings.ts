import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { rng } from '../../src/base/rng.ts'
import { wav, write } from '../../tests/media/made-up.ts'

/** The recordings of the dataset have 16 bits at 8 kHz. */
function samplesOf(path: string): number[] {
  const file = readFileSync(path)
  const first = file.indexOf('data') + 8
  return Array.from({ length: (file.length - first) >> 1 }, (_, at) => file.readInt16LE(first + 2 * at) / 2 ** 15)
}

/** Writes `joined/train.csv` and `joined/test.csv`. Each of their rows has two to five recordings of one speaker from the same set. */
export function joinRecordings(folder: string): void {
  const random = rng(1)
  for (const set of ['train', 'test']) {
    const [, ...lines] = readFileSync(join(folder, `${set}.csv`), 'utf8')
      .trim()
      .split(/\r?\n/)
    const rows = lines.map((line) => line.split(',') as [path: string, speaker: string, text: string])
    const joined = rows.map(([, speaker], number) => {
      const own = rows.filter(([, other]) => other === speaker)
      const said = Array.from({ length: 2 + random.integer(4) }, () => own[random.integer(own.length)]!)
      write(join(folder, `joined/${set}/${number}.wav`), wav(said.flatMap(([path]) => samplesOf(join(folder, path)))))
      return `${set}/${number}.wav,${said.map(([, , text]) => text).join(' ')}\n`
    })
    write(join(folder, `joined/${set}.csv`), `audio,text\n${joined.join('')}`)
  }
}
