import { expect, it } from 'vitest'
import { withoutEnd } from './postgres-copy.ts'
import { settingsOf } from './postgres-settings.ts'
import { portableSource } from './remote-source.ts'

it.each([
  ['select 1', '; /* end */'],
  ['select 1', " /* a /* nested; */ one */ ;; -- that's all\n/**/\n"],
  ["select '; -- a'", ';'],
  [String.raw`select E'\'; --', '\' as "a;--"`, '; -- end'],
  ['select $x$ $$; -- $x$', ''],
  ["-- it's first\nselect 1; select 2", ';'],
  ['select 1; /* open', ''],
])('finds the end of %j', (query, end) => {
  expect(withoutEnd(query + end)).toBe(query)
})

it.each([
  ['ann:se%23c+ret@/shop?host=/run/db', { host: '/run/db' }],
  ['ann:se%23c+ret@one:1,[::1]:2,three/shop', { host: 'one,::1,three', port: '1,2,' }],
  ['bob:se%23c+ret@[::1]:2/other?dbname=shop&user=ann', { host: '::1', port: '2' }],
])('reads the address %s, and saves it without its password', (rest, place) => {
  const [address, expected] = [`postgresql://${rest}`, { user: 'ann', dbname: 'shop', ...place }]
  expect(settingsOf(address)).toMatchObject({ ...expected, password: 'se#c+ret' })
  expect(settingsOf(portableSource(address))).toMatchObject(expected)
  expect(portableSource(address)).not.toContain('ret')
})

it.each(['ann:1,2/secret@db/shop', 'ann:a@/secret@db/shop'])('does not take the password of %s for hosts', (rest) => {
  expect(() => portableSource(`postgres://${rest}`)).toThrow(/^(?!.*secret).*percent-encode/)
})

it.each([
  ['db.example/shop', 'verify-full'],
  ['localhost,db.example/shop', 'verify-full'],
  ['127.0.0.1.example/shop', 'verify-full'],
  ['localhost/shop?ssl=true', 'verify-full'],
  ['db.example/shop?sslmode=prefer', 'prefer'],
  ['127.0.0.1/shop', 'prefer'],
  ['/shop?host=/run/db', 'prefer'],
])('connects to %s with the mode %s', (rest, mode) => {
  expect(settingsOf(`postgresql://${rest}`).sslmode).toBe(mode)
})
