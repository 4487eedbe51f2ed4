/** Generated patients of three clinics. Their ages differ, so no clinic has a fair sample. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { rng } from '../../dist/base/rng.js'

export const columns = ['age', 'weight', 'pressure', 'sugar', 'smoker', 'town', 'stroke', 'cost']
export const clinics = ['north', 'east', 'south']

/** Only three patients live here, so the name must never leave their clinic. */
export const rareTown = 'Kleinstwinkel'

export type Patient = [number, number, number, number, string, string, string, number]

export function patients(clinic: number, count: number): Patient[] {
  const { normal, uniform } = rng(7, clinic)
  const rounded = (value: number): number => Math.round(1000 * value) / 1000
  return Array.from({ length: count }, (_, row) => {
    const [age, weight, pressure, sugar] = [40 + 10 * (clinic % 3) + 9 * normal(), 75 + 12 * normal(), 125 + 15 * normal(), 6 + normal()]
    const [smoker, town] = [uniform() < 0.3, Math.floor(4 * uniform())]
    const risk = (age - 52) / 8 + (pressure - 125) / 15 + Math.abs(sugar - 6) + (smoker ? 1 : -1) + (town === 0 ? 0.5 : -0.5)
    const name = clinic === 0 && row < 3 ? rareTown : ['Aach', 'Bonn', 'Celle', 'Daun'][town]
    const [stroke, cost] = [risk + normal() > 0 ? 'yes' : 'no', 5 + risk + normal() / 2]
    return [...[age, weight, pressure, sugar].map(rounded), smoker ? 'smokes' : 'never', name, stroke, rounded(cost)] as Patient
  })
}

/** Returns the path of the file. */
export function writeTable(dir: string, name: string, rows: readonly (readonly unknown[])[], header = columns): string {
  mkdirSync(dir, { recursive: true })
  writeFileSync(join(dir, name), `${[header, ...rows].map((row) => row.join()).join('\n')}\n`)
  return join(dir, name)
}
