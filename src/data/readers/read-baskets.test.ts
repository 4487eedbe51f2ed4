import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { sparseOf } from '../sparse.ts'
import { type BasketFileOptions, readBaskets } from './read-baskets.ts'

const dir = mkdtempSync(join(tmpdir(), 'tutti-baskets-'))

async function read(name: string, text: string | Uint8Array, options?: BasketFileOptions): Promise<string[]> {
  writeFileSync(join(dir, name), text)
  const { features, featureNames, rows } = await readBaskets(join(dir, name), options)
  const { starts, columns } = sparseOf(features)!
  return Array.from({ length: rows }, (_, row) =>
    Array.from(columns.subarray(starts[row], starts[row + 1]), (at) => featureNames![at]).join('|'),
  )
}

it.each([
  ['2  1 2 \r\n\n3\n', {}, ['1|2', '3']],
  ['whole milk,"nuts, ""salted""",,\nrye bread\n', {}, ['nuts, "salted"|whole milk', 'rye bread']],
  ['a,b\tc\nd', {}, ['a,b|c', 'd']],
  ['a b|12" disc\n', { delimiter: '|' }, ['12" disc|a b']],
  ['a,b\rc', {}, ['a|b', 'c']],
  ['[sale] tea,jam\n', {}, ['[sale] tea|jam']],
  ['[\n["a, b", "c"],\n[]\n]', {}, ['a, b|c', '']],
  ['["a","b"]\n["c"]\n', {}, ['a|b', 'c']],
  ['[1, 2]\n[3]\n', {}, ['1|2', '3']],
  ['tea,jam\n1,1\n0,0\n0,1\n', {}, ['jam|tea', '', 'jam']],
  [',tea,jam\n0,True,False\n1,True,True\n', {}, ['tea', 'jam|tea']],
  ['order;tea;jam\n1;yes;no\n2;no;yes\n', {}, ['tea', 'jam']],
  ['0 1\n1 0\n', {}, ['0|1', '0|1']],
  ['tea,jam\n1,1\n2,0\n0,3\n', {}, ['jam|tea', 'tea', 'jam']],
  ['tea,jam\n1,\n,\n1.0,1.0\n', {}, ['tea', '', 'jam|tea']],
  ['tea\tjam\nx\t\n\t\n\tx\n', {}, ['tea', '', 'jam']],
  ['tea,jam,total\nt,?,high\n?,t,low\n', {}, ['tea', 'jam']],
  ['tea,jam,order\nY,N,0\nY,Y,7\n', {}, ['tea', 'jam|tea']],
  ['"tea","jam"\n"1",TRUE,NA\n"2",,TRUE\n', {}, ['tea', 'jam']],
  ['Sales\n\ntea,jam\n1,0\ntea,jam\n1,1\n,\n', {}, ['tea', 'jam|tea']],
  ['10,20,30\n1,1,0\n0,0,2\n0,1,0\n', {}, ['10|20', '30', '20']],
  ['10,20,30\n1,20,\n0,,\n', {}, ['10|20|30', '1|20', '0']],
  ['a,x,y\nb,x,\nt,x,y\n', {}, ['a|x|y', 'b|x', 't|x|y']],
  ['tea,jam,egg\ntea,,\n', {}, ['egg|jam|tea', 'tea']],
  ['item,price,order\ntea,$2.50,1\njam,$3,1\n', { basket: 'order', item: 'item' }, ['jam|tea']],
  ['item,price,order\ntea,$2.50,1\njam,$3,1\n', { basket: 2, item: '0' }, ['jam|tea']],
  ['1,tea,5%\n1,jam,7%\n2,tea,none\n', { basket: 0, item: 1 }, ['jam|tea', 'tea']],
  ['0,1\n1,tea\n1,jam\n2,tea\n', { basket: '0', item: '1' }, ['jam|tea', 'tea']],
  ['order,item\nA1,tea\nA1,jam\nB2,tea\n', { basket: 0, item: 1 }, ['jam|tea', 'tea']],
  ['{"order":1,"item":"tea","tags":[1]}\n', { basket: 'order', item: 'item' }, ['tea']],
  ['order,tea,jam\nA,1,0\nB,1,1\nTotal,2,1\n', {}, ['tea', 'jam|tea']],
  ['85A,71,84B\n22,0\n21,,23,24\n', {}, ['71|84B|85A', '0|22', '21|23|24']],
  ['tea,jam,egg\ntea,NA,NA\nrye,NA,NA\n', {}, ['egg|jam|tea', 'NA|tea', 'NA|rye']],
  ['tea,jam,egg\nrye,-,-\nnut,oil,-\n', {}, ['egg|jam|tea', '-|rye', '-|nut|oil']],
  ['11,12,13,14\n11,0,0,0\n14,12,0,0\n', {}, ['11|12|13|14', '0|11', '0|12|14']],
  ['a,b,c\nf,n,t\nx,y,f\n', {}, ['a|b|c', 'f|n|t', 'f|x|y']],
  ['tea,jam\n1,0\n1,0\n', {}, ['tea', 'tea']],
  ['tea,jam\nJ,N\nN,J\nJ,J\nJ,\n', {}, ['tea', 'jam', 'jam|tea', 'tea']],
  ['tea,jam\non,off\noff,on\n', {}, ['tea', 'jam']],
  ['id,tea,jam\n1,x,o\n2,o,o\n3,o,x\n', {}, ['tea', '', 'jam']],
  ['tea,jam\nsold,\nsold,sold\n', {}, ['tea', 'jam|tea']],
  ['tea,jam,egg\n2,0,4\n3,1,2\n2,0,3\n', {}, ['egg|tea', 'egg|jam|tea', 'egg|tea']],
  ['tea,jam,cup\nY,N,Y\nY,N,N\nY,N,Y\nN,Y,no tea\nN,Y,no tea\n', {}, ['tea', 'tea', 'tea', 'jam', 'jam']],
])('splits the lines of %j', async (text, options, baskets) => {
  expect(await read('lines.txt', text, options)).toEqual(baskets)
})

it('groups the rows of a table, and keeps ids and names as they are', async () => {
  const text = 'item;note;order\nNone;x;123456789\n007;y;123456788\ntea;z;123456789\n;z;5\ntea;z;\n'
  expect((await read('table.csv', text, { basket: 'order', item: 'item' })).sort()).toEqual(['007', 'None|tea'])
})

it('reads the columns of other formats', async () => {
  const text = '{"order":1,"item":10}\n{"order":2,"item":10}\n{"order":1,"item":11}\n'
  expect(await read('table.jsonl', text, { basket: 'order', item: 'item' })).toEqual(['10|11', '10'])
})

it.each([
  [Buffer.from('\uFEFFKäse\tBrot\r\n', 'utf16le'), {}],
  [Buffer.from('Käse;Brot\r\n', 'latin1'), {}],
  [Buffer.from('K\x8Ase,Brot\r', 'latin1'), { encoding: 'macintosh' }],
])('reads the encodings of spreadsheets (%#)', async (bytes, options) => {
  expect(await read('saved.txt', bytes, options)).toEqual(['Brot|Käse'])
})

it.each([
  ['{"order":1,"item":10}\n', {}, /is a table — .* got JSON objects \(name them with the options basket and item/],
  ['PAR1\0\0\0\0PAR1', {}, /is a table — .* parquet/],
  ['["a"]\n["b",\n', {}, /the JSON is invalid/],
  ['\x7FELF\0\0\0\0\0\x01', {}, /the file is not text/],
  ['order,item\n1,a\n', { basket: 'order' }, /needs two columns — .* got no item/],
  ['order,item\n1,a\n', { basket: 'order', item: 0 }, /got order for both/],
  ['tea,jam\n1,0\n0,1\n1,maybe\n', {}, /basket 3 has an invalid cell for jam — .* got 'maybe'/],
  ['tea,jam\ntak,nie\ntak,tak\n', {}, /unknown flags — .* got 'nie' and 'tak' \(write 1 if/],
])('rejects %j', async (text, options, message) => {
  await expect(read('wrong.txt', text, options)).rejects.toThrow(message)
})
