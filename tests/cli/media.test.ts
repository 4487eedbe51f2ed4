/** Recordings, masks, boxes and clips, from the files to every way of using the model. */
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import sharp from 'sharp'
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { data, load, loadModel, nn, runWorkload } from '../../dist/index.js'
import { hasFfmpeg, tones, wav, write, writeClips, writePhotos, writeRecordings } from '../media/made-up.ts'
import { skipsWithout } from '../skips-without.ts'
import { release, slow } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { tutti } from './run-command.ts'
import { serve } from './start-server.ts'

const folder = tempFolder('media')
const at = (name: string): string => join(folder, name)
/** A word that starts with @ is a path in the folder. */
const command = (line: string) => tutti(...line.split(' ').map((word) => (word.startsWith('@') ? at(word.slice(1)) : word)))

async function result(line: string) {
  const { exitCode, stdout } = await command(`${line} --json`)
  expect(exitCode, stdout).toBe(0)
  return JSON.parse(stdout)
}

async function server(run: string) {
  const { child, post } = await serve(at(run))
  onTestFinished(() => void child.kill())
  return post
}

describe('spoken words', () => {
  let run: { score: object }
  beforeAll(async () => {
    writeRecordings(at('words'), 40)
    write(at('new/x.wav'), wav(tones('cad', 44_100), { rate: 44_100, bits: 24, channels: 2 }))
    write(at('new/y.wav'), wav(tones('ab')).subarray(0, 300))
    run = await result('run --data @words/list.csv --split by:speaker --steps 60 --out @of-words')
  })

  it('are learned from the sound, and a broken file of a folder is left out', async () => {
    expect(run.score).toMatchObject({ name: 'accuracy', value: 1, rows: 8 })
    const { predictions, notes } = await result('predict @of-words @new')
    expect(predictions).toMatchObject([{ kept: { file: at('new/x.wav') }, classes: [{ class: 'cad' }] }])
    expect(notes.join()).toContain('y.wav')
  })

  it('are served by a model that needs more than 8 kHz', slow, async () => {
    await result(`run --data ${writeRecordings(at('clear'), 10, { rate: 16_000 })} --steps 1 --out @of-clear`)
    expect(await (await server('of-clear'))(wav(tones('ab', 16_000), { rate: 16_000 }))).toMatchObject({ status: 200 })
  })

  it('are served within a budget of sound for each request', async () => {
    const post = await server('of-words')
    const sixMinutes = Buffer.from(wav(Array(360 * 8000).fill(0), { rate: 8000, bits: 8 })).toString('base64')
    expect(await post([sixMinutes, sixMinutes])).toMatchObject({ status: 400, error: expect.stringContaining('600 seconds of sound') })
    expect(await post([sixMinutes])).toMatchObject({ status: 200, rows: 1 })
  })

  it('come from a table with its other columns, from a script, and from folders', async () => {
    const { predictions } = await result('predict @of-words @words/list.csv --keep sentence')
    expect(predictions).toHaveLength(40)
    for (const { kept, classes } of predictions) expect(classes[0].class).toBe(kept.sentence)
    await using model = loadModel(at('of-words'))
    const rows = await model.predictRows([at('new/x.wav'), { path: at('new/x.wav') }, wav(tones('db'))] as never)
    expect(rows.map(({ prediction }) => prediction)).toEqual(['cad', 'cad', 'db'])
    expect(await model.predictRows([Uint8Array.from(wav(tones('db')))] as never)).toMatchObject([{ prediction: 'db' }])
    expect(await result('evaluate @of-words @words --out @scores')).toMatchObject({ rows: 40, accuracy: 1 })
  })

  it.each(['run --out @bad --data', 'predict @of-words', 'evaluate @of-words --out @bad'])(
    'name the row of a damaged file: %s',
    async (start) => {
      write(at('bad.csv'), 'path,sentence\nnew/x.wav,cad\nnew/y.wav,ab\n')
      expect((await command(`${start} @bad.csv`)).stderr).toMatch(/bad.csv line 3: .*y.wav: the recording is damaged/)
    },
  )

  it('get a note if they are silent, or if the model has learned from them', async () => {
    write(at('quiet.wav'), wav(tones('ab').map((sample) => sample / 500)))
    expect((await result('predict @of-words @quiet.wav')).notes.join()).toMatch(/are silent.*quiet.wav/)
    expect((await command('predict @of-words @new/x.wav')).stderr).not.toContain('silent')
    expect((await command('evaluate @of-words @words/list.csv --out @own-scores')).stderr).toContain('the score is too good')
  })

  it('are no table for tutti fit', async () => {
    expect((await command('fit @words --out @no-fit')).stderr).toContain('use tutti run --data')
  })

  it('are learned by federated clients, and explained', slow, async () => {
    const { score } = await result('run --data @words --system fl-fedavg --set clients=2 --steps 10 --out @of-clients')
    expect(score.value).toBeGreaterThan(0.8)
    expect((await command('explain @of-words @new/x.wav')).stdout).toMatch(/cad.*mel band \d+ at 0\.\d\d s/s)
  })

  it('may have a class that looks like a missing value', slow, async () => {
    write(at('words/zero.csv'), readFileSync(at('words/list.csv'), 'utf8').replaceAll(',cad', ',null'))
    await result('run --data @words/zero.csv --missing-values NA --steps 1 --out @of-zero')
    expect(await result('evaluate @of-zero @words/zero.csv --out @zero-scores')).toMatchObject({ rows: 40 })
  })

  it('stay texts with --text', slow, async () => {
    expect(await result('run --data @words/list.csv --text path --steps 1 --out @of-paths')).toMatchObject({ workload: 'mlp-bins/list' })
    write(at('words/gone.csv'), 'path,speaker,sentence\nnowhere.wav,s1,ab\n')
    expect(await result('evaluate @of-paths @words/gone.csv --out @path-scores')).toMatchObject({ rows: 1 })
  })

  it('are never learned from their paths', slow, async () => {
    const fit = await command('fit @words/list.csv --estimator logistic-regression --out @fit-of-paths')
    const run = await command('run --data @words/list.csv --categorical speaker --steps 1 --out @run-of-paths')
    for (const { stderr } of [fit, run]) expect(stderr).toContain('not learned, because a path may give the target away: path')
  })

  it('are refused at a lower sample rate, unless the model was trained for it', slow, async () => {
    write(at('call.wav'), wav(tones('cad', 7000), { rate: 7000 }))
    expect((await command('predict @of-words @call.wav')).stderr).toMatch(/at least 8000 Hz, got 7000 Hz .*--sample-rate 7000/)
    await result('run --data @words/list.csv --sample-rate 7000 --steps 60 --out @of-calls')
    expect((await result('predict @of-calls @call.wav')).predictions).toMatchObject([{ classes: [{ class: 'cad' }] }])
  })

  it('are served by their content, and never by their path', slow, async () => {
    const [post, file] = [await server('of-words'), readFileSync(at('new/x.wav'))]
    const expected = { predictions: [{ classes: [{ class: 'cad' }] }] }
    expect(await post(file, '/predict', { 'content-type': 'audio/wav' })).toMatchObject(expected)
    expect(await post(file, '/predict', { 'content-type': 'application/x-www-form-urlencoded' })).toMatchObject(expected)
    expect(await post(file, '/predict', { 'content-type': 'multipart/form-data' })).toMatchObject({ status: 400 })
    expect(await post([{ audio: file.toString('base64') }])).toMatchObject(expected)
    expect(await post([at('new/x.wav')])).toMatchObject({ status: 400 })
  })

  describe.skipIf(skipsWithout('ffmpeg', hasFfmpeg()))('with ffmpeg', slow, () => {
    it('may be MP3 with any name, but no playlist', async () => {
      execFileSync('ffmpeg', ['-v', 'error', '-i', at('new/x.wav'), at('-i;$(x)%d.mp3')])
      expect((await result('predict @of-words @-i;$(x)%d.mp3')).predictions).toMatchObject([{ classes: [{ class: 'cad' }] }])
      write(at('list.mp3'), `ffconcat version 1.0\nfile '${at('new/x.wav')}'\n`)
      expect((await command('predict @of-words @list.mp3')).stderr).toMatch(/cannot be decoded.*whitelist/)
    })

    it('learns the direction of motion in clips', { ...release, timeout: 180_000 }, async () => {
      writeClips(at('clips'), 12)
      expect((await result('run --data @clips --image-size 32 --steps 200 --out @of-clips')).score.value).toBeGreaterThanOrEqual(0.8)
    })
  })
})

it('writes transcripts in a script, also of a recording that is longer than all before', { ...release, timeout: 120_000 }, async () => {
  const files = await data.readCollection(writeRecordings(at('sentences'), 100, { mostWords: 3 }), { task: 'text', group: 'speaker' })
  const { model, summary } = await runWorkload(files, { split: 'by:speaker', until: { steps: 400 }, workers: 2 })
  expect(summary.score).toMatchObject({ name: 'wordErrorRate', value: 0, rows: 20 })
  const text = 'ab cad db db ab cad cad'
  expect(await model.predictRows(write(at('long.wav'), wav(tones(text))))).toEqual([{ prediction: text }])
})

describe('photos', { ...slow, timeout: 120_000 }, () => {
  beforeAll(() => writePhotos(at('photos'), 50))

  it('get boxes, which are the same from a command, a script and the server', async () => {
    await result('run --data @photos/annotations.json --steps 200 --workers 2 --out @of-boxes')
    const { meanAp50, meanAp, report } = await result(
      'evaluate @of-boxes @photos/annotations.json --workers 2 --save-rows --out @box-scores',
    )
    expect(meanAp50).toBeGreaterThan(0.95)
    expect(meanAp).toBeGreaterThan(0.65)
    expect(readFileSync(report, 'utf8')).toContain('<img alt="Predicted"')
    await result('predict @of-boxes @photos/images/0.jpg -o @marked/')
    const [{ boxes, picture }] = JSON.parse(readFileSync(at('marked/predictions.json'), 'utf8'))
    expect([boxes.length, (await sharp(at(`marked/${picture}`)).metadata()).format]).toEqual([2, 'jpeg'])
    await result('predict @of-boxes @photos/images/1.jpg -o @marked/')
    expect(readdirSync(at('marked'))).toEqual(['1.marked.jpg', '_SUCCESS', 'predictions.json'])
    const inside = await tutti('predict', at('of-boxes'), at('photos/images'), '-o', `${at('photos/images/marked')}/`)
    expect(inside.stderr).toContain('would become photos')
    await using model = loadModel(at('of-boxes'))
    expect(await model.predictRows(at('photos/images/0.jpg'))).toEqual([{ prediction: null, boxes }])
    expect((await result('predict @of-boxes @photos/images/0.jpg --min-score 1')).predictions[0].boxes).toEqual([])
    const inputs = [{ name: 'image', shape: [1], datatype: 'BYTES', data: [readFileSync(at('photos/images/0.jpg'), 'base64')] }]
    const { outputs } = await (await server('of-boxes'))({ inputs }, '/v2/models/model/infer')
    expect(JSON.parse(outputs[0].data[0])).toEqual(boxes)
    expect((await command('predict @of-boxes @photos/images -o @photos/masks/')).stderr).toContain('has other files')
  })

  it('get masks with the values of training', release, async () => {
    expect((await result('run --data @photos/masks.csv --steps 120 --out @of-masks')).score.value).toBeGreaterThan(0.85)
    await result('predict @of-masks @photos/images/0.jpg -o @masks/')
    const [found, truth] = await Promise.all(
      ['masks/0.predicted.png', 'photos/masks/0.png'].map((name) => sharp(at(name)).raw().toBuffer()),
    )
    expect(found!.filter((value, place) => value === truth![place]).length / truth!.length).toBeGreaterThan(0.96)
  })

  it('get the rare classes of their masks, too', release, async () => {
    const rows = ['image,mask']
    for (let row = 0; row < 40; row++) {
      const isPole = (place: number): boolean => (place % 64) >> 1 === (7 * row) % 32 && place >= 64 * 48
      const mask = Uint8Array.from({ length: 64 * 64 }, (_, place) => (isPole(place) ? 2 : Number(place >= 64 * 32)))
      const photo = mask.map((kind, place) => [40, 120, 150][kind]! + ((place * place + row) % 41))
      for (const [name, pixels] of Object.entries({ photo, mask }))
        await sharp(pixels, { raw: { width: 64, height: 64, channels: 1 } }).toFile(at(`${name}-${row}.png`))
      rows.push(`photo-${row}.png,mask-${row}.png`)
    }
    write(at('poles.csv'), rows.join('\n'))
    await result('run --data @poles.csv --steps 200 --out @of-poles')
    const { classes } = await result('evaluate @of-poles @poles.csv --out @pole-scores')
    expect(classes[2].score).toBeGreaterThan(0.3)
  })

  it('stay on the disk if they are large, with only a few in memory', release, async () => {
    const withUnlabelled = Uint8Array.from({ length: 96 * 64 }, (_, place) => [0, 1, 255][place >> 11]!)
    await sharp(withUnlabelled, { raw: { width: 96, height: 64, channels: 1 } }).toFile(at('part.png'))
    const rows = Array.from({ length: 30 }, (_, row) => `photos/images/${row}.jpg,part.png\n`)
    const files = await data.readCollection(write(at('parts.csv'), rows.join('')))
    const { summary } = await runWorkload(files, {
      imageSize: 640,
      passes: true,
      memory: process.memoryUsage.rss() + 900e6,
      train: { globalBatchSize: 2 },
      until: { steps: 1 },
    })
    expect(summary.score).toMatchObject({ name: 'meanIou', rows: 6 })
  })

  it('give a ResNet new layers, and leave a frozen body unchanged', async () => {
    await result(
      'run --data @photos/annotations.json --model tests/golden/pretrained/timm-resnet --image-size 64 --freeze body --steps 2 --out @of-resnet',
    )
    const [before, after] = [await load('tests/golden/pretrained/timm-resnet', { kind: 'network' }), loadModel(at('of-resnet'))]
    expect(after.values['conv1.weight']).toEqual(before.values['conv1.weight'])
    expect(after.table.media?.input).toEqual({ kind: 'image', channels: 3, size: [64, 64] })
    expect(after.table.media?.target).toMatchObject({ classes: ['red', 'blue'], output: [6, 8, 8] })
  })

  it("train the user's network, or say what its output lacks", async () => {
    const network = (outputs: number) => nn.model('mine', { x: [1, 16, 24] }, ({ x }) => nn.conv2d(x, outputs, 1))
    const files = await data.readCollection(at('photos/masks.csv'))
    const { model } = await runWorkload(files, { model: network(3), until: { steps: 1 } })
    expect(await model.predictRows(at('photos/images/0.jpg'))).toMatchObject([{ mask: { width: 96, height: 64 } }])
    await expect(runWorkload(files, { model: network(2) })).rejects.toThrow('expected [batch, 3, height, width], got [batch, 2, 16, 24]')
  })
})
