import { describe, expect, it } from 'vitest'
import { checkSpecOffline } from './check-offline.ts'

const specOf = (k3s: string, more = 'servers: { count: 1 }'): string =>
  `cluster: home\nk3s: { ${k3s} }\n${more}\n`
const errorsOf = (text: string): readonly string[] =>
  checkSpecOffline(text).errors.map(
    ({ line, path, reason, value }) => `${line} ${path}: ${reason} (${value})`,
  )

describe('checkSpecOffline', () => {
  it.each(['stable', 'latest', '1.32', '1.36', '1.36.2'])(
    'accepts the alias %s without looking it up',
    (alias) => {
      expect(checkSpecOffline(specOf(`version: ${alias}`))).toEqual({
        cluster: 'home',
        errors: [],
        remarks: [],
      })
    },
  )

  it('names an alias as it was typed, never the placeholder release', () => {
    expect(errorsOf(specOf('version: 1.27', 'servers: 1\noptions: { debug: 3 }'))).toEqual([
      '2 k3s.version: is too old: a new cluster needs v1.32.4+k3s1 or later, and a running one v1.28 or later (1.27)',
      '4 options.debug: must be true or false: type debug: true (3)',
    ])
    expect(checkSpecOffline(specOf('version: 1.99')).remarks).toEqual([
      { level: 'warning', message: expect.stringMatching(/^k3s 1.99 is newer than/) as string },
    ])
  })

  it('refuses an alias together with pinned hashes', () => {
    expect(errorsOf(specOf(`version: stable, sha256: { amd64: ${'a'.repeat(64)} }`))).toEqual([
      expect.stringMatching(/^2 k3s.version: must be a complete release tag/),
    ])
  })

  it.each([
    ['servers: { names: [a, b] }', /^3 servers.names: with 2 servers .* servers.accept.even/],
    [
      'servers: 1\nvip: 10.0.0.120\naddons:\n  - name: metallb\n    pool: [10.0.0.100-10.0.0.150]',
      /^7 addons.0.pool.0: 10.0.0.120 in the pool .* is the address of the API endpoint/,
    ],
  ])("reports the planner's error that needs no hosts in %s", (lines, error) => {
    expect(errorsOf(specOf('version: stable', lines))).toEqual([expect.stringMatching(error)])
  })

  it('reports two add-ons that need the same port on every host', () => {
    const manifest = `{ apiVersion: apps/v1, kind: DaemonSet, metadata: { name: a }, spec: { template: { spec: { containers: [{ ports: [{ hostPort: 9100 }] }] } } } }`
    const text = specOf('version: stable', 'servers: 1\naddons: [monitoring, { name: a, manifest: a.yaml }]')
    expect(checkSpecOffline(text, { 'a.yaml': manifest }).errors).toMatchObject([
      { line: 4, reason: expect.stringContaining('both need tcp/9100 on every host') as string },
    ])
  })
})
