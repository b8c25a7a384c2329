import { HostIdSchema, ClusterNameSchema } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import { desiredK3sFiles } from './config-files.ts'
import {
  isRunningK3sUpToDate,
  parseClaim,
  parseK3sInstallRecord,
  parseK3sStartRecord,
  renderStateFile,
  type K3sStartRecord,
} from './markers.ts'

const claim = {
  cluster: ClusterNameSchema.parse('home'),
  incarnation: 2,
  seed: HostIdSchema.parse('h-aaaaaaaaaaaaaaaa'),
}
const started: K3sStartRecord = {
  binary: 'a'.repeat(64),
  settings: 'b'.repeat(64),
  before: 'i1',
  cursor: 's=1',
  order: 'ord-a',
}

describe('k3s marker files', () => {
  it('the cluster membership, k3s start and k3s install records parse back to what was written', () => {
    const installed = {
      version: 'v1.36.2+k3s1',
      sha256: 'c'.repeat(64),
      bytes: 1,
      modifiedMs: 2,
      links: [],
      images: {},
    }
    expect(parseClaim(renderStateFile(claim))).toEqual(claim)
    expect(parseK3sStartRecord(renderStateFile(started))).toEqual(started)
    expect(parseK3sInstallRecord(renderStateFile(installed))).toEqual(installed)
  })

  it.each(['', '{', '[]', 'null', '{"cluster":"home"}'])(
    'a host state file with the corrupt contents %j parses as null',
    (text) => {
      expect([parseClaim(text), parseK3sStartRecord(text), parseK3sInstallRecord(text)]).toEqual([
        null,
        null,
        null,
      ])
    },
  )
})

describe('isRunningK3sUpToDate', () => {
  const now = {
    binary: started.binary,
    settings: started.settings,
    earlier: ['e'.repeat(64), 'f'.repeat(64)],
    invocation: 'i2',
  }

  it('k3s is up to date once its unit has restarted with the binary and settings now on disk', () => {
    expect(isRunningK3sUpToDate(started, now)).toBe(true)
  })

  it('k3s still counts as up to date if an older Drover agent computed its settings digest', () => {
    for (const settings of now.earlier) expect(isRunningK3sUpToDate({ ...started, settings }, now)).toBe(true)
  })

  it.each([
    ['never started', null, now],
    ['written down, but not started yet', started, { ...now, invocation: 'i1' }],
    ['other settings', started, { ...now, settings: 'd'.repeat(64) }],
    ['another binary', started, { ...now, binary: null }],
  ])("the running k3s doesn't count as up to date in this case: %s", (_name, mark, onDisk) => {
    expect(isRunningK3sUpToDate(mark, onDisk)).toBe(false)
  })
})

describe('desiredK3sFiles', () => {
  const secrets = { 'server-token': 'server-secret', 'agent-token': 'agent-secret' }
  const of = (role: 'server' | 'agent') =>
    desiredK3sFiles({ role, claim, config: { 'node-name': 'one' }, secrets })

  it("the files written on a k3s agent don't contain the server token", () => {
    expect(JSON.stringify(of('agent'))).not.toContain('server-secret')
    expect(JSON.stringify(of('server'))).toContain('server-secret')
  })

  it("each k3s token file includes the cluster's CA hash when that hash is known", () => {
    const ca = 'a'.repeat(64)
    const files = desiredK3sFiles({ role: 'server', claim, config: {}, secrets, ca })
    expect(files.slice(0, 2).map(({ text }) => text)).toEqual([
      `K10${ca}::server:server-secret\n`,
      `K10${ca}::node:agent-secret\n`,
    ])
    expect(
      of('agent')
        .slice(0, 1)
        .map(({ text }) => text),
    ).toEqual(['agent-secret\n'])
  })

  it('k3s token files are readable only by root, and claim.json is the last file written', () => {
    const holding = of('server').filter(({ text }) => /-secret/.test(text))
    expect(holding.map(({ mode }) => mode)).toEqual([0o600, 0o600])
    expect(of('agent').at(-1)?.path).toBe('/var/lib/drover/claim.json')
  })
})
