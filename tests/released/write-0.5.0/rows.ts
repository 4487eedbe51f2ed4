/** Writes the rows from which 0.5.0 learns. All are made up, or are a part of the examples. */
import { readFileSync } from 'node:fs'
import { writeClips, writePhotos, writeRecordings } from '../../media/made-up.ts'
import { writeLines } from './folder.ts'

const linesOf = (example: string): string[] => readFileSync(`../../../examples/${example}`, 'utf8').split('\n')
const repeat = <Row>(length: number, make: (at: number) => Row): Row[] => Array.from({ length }, (_, at) => make(at))
const dateOf = (day: number): string => new Date(Date.UTC(2025, 0, 1 + day)).toISOString().slice(0, 10)

const [header, ...customers] = linesOf('customers.csv').slice(0, 201)
const withMail = [`mail,${header}`, ...customers.map((line, row) => `person.${row}@example.org,${line}`)]
writeLines('customers.csv', withMail)
writeLines('new-customers.csv', withMail.slice(0, 4))
writeLines('reviews.csv', linesOf('reviews.csv').slice(0, 81))

const shops = ['north', 'south']
const priceOf = (day: number): number => 2 + (day % 5) / 2
const unitsOf = (day: number, shop: number): number => 60 + 25 * shop + 3 * (day % 7) - 4 * priceOf(day) + ((day * day + shop) % 5)
const sales = repeat(84, (day) => shops.map((shop, at) => [shop, dateOf(day), priceOf(day), unitsOf(day, at)].join()))
writeLines('sales.csv', ['shop,day,price,units', ...sales.flat()])
writeLines('prices.csv', ['shop,day,price', ...repeat(3, (day) => shops.map((shop) => `${shop},${dateOf(84 + day)},3`)).flat()])

const hits = repeat(120, (row) => [`q${row >> 2}`, (row * 7) % 11, (row * 5) % 13, Math.floor(((row * 7) % 11) / 4)].join())
writeLines('hits.csv', ['query,clicks,length,grade', ...hits])

const edges = repeat(60, (node) => [2, 4, 6, 7 + 2 * (node % 9)].slice(0, node % 10 ? 3 : 4).map((far) => `n${node},n${(node + far) % 60}`))
writeLines('edges.csv', ['source,target', ...edges.flat()])
writeLines('node-pairs.csv', ['source,target', 'n0,n8', 'n0,n31', 'n5,n13'])
writeLines('nodes.csv', ['id,age,club', ...repeat(60, (node) => `n${node},${20 + ((node * 7) % 30)},${node % 2 ? 'odd' : 'even'}`)])

const [english, german] = ['one two three four five', 'eins zwei drei vier fünf'].map((words) => words.split(' '))
const counted = (words: readonly string[], row: number): string => `${words[row % 5]} ${words[(row >> 2) % 5]} ${words[(row * 3) % 4]}`
writeLines('pairs.csv', ['en,de', ...repeat(40, (row) => `${counted(english, row)},${counted(german, row)}`)])
writeLines(
  'chats.jsonl',
  repeat(24, (row) =>
    JSON.stringify({ prompt: `Say ${counted(english, row)}.`, completion: ` It is ${counted(german, row)}, as you wish.` }),
  ),
)

writeRecordings('words', 16)
await writePhotos('photos', 12, [48, 48])
writeClips('clips', 3, 16)
