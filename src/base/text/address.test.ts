import { expect, it } from 'vitest'
import { isAddress, shownAddress, withoutSecrets } from './address.ts'

it.each([
  ['postgres://ann:secret@host/db', 'postgres://host/db'],
  ['postgres://ann:s@c/r#t@host:5432/db', 'postgres://host:5432/db'],
  ['https://token@host/a.csv', 'https://host/a.csv'],
  ['redis://:secret@host', 'redis://host'],
])('hides the login of %s', (address, shown) => {
  expect(shownAddress(address)).toBe(shown)
  expect(withoutSecrets(`cannot read '${address}', so ask ann@example.org`)).toBe(`cannot read '${shown}', so ask ann@example.org`)
})

it('hides keys in a query, and passwords that look like a port or a query', () => {
  expect(withoutSecrets('https://host/a?part=1&X-Amz-Signature=abc failed')).toBe('https://host/a?part=1&X-Amz-Signature=… failed')
  expect(shownAddress('jdbc:postgresql://host/db?user=ann&password=ab')).toBe('jdbc:postgresql://host/db')
  expect(shownAddress('mysql://ann:12/3 4@host/db')).toBe('mysql://host/db')
  expect(shownAddress('mysql://ann:a@b&c=d@host/db')).toBe('mysql://…')
})

it.each(['file:///app/node_modules/@scope/a.js', 'http://127.0.0.1:80/model@main', 'amqp://USER:PASSWORD@HOST', 'hf:owner/model@main'])(
  'leaves %s unchanged',
  (text) => expect(withoutSecrets(text)).toBe(text),
)

it.each([
  ['ann:secret@host/db', 'host/db'],
  ['jdbc:oracle:thin:ann/secret@host:1521/db', 'jdbc:oracle:thin:@host:1521/db'],
  ['host=db password=secret port=1', 'host=db password=… port=1'],
  ['hf:gpt2@refs/pr/1', 'hf:gpt2@refs/pr/1'],
])('hides any password in %s', (text, shown) => expect(withoutSecrets(`cannot read ${text}`)).toBe(`cannot read ${shown}`))

it('takes no local path for an address', () => {
  expect(['C://data', 'runs/10:30', './s3://a', 'gym:ALE/Pong-v5', 's3://a'].filter(isAddress)).toEqual(['s3://a'])
})
