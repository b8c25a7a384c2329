import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import type { Accident } from './drover/faults-of-run.ts'
import { nextK3sBinary } from './drover/k3s-binary.ts'
import { openSite, type Site } from './drover/site.ts'
import { type End, endOf, forgetLedgers, runAmid, SERVERS } from './drover/three-under-fire.ts'
import { skipOrFail } from './skip-or-fail.ts'

const CLUSTER = 'lasting'

const specOf = (version: string): string => `cluster: ${CLUSTER}
k3s: { version: ${version}, origin: cache }
servers: { names: [${SERVERS.join(', ')}] }
agents: { names: [four] }
options: { disable: [coredns, local-storage, metrics-server, servicelb, traefik] }
`

/** The expected end state: the same three voters, with no reinitialisation and no new member. */
const SAME: End = { voters: 3, healthy: 3, hosts: [...SERVERS].toSorted(), initialised: 0, added: 0 }

type Dies = readonly [
  host: string,
  kind: Accident['kind'],
  type: Accident['type'],
  victim: Accident['victim'],
]

const UPGRADE: readonly Dies[] = [
  ['one', 'binary.install', 'APPLYING', 'power'],
  ['two', 'binary.install', 'RECEIVED', 'agent'],
  ['four', 'binary.install', 'APPLYING', 'step'],
  ['one', 'k3s.start', 'APPLYING', 'step'],
  ['two', 'k3s.start', 'APPLYING', 'power'],
  ['three', 'k3s.start', 'RECEIVED', 'coordinator'],
  ['three', 'k3s.start', 'APPLYING', 'agent'],
  ['four', 'k3s.start', 'APPLYING', 'power'],
]

const BACK: readonly Dies[] = [
  ['three', 'binary.install', 'APPLIED', 'coordinator'],
  ['one', 'k3s.start', 'RECEIVED', 'agent'],
  ['one', 'k3s.start', 'APPLYING', 'power'],
  ['two', 'k3s.start', 'APPLYING', 'k3s'],
  ['two', 'k3s.start', 'DONE', 'coordinator'],
  ['three', 'k3s.start', 'APPLYING', 'power'],
  ['four', 'k3s.start', 'RECEIVED', 'agent'],
  ['four', 'k3s.start', 'APPLYING', 'step'],
]

const CERTIFICATES: readonly Dies[] = [
  ['one', 'k3s.start', 'APPLYING', 'agent'],
  ['one', 'k3s.start', 'APPLIED', 'coordinator'],
  ['two', 'k3s.start', 'APPLYING', 'power'],
  ['three', 'k3s.start', 'APPLYING', 'step'],
  ['three', 'k3s.start', 'DONE', 'agent'],
  ['four', 'k3s.start', 'RECEIVED', 'power'],
  ['four', 'k3s.start', 'APPLYING', 'coordinator'],
]

const AUTHORITY: readonly Dies[] = [
  ['one', 'k3s.rotate', 'RECEIVED', 'agent'],
  ['one', 'k3s.rotate', 'APPLYING', 'step'],
  ['two', 'k3s.config', 'APPLYING', 'power'],
  ['one', 'k3s.start', 'APPLYING', 'power'],
  ['two', 'k3s.start', 'APPLYING', 'agent'],
  ['three', 'k3s.start', 'RECEIVED', 'coordinator'],
  ['three', 'k3s.start', 'APPLYING', 'step'],
  ['four', 'k3s.start', 'APPLYING', 'power'],
  ['four', 'k3s.start', 'DONE', 'coordinator'],
]

const SERVER_TOKEN: readonly Dies[] = [
  ['one', 'k3s.rotate', 'APPLYING', 'agent'],
  ['one', 'k3s.rotate', 'DONE', 'coordinator'],
  ['two', 'k3s.config', 'RECEIVED', 'agent'],
  ['three', 'k3s.config', 'APPLYING', 'step'],
  ['one', 'k3s.start', 'APPLYING', 'step'],
  ['two', 'k3s.start', 'APPLYING', 'power'],
  ['three', 'k3s.start', 'APPLYING', 'power'],
  ['three', 'k3s.start', 'DONE', 'coordinator'],
]

describe.skipIf(skipOrFail())('forty faults during upgrades and rotations', () => {
  let site: Site
  let now = ''
  let next = ''

  beforeAll(async () => {
    site = await openSite({
      name: 'life-forty',
      hosts: { one: 'server', two: 'server', three: 'server', four: 'worker' },
    })
    const newer = await nextK3sBinary(join(site.place, 'next'), site.k3s)
    await site.must(['artifacts', 'import', newer.path, '--version', newer.version])
    now = site.spec('now', specOf(site.k3s.version))
    next = site.spec('next', specOf(newer.version))
    await site.must(['apply', '-f', now, '--yes', '--wait'], { timeoutMs: 600_000 })
  }, 900_000)
  afterAll(() => site.close())
  beforeEach(() => forgetLedgers(site))

  const amid = (command: readonly string[], dying: readonly Dies[]): Promise<string> =>
    runAmid(
      site,
      [...command, '--yes', '--wait'],
      dying.map(([host, kind, type, victim]) => ({ host: site.lab.host(host), kind, type, victim })),
    )

  test('an upgrade and a downgrade complete despite kills and power cuts', async () => {
    expect(await amid(['apply', '-f', next], UPGRADE)).toBe('done')
    expect(await endOf(site, CLUSTER, next)).toEqual(SAME)
    expect(await amid(['apply', '-f', now], BACK)).toBe('done')
    expect(await endOf(site, CLUSTER, now)).toEqual(SAME)
  }, 900_000)

  test.each([
    ['certificates', CERTIFICATES],
    ['ca', AUTHORITY],
    ['server-token', SERVER_TOKEN],
  ])(
    'rotating %s completes despite kills and power cuts',
    async (what, dying) => {
      expect(await amid(['rotate', what, CLUSTER], dying)).toBe('done')
      expect(await endOf(site, CLUSTER, now)).toEqual(SAME)
    },
    600_000,
  )
})
