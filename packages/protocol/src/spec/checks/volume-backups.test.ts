import { expect, it } from 'vitest'
import { parseSpec } from '../parse/parse-spec.ts'

const parse = (value: string) =>
  parseSpec(`cluster: home\nk3s: { version: v1.36.2+k3s1 }\nservers: [one]\nvolumeBackups: ${value}\n`)

it.each([
  ['true', {}],
  ['no', false],
  [
    '{ exclude: [scratch, shop/cache] }',
    { exclude: [{ namespace: 'scratch' }, { namespace: 'shop', name: 'cache' }] },
  ],
])('volumeBackups: %s is read as %j', (text, value) => expect(parse(text).spec?.volumeBackups).toEqual(value))

it.each([
  ['{ claims: [{ name: db, mode: dump, dump: pg_dumpall }] }', 'such as restore: psql'],
  ['{ claims: [{ name: db, mode: stop, dump: pg_dumpall }] }', 'only for mode: dump'],
  ['{ claims: [{ name: db, mode: snapshot }] }', 'live'],
  ['{ exclude: [Shop] }', 'Kubernetes name'],
  ['{ schedule: nightly }', 'cron'],
  ['daily', 'true'],
])('volumeBackups: %s is refused', (text, reason) => {
  const { spec, ...problems } = parse(text)
  expect([spec ?? null, JSON.stringify(problems)]).toEqual([null, expect.stringContaining(reason)])
})
