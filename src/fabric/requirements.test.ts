import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { afterEach, describe, expect, it } from 'vitest'
import { libraryOf, refuseOtherMpi } from './mpi/bindings.ts'
import { mpirunVersion, twoInstallations } from './requirements.ts'

const path = process.env['PATH']
afterEach(() => {
  process.env['PATH'] = path
})

describe('detection of MPI', () => {
  it.each(['Open MPI v4.1.4', 'mpirun (Open MPI) 4.1.6', 'Open MPI v4.0.3', 'Open MPI v5.0.1', 'mpirun (Open MPI) 5.0.3'])(
    'accepts %s',
    (version) => {
      expect(() => refuseOtherMpi(version)).not.toThrow()
    },
  )

  it.each([
    ['MPICH Version: 4.0.2', 'got MPICH'],
    ['HYDRA build details', 'got MPICH'],
    ['Open MPI v3.1.6', 'got Open MPI 3'],
    ['mpirun (Open MPI) 6.0.0', 'got Open MPI 6'],
    ['Intel(R) MPI Library', 'got Intel(R) MPI Library'],
  ])('rejects %s with a one-line error', (version, got) => {
    expect(() => refuseOtherMpi(version)).toThrow(
      expect.objectContaining({ code: 'TRANSPORT', message: expect.stringMatching(/^mpi: [^\n]+$/) }),
    )
    expect(() => refuseOtherMpi(version)).toThrow(got)
  })

  it.skipIf(process.platform === 'win32')('finds the library of the first mpirun, through symbolic links', () => {
    const root = realpathSync(mkdtempSync(join(tmpdir(), 'tutti-mpi-')))
    const library = join(root, 'a/lib', process.platform === 'darwin' ? 'libmpi.40.dylib' : 'libmpi.so.40')
    try {
      for (const folder of ['a/bin', 'a/lib', 'b/bin', 'links']) mkdirSync(join(root, folder), { recursive: true })
      for (const home of ['a', 'b']) writeFileSync(join(root, home, 'bin/mpirun'), '', { mode: 0o755 })
      writeFileSync(library, '')
      symlinkSync(join(root, 'a/bin/mpirun'), join(root, 'links/mpirun'))
      const of = (...folders: readonly string[]): string | undefined => libraryOf(folders.map((each) => join(root, each)).join(delimiter))
      expect([of('none', 'links', 'b/bin'), of('b/bin', 'a/bin'), of('none')]).toEqual([library, undefined, undefined])
    } finally {
      rmSync(root, { recursive: true })
    }
  })

  it('notices two installations', () => {
    expect(twoInstallations('mpirun (Open MPI) 4.1.4', 'Open MPI v4.1.4')).toEqual([])
    expect(twoInstallations('mpirun (Open MPI) 4.1.4', 'Open MPI v5.0.11')).toEqual([expect.stringMatching('got 4.1.4 and 5.0.11$')])
  })

  it('tells the user how to install a missing mpirun', async () => {
    process.env['PATH'] = '/nonexistent'
    await expect(mpirunVersion()).rejects.toMatchObject({
      code: 'TRANSPORT',
      message: expect.stringContaining('apt-get install openmpi-bin'),
    })
  })
})
