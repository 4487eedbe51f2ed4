import { mkdtempSync } from 'node:fs'
import { join, relative } from 'node:path'
import { describe, expect, it } from 'vitest'
import { write } from '../../../tests/media/made-up.ts'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { namesFiles, openCollection } from './find-collection.ts'

const root = tempFolder('collections')

/** Listing a collection decodes nothing, so `empty` names files without content. */
function folderWith(empty: string, texts: Record<string, string> = {}): string {
  const folder = mkdtempSync(join(root, 'case-'))
  for (const name of empty.split(' ')) write(join(folder, name), '')
  for (const [name, text] of Object.entries(texts)) write(join(folder, name), text)
  return folder
}

async function open(folder: string, name = '', options = {}) {
  const notes: string[] = []
  const found = await openCollection(join(folder, name), { ...options, note: (text) => notes.push(text) })
  const rows = found.examples.map(({ path, label, mask }) => `${relative(folder, path)} ${mask ? relative(folder, mask.path) : label}`)
  return { ...found, rows, notes: notes.join('\n') }
}

describe('a table of paths', () => {
  it.each([
    ['Windows paths', 'list.csv', '\ufeffpath;word\r\nclips\\1.wav;yes\r\nclips\\2.WAV;no\r\n'],
    ['paths of another machine', 'list.csv', 'path,word\nC:\\Users\\me\\clips\\1.wav,yes\nC:\\Users\\me\\clips\\2.WAV,no\n'],
    ['no header', 'list.csv', 'clips/1.wav,yes\nclips/2.WAV,no\n'],
    ['names without their folder, in the last column', 'meta/list.tsv', 'word\tfile\nyes\t1.wav\nno\t2.WAV\n'],
    ['a row without a label', 'list.jsonl', '{"a":"clips/1.wav","b":"yes"}\n{"a":"clips/1.wav"}\n{"a":"clips/2.WAV","b":"no"}\n'],
  ])('may have %s', async (_, name, text) => {
    const folder = folderWith('clips/1.wav clips/2.WAV', { [name]: text })
    expect(await namesFiles(join(folder, name), {})).toBe(true)
    expect((await open(folder, name)).rows).toEqual(['clips/1.wav yes', 'clips/2.WAV no'])
  })

  it('names the line of a missing file, although another folder has one of that name', async () => {
    const folder = folderWith('a/1.wav a/2.wav', { 'list.csv': 'path,word\na/1.wav,x\na/2.wav,x\nb/1.wav,y\n' })
    await expect(open(folder, 'list.csv')).rejects.toThrow(/^data: list.csv line 4: .*b\/1.wav: cannot be opened/)
  })

  it('takes the folder of its set, and never guesses between others', async () => {
    const list = 'path,a,b,word\n1.wav,1,2,x\n'
    const folder = folderWith('train/1.wav valid/1.wav', { 'val.csv': list, 'list.csv': list })
    expect((await open(folder, 'val.csv')).rows).toEqual(['valid/1.wav x'])
    await expect(open(folder, 'list.csv')).rejects.toThrow('several folders have its files')
  })

  it('reads NA as a missing label, and 7.0 as 7', async () => {
    expect((await open(folderWith('1.wav', { 'a.csv': 'path,y\n1.wav,NA\n1.wav,7.0\n' }), 'a.csv')).rows).toEqual(['1.wav 7'])
  })

  it('stays an ordinary table if the files are absent or ignored', async () => {
    const folder = folderWith('1.jpg', { 'a.csv': 'photo,rooms,price\n1.jpg,2,3\n', 'b.csv': 'photo,rooms,price\n2.jpg,2,3\n' })
    expect([await namesFiles(join(folder, 'a.csv'), { ignore: ['photo'] }), await namesFiles(join(folder, 'b.csv'), {})]).toEqual([
      false,
      false,
    ])
  })

  it.each(Object.entries({ values: '1.5', classes: '3', text: 'good morning' }))('has %s if a label is %s', async (target, label) => {
    expect(await open(folderWith('1.wav', { 'a.csv': `path,y\n1.wav,${label}\n` }), 'a.csv')).toMatchObject({ target })
  })
})

describe('folders', () => {
  it('give the classes and the sets', async () => {
    const { rows, test, notes } = await open(folderWith('all/train/no/s1/test.wav all/train/yes/1.mp3 all/test/no/2.wav all/val/no/3.wav'))
    expect([rows, test?.length]).toEqual([['all/train/no/s1/test.wav no', 'all/train/yes/1.mp3 yes'], 1])
    expect(notes).toContain('left out, here 1')
  })

  it('need a table if all files are together', async () => {
    await expect(open(folderWith('clips/1.wav clips/2.wav'))).rejects.toThrow('have no labels')
    expect((await open(folderWith('clips/1.wav', { 'metadata.csv': 'file_name,word\nclips/1.wav,no\n' }))).rows).toEqual(['clips/1.wav no'])
  })

  it('may have a table in each set, but no file in two tables', async () => {
    const list = 'file_name,word\nanna/1.wav,no\n'
    const folder = folderWith('train/anna/1.wav test/anna/1.wav', { 'train/metadata.csv': list, 'test/metadata.csv': list })
    expect(await open(folder)).toMatchObject({ rows: ['train/anna/1.wav no'], test: [{ label: 'no' }] })
    write(join(folder, 'metadata.csv'), list.replace('anna', 'train/anna'))
    await expect(open(folder)).rejects.toThrow('two lists have this file')
  })

  it('are no classes if their masks have other names than their images', async () => {
    await expect(open(folderWith('images/a.jpg masks/b.png'))).rejects.toThrow('has the name of an image')
  })

  it('may have a class named train', async () => {
    expect((await open(folderWith('dog/1.wav train/2.wav'))).rows).toEqual(['dog/1.wav dog', 'train/2.wav train'])
    expect((await open(folderWith('train/dog/1.wav train/train/2.wav test/train/3.wav'))).rows).toEqual([
      'train/dog/1.wav dog',
      'train/train/2.wav train',
    ])
  })

  it.each([
    'images/img_1.png masks/img_1_mask.png',
    'JPEGImages/1.jpg SegmentationClass/1.png',
    't1/train_images/1.jpg t1/train_masks/1.gif',
  ])('pair %s', async (files) => expect((await open(folderWith(files))).rows).toEqual([files]))

  it('stay with the reader of images if they are classes', async () => {
    expect(await namesFiles(folderWith('mask/1.jpg no_mask/1.jpg', { 'mask/1.txt': 'a man with a mask' }), {})).toBe(false)
  })
})

describe('boxes', () => {
  const cat = { class: 'cat', x: 0.25, y: 0.25, width: 0.5, height: 0.5 }
  const yolo = (labels: string) =>
    folderWith('train/images/1.jpg train/images/2.jpg valid/images/3.jpg', {
      'data.yaml': 'path: /gone\ntrain: ../train/images\nval: ../valid/images\nnames:\n  0: dog\n  1: cat\n',
      'train/labels/1.txt': labels,
      'valid/labels/3.txt': '1 0.25 0.25 0.75 0.25 0.5 0.75',
    })

  it.each(['', 'data.yaml'])("come from YOLO's folder or its settings: '%s'", async (name) => {
    const found = await open(yolo('1 0.5 0.5 0.5 0.5\r\n1 0.5 0.5 0.5 0.5\r\n\r\n'), name)
    expect(found).toMatchObject({ examples: [{ boxes: [cat] }, { boxes: [] }], test: [{ boxes: [cat] }] })
  })

  it.each(['1 50 50 20 20', '2 0.5 0.5 0.1 0.1', '1 0.5'])('name the line %s', async (line) => {
    await expect(open(yolo(`\n${line}`))).rejects.toThrow('1.txt line 2: ')
  })

  it('come from COCO with any ids, and from the folder that has the name of the list', async () => {
    const content = {
      images: [{ id: 'a', file_name: '1.jpg', width: -1, height: -1 }],
      annotations: ['a', 'gone'].map((id) => ({ image_id: id, category_id: '90', bbox: [0.75, 0.25, -0.5, 0.5] })),
      categories: [{ id: 90, name: 'cat' }],
    }
    const folder = folderWith('train/1.jpg val/1.jpg', { 'annotations/instances_val.json': JSON.stringify(content, null, 2) })
    const { examples, notes } = await open(folder, 'annotations/instances_val.json')
    expect(examples).toMatchObject([{ path: join(folder, 'val/1.jpg'), boxes: [cat] }])
    expect((await open(folder)).examples).toEqual(examples)
    expect(notes).toContain('left out, here 1')
  })
})
