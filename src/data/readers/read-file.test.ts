import { mkdtemp, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { describe, expect, it } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { ConfigError, DataError } from '../../base/errors.ts'
import { resolveSource } from '../registry/resolve-source.ts'
import { readers } from './index.ts'
import { readCsv, readFile, readIdx, readLibsvm } from './read-file.ts'

describe('readFile', () => {
  const folder = tempFolder('read')
  const put = async (name: string, content: string | Uint8Array): Promise<string> => {
    await writeFile(join(folder, name), content)
    return join(folder, name)
  }
  const idx = Uint8Array.of(0, 0, 8, 2, 0, 0, 0, 2, 0, 0, 0, 2, 1, 2, 3, 4)
  const files = {
    'a.csv': ['1,2,0\n3,4,1\n', 'csv'],
    'a.tsv': ['1\t2\t0\n3\t4\t1\n', 'tsv'],
    'a.data': ['1 2 0\n3 4 1\n', 'csv'],
    'b.data': ['-1 1:1 2:2\n+1 1:3 2:4\n', 'libsvm'],
    'a9a.t': ['-1 1:1 2:2\n+1 1:3 2:4\n', 'libsvm'],
    'no-name': ['1;2;0\n3;4;1\n', 'csv'],
    'x-idx2-ubyte': [idx, 'idx'],
    other: [idx, 'idx'],
  } as const

  it.each(['ORCID', 'FEA1', 'PAR1', 'RDX_mg', 'RIFFLE', 'ARROW1'])(
    'does not mistake the first column %s for another format',
    async (name) => {
      const rows = await readFile(await put('marked.csv', `${name},b,y\n1,2,0\n3,4,1\n`))
      expect(rows.featureNames).toEqual([name, 'b'])
    },
  )

  it.each(Object.entries(files))('finds the reader of %s by name or content, with and without gzip', async (name, [content, reader]) => {
    for (const path of [await put(name, content), await put(`${name}.gz`, gzipSync(content))]) {
      const dataset = await readFile(path)
      expect([...dataset.features.values]).toEqual([1, 2, 3, 4])
      expect(dataset.source).toEqual({ kind: 'file', path, reader, options: {} })
      expect((await resolveSource(structuredClone(dataset.source!))).hash).toBe(dataset.hash)
    }
  })

  it('uses the given reader and options', async () => {
    const dataset = await readFile(await put('odd.bin', 'y,a\n1,2\n'), { reader: 'csv', header: true, target: 'y' })
    expect(dataset.featureNames).toEqual(['a'])
    expect((await resolveSource(dataset.source!)).hash).toBe(dataset.hash)
    expect((await readCsv(await put('s', '1,2\n'), { target: 'none' })).features.shape).toEqual([1, 2])
    expect((await readLibsvm(await put('l', '1 2:5\n'))).features.shape).toEqual([1, 2])
    expect((await readIdx(await put('i', idx))).features.shape).toEqual([2, 2])
  })

  it('uses the content if a .tsv file has no tabs', async () => {
    const dataset = await readFile(await put('x.tsv', 'a;y\n1;2\n3;4\n'))
    expect([[...dataset.features.values], dataset.source]).toMatchObject([[1, 3], { reader: 'csv' }])
  })

  it('rejects unknown formats and empty files', async () => {
    await expect(readFile(await put('x', Uint8Array.of(7, 0, 0, 1)))).rejects.toThrow(
      /the format is not known — expected idx, cifar, csv, tsv, libsvm/,
    )
    await expect(readFile(await put('y', ''))).rejects.toThrow(/there is nothing to read/)
    await expect(readFile(await put('z', '1,2'), { reader: 'xml' as 'csv' })).rejects.toThrow(ConfigError)
    await expect(readCsv(join(folder, 'z'), { rows: 0 })).rejects.toThrow(/rows cannot be 0/)
  })

  it('rejects unknown options and suggests the right one', async () => {
    const path = await put('hint.csv', '1,2\n')
    await expect(readCsv(path, { y: 1 } as never)).rejects.toThrow(/^csv: no option y — .* \(did you mean target\?\)$/)
    await expect(readFile(path, { separator: ';' } as never)).rejects.toThrow(/did you mean delimiter\?/)
    await expect(readCsv(path, { ignore: 'a' } as never)).rejects.toThrow(
      /ignore cannot be used — expected a list of names or numbers of columns/,
    )
  })

  it('explains in one line why a file cannot be opened', async () => {
    const link = async (name: string, target: string): Promise<string> => {
      await symlink(target, join(folder, name))
      return join(folder, name)
    }
    await expect(readFile(await link('broken.csv', 'nowhere'))).rejects.toThrow(
      /^data: .*got a link to a file that does not exist \(fix the link\)$/,
    )
    await expect(readFile(await link('circle.csv', 'circle.csv'))).rejects.toThrow(/^data: .*got a loop of symbolic links/)
    await expect(readCsv(await mkdtemp(join(folder, 'empty-')))).rejects.toThrow(/^data: .*got a folder \(name a file in the folder\)$/)
    await expect(readFile('/dev/null')).rejects.toThrow(DataError)
  })

  it('each reader is registered under its own id', () => {
    for (const [id, reader] of Object.entries(readers)) expect(reader.id).toBe(id)
  })
})
