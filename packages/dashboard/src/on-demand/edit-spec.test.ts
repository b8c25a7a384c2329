import { expect, it } from 'vitest'
import { readNamedHosts, withHostRole, withK3sVersion } from './edit-spec.ts'

it.each([
  '# version: old\nk3s:\n    version:   @  # keep this\naddons:\n  - { name: a, version: old }\n',
  'k3s: { origin: cache, version: "@" }\r\ncluster: home\r\n',
  "addons: [{ version: 1 }]\nk3s: '@'",
])('an upgrade changes only the version in %j', (template) => {
  expect(withK3sVersion(template.replace('@', '1.30'), 'v1.31.2+k3s1')).toEqual({
    text: template.replace('@', 'v1.31.2+k3s1'),
    previous: '1.30',
    isPinned: false,
  })
})

it('an upgrade notices hashes of the old release, and leaves a text without a version alone', () => {
  expect(withK3sVersion('k3s: { version: a, sha256: { amd64: b } }', 'c')?.isPinned).toBe(true)
  expect(['k3s: {}', 'k3s: [', '', 'text'].map((text) => withK3sVersion(text, 'c'))).toEqual([
    null,
    null,
    null,
    null,
  ])
})

it('picking hosts moves them between roles, and keeps comments and other fields', () => {
  const spec = '# mine\nservers:\n  names: [a, b] # rack 1\n  labels:\n    site: 007\n'
  const moved = withHostRole(spec, 'b', 'agents')
  expect(moved).toBe(`${spec.replace('a, b', 'a')}agents:\n  names: [b]\n`)
  expect(withHostRole(moved, 'b', 'servers')).toBe(spec)
})

it.each([
  ['servers: a, b\nagents: [c]', { servers: ['a', 'b'], agents: ['c'] }],
  ['servers: 3', null],
  ['servers: { select: { role: server } }', null],
  ['servers: [', null],
])('the hosts that %j names are %j', (text, hosts) => expect(readNamedHosts(text)).toEqual(hosts))
