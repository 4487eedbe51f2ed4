import { Command } from 'commander'
import { expect, it } from 'vitest'
import { workerOptionNames } from '../../base/worker-option-names.ts'
import { settingsOfFile } from './config-file.ts'
import { addOptions, runOptions, spreadOf, workerOptions } from './run-options.ts'

const parsed = (...args: string[]) => addOptions(new Command(), workerOptions).parse(args, { from: 'user' }).opts()

it('has a flag for each option of the workers', () => {
  expect(workerOptions).toHaveLength(workerOptionNames.length)
})

it('leaves kit unset unless --no-kit or a file sets it', () => {
  const access = { kit: false, ports: '50000-50100' }
  expect(parsed()).toStrictEqual({})
  expect(spreadOf(parsed('--no-kit', '--ports', '50000-50100'))).toEqual(access)
  expect(spreadOf(settingsOfFile(access, runOptions, 'run.json'))).toEqual(access)
  expect(() => settingsOfFile({ ports: 22 }, runOptions, 'run.json')).toThrow('not a usable range')
})
