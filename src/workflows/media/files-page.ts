/** The report about a model of files: its scores and, on request, some usual results and its worst mistakes. */
import { BackendError } from '../../base/errors.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { capital, formatMetric, formatNumber, grouped, metricTitle } from '../../base/text/format.ts'
import { html, type Markup } from '../../base/text/html.ts'
import { workAhead } from '../../base/work-ahead.ts'
import { evenSample, type Example, type TargetName } from '../../data/media/collection.ts'
import { partsOfPath } from '../../data/media/sources/source.ts'
import { trueBoxes } from '../../data/media/targets/boxes.ts'
import { pixelsOfMask, trueClasses } from '../../data/media/targets/mask.ts'
import type { Labels } from '../../data/media/targets/target-kind.ts'
import { type Answerer, type FileInputs, notesFor } from '../../nn/inference/answerer.ts'
import { confusionMatrix } from '../../estimators/charts/confusion-matrix.ts'
import { findingsPage, type Frame } from '../../estimators/trust/report/findings.ts'
import { figure, figures, table, tiles, withoutExamples } from '../../report/parts.ts'
import { type ClassPair, judges } from './judges.ts'
import { colourOf, filmStrip, type Marks, markedPhoto, spectrogram } from './pictures.ts'
import type { ScoredFiles } from './score-files.ts'
import type { PageSection } from '../../report/page.ts'

const titles: Readonly<Record<TargetName, string>> = {
  classes: 'Classifying the files of',
  values: 'Predicting the values of',
  text: 'Transcribing the recordings of',
  mask: 'Segmenting the images of',
  boxes: 'Finding the objects in',
}

const shownFiles = 4
const mostClasses = { table: 100, matrix: 20 }
const photoSide = 440

/** @param name - The name of the collection */
export async function filesPage(
  model: Answerer,
  scored: ScoredFiles,
  { name, ...frame }: Pick<Frame, 'command' | 'origin' | 'showsRows'> & { readonly name: string },
): Promise<string> {
  const { kind, scores, rows } = scored
  const ranked = frame.showsRows ? rows.toSorted((a, b) => b.error - a.error) : []
  const worst = ranked.slice(0, shownFiles).filter(({ error }) => error > 0)
  const { target } = (model.inputs as FileInputs).media
  const summary = html`${tiles(scores.map((score) => [capital(metricTitle(score.name)), formatMetric(score.name, score.value), score.meaning]))}
${frame.showsRows ? target?.kind === 'mask' && legend(target) : withoutExamples}`
  const end = [
    { body: summary },
    await gallery('Usual results', model, evenSample(ranked.slice(worst.length), shownFiles).reverse()),
    await gallery('The worst mistakes', model, worst),
    classSection(scored),
  ]
  return findingsPage({ warnings: [], importances: [] }, { ...frame, title: `${titles[kind]} ${name}`, target: undefined, end })
}

function legend(labels: Labels): Markup {
  const keys = labels.classes.map(
    (name, at) => html` <span class="swatch"><i style="background:${colourOf(at, labels) ?? 'none'}"></i>${name}</span>`,
  )
  return html`<p class="soft">The values in the masks:${keys}</p>`
}

async function gallery(title: string, model: Answerer, rows: ScoredFiles['rows']): Promise<PageSection | undefined> {
  const list: Markup[] = []
  for (const [row, drawing] of workAhead(rows, shownFiles, ({ example }) => picturesOf(model, example))) {
    // Recordings need sharp only here, so a report without it has no pictures.
    const pictures = await drawing.catch((error: unknown) => (error instanceof BackendError ? [] : Promise.reject(error)))
    list.push(figureOf(row, pictures))
  }
  return list.length > 0 ? { title, body: figures(list) } : undefined
}

type Picture = readonly [name: string, jpeg: Buffer]

function figureOf({ example, caption }: ScoredFiles['rows'][number], pictures: readonly Picture[]): Markup {
  const isPair = pictures.length > 1
  const images = pictures.map(
    ([name, jpeg]) =>
      html`<div>${isPair && html`<small>${name}</small>`}<img alt="${name}" src="data:image/jpeg;base64,${jpeg.toString('base64')}"></div>`,
  )
  const file = shownText(partsOfPath(example.path).slice(-2).join('/'))
  return html`<figure${isPair && html` class="wide"`}><div class="pictures">${images}</div><figcaption>${shownText(caption)}<small>${file}</small></figcaption></figure>`
}

async function picturesOf(model: Answerer, example: Example): Promise<Picture[]> {
  const { input, target } = (model.inputs as FileInputs).media
  if (input.kind === 'audio') return [['Spectrogram', await spectrogram(example, input)]]
  if (input.kind === 'video') return [['Frames', await filmStrip(example, input)]]
  const { files, findings } = await model.answer({ rows: 1, files: [example] }, {}, notesFor(model))
  const extent = files![0].extent!
  if (!target) return [['Image', await markedPhoto(example, extent, photoSide, {})]]
  const { boxes, mask } = findings![0]
  const truth: Marks = mask ? { pixels: (size) => trueClasses(example, target, extent, size) } : { boxes: trueBoxes(example, extent) }
  return [
    ['True', await markedPhoto(example, extent, photoSide, truth, target)],
    ['Predicted', await markedPhoto(example, extent, photoSide, { boxes, pixels: mask && ((size) => pixelsOfMask(mask, size)) }, target)],
  ]
}

function classSection({ kind, classes, rows }: ScoredFiles): PageSection | undefined {
  if (!classes) return undefined
  const hardest = classes.toSorted((a, b) => a.score - b.score).slice(0, mostClasses.table)
  const lines = hardest.map(({ name, count, score }) => ({ name, cells: [grouped(count), formatNumber(score)] }))
  const [truths, predictions] = [0, 1].map((side) => (kind === 'classes' ? rows.map(({ tally }) => (tally as ClassPair)[side]) : []))
  const hasMatrix = kind === 'classes' && new Set([...truths, ...predictions]).size <= mostClasses.matrix
  const body = html`${hasMatrix && figures([figure(confusionMatrix(truths, predictions), 'The files on the diagonal are right.')])}
${table(['Class', ...judges[kind].columns!], lines)}`
  return { title: 'The classes, from the hardest', body }
}
