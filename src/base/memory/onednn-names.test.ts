import { expect, test } from 'vitest'
import { libraryNames, minorNames } from './onednn-names.ts'

test('version 3 comes before 2', () => {
  const names = [...libraryNames()]
  expect(names[0]).toBe('libdnnl.so.3')
  expect(names.indexOf('libdnnl.so.2')).toBeGreaterThan(0)
})

test('finds names with a minor version in the loader cache, newest first', () => {
  const cache = 'libdo.so.1\0/usr/lib/libdo.so.1\0libdnnl.so.3.6\0/usr/lib/x86_64-linux-gnu/libdnnl.so.3.6\0libdnnl.so.2\0'
  expect(minorNames([cache, 'libdnnl.so.3', 'libdnnl.so.3.10', 'libdnnl_graph.so.3.6'])).toEqual(['libdnnl.so.3.10', 'libdnnl.so.3.6'])
})
