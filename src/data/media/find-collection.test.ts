import { mkdtempSync } from 'node:fs'
import { join, relative } from 'node:path'
import { describe, expect, it } from 'vitest'
import { write } from '../../../tests/media/made-up.ts'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { namesFiles, openCollection } from './find-collection.ts'
import { trueBoxes } from './targets/boxes.ts'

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
    ['a space between the path and the label', 'list.txt', 'clips/1.wav yes\nclips/2.WAV no\n'],
    ['names without their folder, in the last column', 'meta/list.tsv', 'word\tfile\nyes\t1.wav\nno\t2.WAV\n'],
    ['a row without a label', 'list.jsonl', '{"a":"clips/1.wav","b":"yes"}\n{"a":"clips/1.wav"}\n{"a":"clips/2.WAV","b":"no"}\n'],
  ])('may have %s', async (_, name, text) => {
    const folder = folderWith('clips/1.wav clips/2.WAV', { [name]: text })
    expect(await namesFiles(join(folder, name), {})).toBe(true)
    expect((await open(folder, name)).rows).toEqual(['clips/1.wav yes', 'clips/2.WAV no'])
  })

  it.each([
    ['my clip.wav good morning', 'my clip.wav'],
    ['train/1.png trainannot/1.png', 'train/1.png trainannot/1.png'],
  ])('may have the line %s', async (line, files) => {
    const folder = folderWith(files, { 'my clip.wav': '', 'list.txt': `${line}\n${line}\n` })
    expect((await open(folder, 'list.txt')).rows).toEqual([line, line])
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

  it('may be a pattern of parts', async () => {
    const folder = folderWith('1.wav 2.wav', { 'p1.csv': 'path,word\n1.wav,yes\n', 'p2.csv': 'path,word\n2.wav,no\n' })
    expect(await namesFiles(join(folder, 'p*.csv'), {})).toBe(true)
    expect((await open(folder, 'p*.csv')).rows).toEqual(['1.wav yes', '2.wav no'])
  })

  it('keeps the transcript None, also if the task is guessed', async () => {
    const folder = folderWith('1.wav 2.wav', { 'a.csv': 'path,sentence\n1.wav,go on\n2.wav,None\n' })
    expect((await open(folder, 'a.csv')).rows).toEqual(['1.wav go on', '2.wav None'])
  })

  it('reads NA as a missing label, and 7.0 as 7', async () => {
    expect((await open(folderWith('1.wav', { 'a.csv': 'path,y\n1.wav,NA\n1.wav,7.0\n' }), 'a.csv')).rows).toEqual(['1.wav 7'])
  })

  it.each([
    ['word,offset,duration\n1.wav,a,2,0.5', [{ start: 2, end: 2.5 }]],
    ['word,start,end\n1.wav,a,0,2\n1.wav,b,2,', [{ start: 0, end: 2 }, { start: 2 }]],
    ['start,end,word\n1.wav,0,2,a\n2.wav,2,3,b', [undefined, undefined]],
  ])('may name parts of recordings: %j', async (text, spans) => {
    const { examples, targetColumn } = await open(folderWith('1.wav 2.wav', { 'a.csv': `path,${text}\n` }), 'a.csv')
    expect([examples.map(({ span }) => span), targetColumn]).toEqual([spans, 'word'])
  })

  it('names no parts of clips', async () => {
    const folder = folderWith('1.mp4', { 'a.csv': 'path,start,word\n1.mp4,0,a\n1.mp4,2,b\n' })
    await expect(open(folder, 'a.csv')).rejects.toThrow('names parts of clips')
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

  it('of masks keep the sets of their tables', async () => {
    const tables = { 'train.csv': 'image,mask\nimages/1.jpg,masks/1.png\n', 'test.csv': 'image,mask\nimages/2.jpg,masks/2.png\n' }
    const { rows, test } = await open(folderWith('images/1.jpg images/2.jpg masks/1.png masks/2.png', tables))
    expect([rows, test?.length]).toEqual([['images/1.jpg masks/1.png'], 1])
  })

  it("of masks follow Pascal VOC's lists, and name the others", async () => {
    const lists = {
      'ImageSets/Segmentation/trainval.txt': '1',
      'ImageSets/Segmentation/test.txt': '2',
      'ImageSets/Segmentation/aug.txt': '1',
    }
    const { rows, test, notes } = await open(
      folderWith('JPEGImages/1.jpg JPEGImages/2.jpg SegmentationClass/1.png SegmentationClass/2.png', lists),
    )
    expect([rows, test?.length]).toEqual([['JPEGImages/1.jpg SegmentationClass/1.png'], 1])
    expect(notes).toContain('not used: ImageSets/Segmentation/aug.txt')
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
    'train/1.jpg train_masks/1_mask.gif',
    'train/1.png trainannot/1.png',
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

  it('may be followed by key points', async () => {
    const line = '1 0.5 0.5 0.5 0.5 0.4 0.4 2 0 0 0'
    expect((await open(folderWith('1.jpg', { '1.txt': line, 'classes.txt': 'dog\ncat' }))).examples[0].boxes).toEqual([cat])
    const flat = yolo('1 0.5 0.5 0.5 0.5 0.1 0.1')
    write(join(flat, 'data.yaml'), 'train: train/images\nkpt_shape: [1, 2]\nnames: [dog, cat]\n')
    expect((await open(flat)).examples[0].boxes).toEqual([cat])
  })

  it.each([
    ['0 .6 .6 .9 .6 .9 .9 .6 .9 .87', [0.6, 0.6, 0.3, 0.3]],
    ['0 .7 .8 .8 .6 .9 .6 1 .7 1 1', [0.7, 0.6, 0.3, 0.4]],
  ])('surround the polygon %s', async (line, place) => {
    const [{ x, y, width, height }] = (await open(folderWith('1.jpg', { '1.txt': line }))).examples[0].boxes!
    expect([x, y, width, height]).toEqual(place.map((number) => expect.closeTo(number)))
  })

  it('account for each file of labels', async () => {
    const labels = Object.fromEntries([1, 2, 3].map((name) => [`labels/${name}.txt`, '0 0.5 0.5 0.5 0.5']))
    const { examples, notes } = await open(folderWith('images/1.jpg images/2.avif', labels))
    expect([examples.length, notes]).toEqual([2, expect.stringMatching(/without an image are left out, here 1, .*3.txt/)])
    await expect(open(folderWith('images/1.jpg images/3.heic', labels))).rejects.toThrow('3.heic: the image cannot be read')
  })

  describe('of COCO', () => {
    async function read(annotations: object[], more = {}) {
      const content = {
        images: [{ id: 1, file_name: '1.jpg', width: 96, height: 64 }],
        annotations: annotations.map((each) => ({ image_id: 1, category_id: 1, bbox: [9, 9, 16, 16], ...each })),
        categories: [
          { id: 1, name: 'cat' },
          { id: 2, name: null },
        ],
        ...more,
      }
      return (await open(folderWith('1.jpg', { 'a.json': JSON.stringify(content) }), 'a.json')).examples[0]
    }

    it('are crowds only beside objects of their class, and never as masks of CVAT', async () => {
      const { boxes } = await read([{}, { iscrowd: 1 }, { iscrowd: 1, attributes: { occluded: false } }, { iscrowd: 1, category_id: 2 }])
      expect(boxes!.map((box) => (box.isCrowd ? 'crowd' : box.class))).toEqual(['cat', 'crowd', 'cat', '2'])
    })

    it.each([
      [[9, 9, 16, 16], {}, { x: 39, y: 9 }],
      [[9, 9, 16, 16], { info: { contributor: 'Label Studio' } }, { x: 9, y: 9 }],
      [[9, 70, 16, 16], {}, { x: 9, y: 70 }],
    ])('are turned only if they belong to the stored pixels: %j %j', async (bbox, more, corner) => {
      expect(trueBoxes(await read([{ bbox }], more), { width: 64, height: 96, orientation: 6 })).toMatchObject([corner])
    })
  })

  it.each(['1 50 50 20 20', '2 0.5 0.5 0.1 0.1', '1 0.5'])('name the line %s', async (line) => {
    await expect(open(yolo(`\n${line}`))).rejects.toThrow('1.txt line 2: ')
  })

  it('come from a table with one row for each, unless a corner is the target', async () => {
    const table = 'filename,class,xmin,ymin,xmax,ymax\n1.jpg,cat,1,2,5,8\n2.jpg,,,,,\n1.jpg,dog,9,9,3,4\n'
    const folder = folderWith('images/1.jpg images/2.jpg', { 'data/boxes.csv': table, 'data/bad.csv': `${table}2.jpg,cat,1,,3,4\n` })
    const boxes = [
      { class: 'cat', x: 1, y: 2, width: 4, height: 6 },
      { class: 'dog', x: 3, y: 4, width: 6, height: 5 },
    ]
    expect(await open(folder, 'data/boxes.csv')).toMatchObject({ target: 'boxes', examples: [{ boxes }, { boxes: [] }] })
    expect(await open(folder, 'data/boxes.csv', { target: 'xmin', task: 'values' })).toMatchObject({ target: 'values' })
    await expect(open(folder, 'data/bad.csv')).rejects.toThrow('bad.csv line 5: the box cannot be read')
  })

  it('must be in pixels, unless YOLO has them', async () => {
    const folder = folderWith('1.jpg', { 'boxes.csv': 'file,x1,y1,x2,y2\n1.jpg,0.1,0.2,0.5,1\n' })
    await expect(open(folder, 'boxes.csv')).rejects.toThrow('expected pixels, got 0 to 1')
  })

  describe('of Pascal VOC', () => {
    const corners = (x: number) => `<bndbox><xmax>${x + 4}</xmax><xmin>${x}</xmin><ymin>2</ymin><ymax>8.5</ymax></bndbox>`
    const xml = (name: string) =>
      `<annotation><source><annotation>VOC</annotation></source><owner><name>Ada</name></owner><size><width>0</width></size>
      <object><part><name>hand</name>${corners(7)}</part><name> ${name} </name>${corners(1)}</object></annotation>\r\n`
    const boxes = (name: string) => [{ class: name, x: 1, y: 2, width: 4, height: 6.5 }]

    it('follow the lists of the sets, and leave out the parts of an object', async () => {
      const lists = { 'ImageSets/Main/train.txt': '1\n', 'ImageSets/Main/val.txt': '2\n' }
      const labels = { 'Annotations/1.xml': xml('R&amp;D'), 'Annotations/2.xml': xml('cat') }
      const found = await open(folderWith('JPEGImages/1.jpg JPEGImages/2.jpg JPEGImages/3.jpg', { ...lists, ...labels }))
      expect(found).toMatchObject({ examples: [{ boxes: boxes('R&D') }], test: [{ boxes: boxes('cat') }] })
      expect(found.notes).toContain('left out, here 1')
    })

    it('belong to the image beside them if names repeat', async () => {
      const { examples } = await open(folderWith('a/1.jpg b/1.jpg', { 'a/1.xml': xml('cat'), 'b/1.xml': xml('dog') }))
      expect(examples).toMatchObject([{ boxes: boxes('cat') }, { boxes: boxes('dog') }])
    })

    it.each([xml('cat').slice(0, -20), xml(''), xml('cat').replaceAll('8.5', '')])('name a damaged file %#', async (text) => {
      await expect(open(folderWith('1.jpg', { '1.xml': text }))).rejects.toThrow(/^voc: .*1.xml: .* cannot be read/)
    })
  })

  it('come from COCO with any ids, and from the folder that has the name of the list', async () => {
    const content = {
      images: [{ id: 'a', file_name: '1.jpg', width: -1, height: -1 }],
      annotations: ['a', 'gone'].map((id) => ({ image_id: id, category_id: '90', bbox: [75, 25, -50, 50] })),
      categories: [{ id: 90, name: 'cat' }],
    }
    const folder = folderWith('train/1.jpg val/1.jpg', { 'annotations/instances_val.json': JSON.stringify(content, null, 2) })
    const { examples, notes } = await open(folder, 'annotations/instances_val.json')
    expect(examples).toMatchObject([{ path: join(folder, 'val/1.jpg'), boxes: [{ class: 'cat', x: 25, y: 25, width: 50, height: 50 }] }])
    expect((await open(folder)).examples).toEqual(examples)
    expect(notes).toContain('left out, here 1')
  })
})

describe('exports of other tools', () => {
  it("gives the boxes, polygons and masks of CVAT's own format, in its sets", async () => {
    const shapes = `<box label="a &amp; b" xtl="1" ytl="2" xbr="5" ybr="8"/><polygon label="c" points="1,1;9,2;4,7"></polygon>
      <mask label="c" rle="1, 2" left="3" top="4" width="2" height="2"/><ellipse label="c" cx="5" cy="5" rx="2" ry="1"/><tag label="day"/>`
    const image = (subset: string) => `<image name="1.jpg" subset="${subset}" width="20" height="10">${shapes}</image>`
    const labels = { 'annotations.xml': `<annotations>${image('Train')}${image('Test')}</annotations>` }
    const { rows, examples, test, notes } = await open(folderWith('images/Train/1.jpg images/Test/1.jpg', labels))
    expect([rows, test?.length]).toEqual([['images/Train/1.jpg undefined'], 1])
    expect(examples[0].boxes!.map((box) => Object.values(box).join())).toEqual(['a & b,1,2,4,6', 'c,1,1,8,6', 'c,3,4,2,2', 'c,3,4,4,2'])
    expect(notes).toContain('does not learn day')
  })

  it('never takes the names of sets for classes', async () => {
    await expect(open(folderWith('images/Train/1.jpg images/Test/1.jpg'))).rejects.toThrow('have no labels')
  })

  it("pairs Roboflow's masks, and counts those without an image", async () => {
    const { rows, notes } = await open(folderWith('train/1.jpg train/1_mask.png train/2_mask.png'))
    expect([rows, notes]).toEqual([['train/1.jpg train/1_mask.png'], expect.stringContaining('labels without an image')])
  })

  it('stops if the names of many labels and images do not match', async () => {
    const labels = Object.fromEntries(['1', 'frame2', 'frame3'].map((name) => [`labels/${name}.txt`, '0 0.5 0.5 0.1 0.1']))
    await expect(open(folderWith('images/1.jpg images/2.jpg images/3.jpg', labels))).rejects.toThrow('many labels have no image')
  })

  it('reads the folder of Common Voice by its tables of sets', async () => {
    const table = (clip: string) => `client_id\tpath\tsentence\tsegment\nanna\t${clip}.mp3\tsay ${clip}\t\n`
    const tables = Object.fromEntries(
      Object.entries({ train: '1', dev: '2', test: '3', validated: '1' }).map(([set, clip]) => [`${set}.tsv`, table(clip)]),
    )
    const { rows, test, target } = await open(folderWith('clips/1.mp3 clips/2.mp3 clips/3.mp3', tables))
    expect([rows, test?.map(({ label }) => label), target]).toEqual([['clips/1.mp3 say 1'], ['say 3'], 'text'])
  })

  it.each([
    ['<box label="a" xtl="4" ytl="7" xbr="12" ybr="9" rotation="90"/>', [7, 4, 2, 8]],
    ['<ellipse label="a" cx="8" cy="8" rx="3" ry="3" rotation="45"/>', [5, 5, 6, 6]],
  ])('puts an upright box around %s', async (shape, place) => {
    const labels = { 'annotations.xml': `<annotations><image name="1.jpg">${shape}</image></annotations>` }
    const [{ x, y, width, height }] = (await open(folderWith('images/1.jpg', labels))).examples[0].boxes!
    expect([x, y, width, height]).toEqual(place.map((value) => expect.closeTo(value)))
  })

  it('stops if CVAT has a class as boxes and as points', async () => {
    const shapes = '<box label="a" xtl="1" ytl="2" xbr="5" ybr="8"/><points label="a" points="1,1"/>'
    const labels = { 'annotations.xml': `<annotations><image name="1.jpg">${shapes}</image></annotations>` }
    await expect(open(folderWith('images/1.jpg', labels))).rejects.toThrow('objects without an area')
  })

  it.each([
    ['a column for each class', 'filename, cat, dog\n1.wav, 1, 0\n2.wav, 0, 1\n'],
    ['an empty last column', 'path,sentence,votes,segment\n1.wav,cat,1,\n2.wav,dog,2,\n'],
  ])('finds the labels of a table with %s', async (_, text) => {
    expect((await open(folderWith('1.wav 2.wav', { 'list.csv': text }), 'list.csv')).rows).toEqual(['1.wav cat', '2.wav dog'])
  })

  it('finds the classes of boxes in a column of any name', async () => {
    const text = 'filename,cell_type,xmin,xmax,ymin,ymax\n1.jpg,WBC,1,5,1,5\n1.jpg,RBC,2,6,2,6\n'
    const { examples } = await open(folderWith('1.jpg', { 'list.csv': text }), 'list.csv')
    expect(examples[0].boxes!.map((box) => box.class)).toEqual(['WBC', 'RBC'])
  })
})
