import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { expect, it } from 'vitest'
import { readEdges } from './read-edges.ts'

const folder = mkdtempSync(join(tmpdir(), 'tutti-edges-'))

async function read(name: string, content: string | Buffer, options = {}): Promise<string> {
  writeFileSync(join(folder, name), content)
  const { features, vocabulary } = await readEdges(join(folder, name), options)
  return Array.from(features.values, (node) => vocabulary![node]).join('/')
}

it.each([
  ['snap.txt', '# Directed graph: a, b\r\n# FromNodeId\tToNodeId\r\n1\t2\r\n2\t1\r\n\r\n# more\r\n2 3\r\n3\t3\r\n'],
  ['out.konect', '% sym weighted\n% 2 3 3\n1  2 1 100\n 2 3 # late'],
  ['market.mtx', '%%MatrixMarket matrix coordinate pattern symmetric\n3 3 2\n1 2\n2 3\n'],
  ['networkx.edgelist', "1 2 {'weight': 4, 'kind': 'x'}\n2 3 {}\n"],
  ['pandas.csv', ',u,v\n0,1,2.0\n1,2,3.0\n'],
  ['gephi.csv', '\uFEFFId;Target;Source\n7;2;1\nId;Target;Source\n8;3;2\n;;\n'],
  ['database.csv', 'id,user_id,friend_id\n7,1,2\n8,2,3\n'],
  ['weights.csv', 'id,friend,weight\n1,2,5\n2,1,5\n2,3,6\n'],
  ['mac.csv', 'Source,Target\r1,2\r2,3'],
  ['packed.txt.gz', gzipSync('1 2\n2 3\n1 2\n')],
  ['wide.txt', Buffer.from('\uFEFF1\t2\n2\t3\n', 'utf16le')],
  ['records.jsonl', '{"at":0,"from":1,"to":2}\n{"to":"3","from":2}\n'],
])('reads %s', async (name, content) => {
  expect(await read(name, content)).toBe('1/2/2/3')
})

it.each(['latin1', 'utf8'] as const)('detects %s', async (encoding) => {
  expect(await read('letters.csv', Buffer.from('from;to\nMüller;José', encoding))).toBe('Müller/José')
})

it('keeps names as they are', async () => {
  const text = 'person,friend\n"Doe, ""J""",NA\n#tag,Ann Lee\n007,7\n9007199254740993,9007199254740992\n'
  expect(await read('names.csv', text)).toBe('Doe, "J"/NA/#tag/Ann Lee/007/7/9007199254740993/9007199254740992')
})

it('finds out whether the first line has nodes, and follows its options', async () => {
  expect(await read('bare.csv', 'ann,bob\nbob,cy\n')).toBe('ann/bob/bob/cy')
  expect(await read('ids.csv', 'P1,P2\nP3,P4\n')).toBe('P1/P2/P3/P4')
  expect(await read('apart.csv', 'ann,bob\ncy,di\n', { header: false })).toBe('ann/bob/cy/di')
  expect(await read('days.csv', 'day,a,b\n5,1,2\n6,2,3\n', { ignore: ['day'], rows: 1 })).toBe('1/2')
})

it.each([
  ['1 2\n3\n', /line 2: a node is missing/],
  ['a,b\n1,\n', /line 2: a node is missing/],
  ['a,b\n"1,2\n', /line 2: a quote is open/],
  ['# nothing\n', /there are no rows/],
  ['% bip unweighted\n1 1\n', /each column numbers its own nodes/],
])('refuses %j', async (content, message) => {
  await expect(read('bad.txt', content)).rejects.toThrow(message)
})

it('leaves out the rows with a missing node, and keeps NA among names', async () => {
  expect(await read('staff.csv', 'id,boss\n1,NULL\n2,1\n3,NA\n\\N,2\n4,2\n')).toBe('2/1/4/2')
  expect((await readEdges(join(folder, 'staff.csv'))).assumed).toContainEqual({
    kind: 'rows',
    text: expect.stringContaining('3 rows in which a node is NULL, NA, \\N'),
  })
  expect(await read('borders.csv', 'from,to\nNA,ZA\nIS,NULL\n')).toBe('NA/ZA')
  expect(await read('words.csv', 'from,to\nNULL,void\nnil,none\n', { missingValues: ['none'] })).toBe('NULL/void')
})

it('keeps users apart from films with the same numbers, and asks if the header does not tell', async () => {
  const rows = Array.from({ length: 60 }, (_, at) => `${1 + (at % 12)},${60 - at}`).join('\n')
  const nodesOf = async (text: string, options = {}) => new Set((await read('ratings.csv', text, options)).split('/')).size
  expect([await nodesOf(`userId,movieId\n${rows}`), await nodesOf(rows, { sides: 2 })]).toEqual([72, 72])
  expect([await nodesOf(`source,target\n${rows}`), await nodesOf(`userId,movieId\n${rows}`, { sides: 1 })]).toEqual([60, 60])
  await expect(nodesOf(rows)).rejects.toThrow('add --sides 2')
  expect(await nodesOf('user_id,friend_id\n1,2\n2,3\n')).toBe(3)
})
