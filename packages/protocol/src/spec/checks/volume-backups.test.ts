import { expect, it } from 'vitest'
import { formatMessage } from '../../messages/format-message.ts'
import { parseSpec } from '../parse/parse-spec.ts'

const parse = (value: string) =>
  parseSpec(`cluster: home\nk3s: { version: v1.36.2+k3s1 }\nservers: [one]\nvolumeBackups: ${value}\n`)

const DEFAULTS = { csi: true, excludeCaches: true, databases: { mode: 'pause', schedule: '*/15 * * * *' } }

it.each([
  ['', DEFAULTS],
  ['true', DEFAULTS],
  ['{ csi: false, excludeCaches: false }', { ...DEFAULTS, csi: false, excludeCaches: false }],
  [
    '{ databases: { maxPauseSeconds: 3 } }',
    { ...DEFAULTS, databases: { ...DEFAULTS.databases, maxPauseSeconds: 3 } },
  ],
  ['{ schedule: 0 3 * * * }', { ...DEFAULTS, schedule: '0 3 * * *', databases: { mode: 'pause' } }],
  ['no', false],
  [
    '{ exclude: [scratch, shop/cache] }',
    { ...DEFAULTS, exclude: [{ namespace: 'scratch' }, { namespace: 'shop', name: 'cache' }] },
  ],
])('volumeBackups: %s is read as %j', (text, value) => expect(parse(text).spec?.volumeBackups).toEqual(value))

it.each([
  ['{ claims: [{ name: db, mode: dump, dump: pg_dumpall }] }', 'such as restore: psql'],
  ['{ claims: [{ name: db, mode: stop, dump: pg_dumpall }] }', 'only for mode: dump'],
  ['{ claims: [{ name: db, mode: live, maxStopMinutes: 5 }] }', 'only for mode: stop'],
  ['{ claims: [{ name: db, mode: stop, maxStopMinutes: 0 }] }', 'maxStopMinutes'],
  ['{ claims: [{ name: db, mode: snapshot }] }', 'live'],
  ['{ exclude: [Shop] }', 'Kubernetes name'],
  ['{ schedule: nightly }', 'cron'],
  ['daily', 'true'],
])('volumeBackups: %s is refused', (text, reason) => {
  const { spec, ...problems } = parse(text)
  expect([spec ?? null, JSON.stringify(problems)]).toEqual([null, expect.stringContaining(reason)])
})

const warningsFor = (text: string): readonly string[] => {
  const parsed = parse(text)
  if (parsed.spec === null) throw new Error('the spec was refused')
  return parsed.notes.filter(({ level }) => level === 'asks').map(({ said }) => formatMessage(said))
}

it.each([
  [
    '\n  exclude:\n    - scratch\n    - namespace:',
    /^entry 2 of volumeBackups.exclude .* excludes every claim/,
  ],
  ['{ include: [{ labels: {} }] }', /^entry 1 of volumeBackups.include .* includes every claim/],
  ['{ claims: [{ name: null, mode: stop }] }', /^entry 1 of volumeBackups.claims .* applies to every claim/],
])('the empty selector in volumeBackups: %j is accepted with a warning', (text, warning) =>
  expect(warningsFor(text)).toEqual([expect.stringMatching(warning)]),
)

it('a selector with a namespace, a name or a label gets no warning', () =>
  expect(warningsFor('{ exclude: [scratch, { name: cache }, { labels: { backup: "no" } }] }')).toEqual([]))
