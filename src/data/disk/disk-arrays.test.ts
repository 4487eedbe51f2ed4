import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { encodeSafetensors, safetensorsParts } from '../../base/files/safetensors.ts'
import type { F32 } from '../../base/memory/dtype.ts'
import { derivedFrom, isMapped, release } from '../../base/memory/mapped.ts'
import { canMapFiles, DiskArrays, largeModelBytes } from './disk-arrays.ts'

describe.skipIf(!canMapFiles())('DiskArrays', () => {
  const folder = tempFolder('disk-arrays')
  const counting = () => new Float32Array(100_001).map((_, at) => at)

  it('leaves a model in memory if it is small, or too large for the disk', () => {
    expect([largeModelBytes - 1, 2 ** 60].map((sizeBytes) => DiskArrays.forModel(sizeBytes))).toEqual([undefined, undefined])
  })

  it('saves a part of a changed array like that of an ordinary one', () => {
    const [plain, mapped] = [counting(), new DiskArrays().keep(counting())]
    for (const values of [plain, mapped]) values[70_000] = -1
    release(mapped)
    const tensorsOf = (values: Float32Array) => ({ w: { shape: [99_998], values: values.subarray(3) as F32 } })
    replaceFile(join(folder, 'w'), safetensorsParts(tensorsOf(mapped)))
    expect(readFileSync(join(folder, 'w')).equals(encodeSafetensors(tensorsOf(plain)))).toBe(true)
    expect(structuredClone(mapped)[70_000]).toBe(-1)
  })

  it('maps only the large arrays that are derived from mapped ones', () => {
    const mapped = new DiskArrays().keep(counting())
    const derived = [derivedFrom(mapped, counting()), derivedFrom(mapped, new Float32Array(9)), derivedFrom(counting(), counting())]
    expect(derived.map(isMapped)).toEqual([true, false, false])
  })
})
