import { expect, it } from 'vitest'
import { parseSpec } from '../parse/parse-spec.ts'

const parse = (upgrade: string, k3s = '') =>
  parseSpec(`cluster: home\nk3s: { version: v1.36.2+k3s1${k3s} }\nservers: [one]\nupgrade: { ${upgrade} }\n`)
const WINDOW = 'window: Sat 02:00-05:00'

it.each([
  ['true', { after: '7d' }],
  ['no', false],
  ['{ after: 0h }', { after: '0h' }],
])('autoPatch: %s is read as %j', (text, value) =>
  expect(parse(`${WINDOW}, autoPatch: ${text}`).spec?.upgrade?.autoPatch).toEqual(value),
)

it.each([
  ['autoPatch: true', '', 'add upgrade.window'],
  [`${WINDOW}, autoPatch: true`, ', origin: file', 'set k3s.origin to release or cache'],
  [`${WINDOW}, autoPatch: true`, `, sha256: { amd64: ${'a'.repeat(64)} }`, 'with k3s.sha256'],
  [`${WINDOW}, autoPatch: 3d`, '', 'such as { after: 3d }'],
  [`${WINDOW}, autoPatch: { after: 7 }`, '', 'such as 12h or 7d'],
  [`${WINDOW}, autoPatch: { after: 1w }`, '', 'such as 12h or 7d'],
])('%s%s is refused with a way forward', (upgrade, k3s, reason) =>
  expect(
    parse(upgrade, k3s)
      .faults.map((fault) => fault.reason)
      .join(),
  ).toContain(reason),
)

it('a wait that outlasts the time between releases is a warning', () =>
  expect(parse(`${WINDOW}, autoPatch: { after: 30d }`)).toMatchObject({
    notes: expect.arrayContaining([
      expect.objectContaining({ said: { code: 'spec.patch-delay', args: {} } }),
    ]) as unknown,
  }))
