import { join } from 'node:path'
import { HostResponseSchema } from '@drover/protocol'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import type { InjectedFault } from './drover/inject-fault.ts'
import { nextK3sBinary } from './drover/k3s-binary.ts'
import { listResources, openSite, type Site } from './drover/site.ts'
import {
  type ClusterEndState,
  waitForClusterEndState,
  clearFakeK3sEventLogs,
  runWithInjectedFaults,
  HA_SERVERS,
} from './drover/ha-fault-runs.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const CLUSTER = 'lasting'

const specOf = (version: string): string => `cluster: ${CLUSTER}
k3s: { version: ${version}, origin: cache }
servers: { names: [${HA_SERVERS.join(', ')}] }
agents: { names: [four] }
options: { disable: [coredns, local-storage, metrics-server, servicelb, traefik] }
`

/** The expected end state: the same three etcd voters, with no reinitialisation and no new member. */
const UNCHANGED_CLUSTER: ClusterEndState = {
  voters: 3,
  healthy: 3,
  hosts: [...HA_SERVERS].toSorted(),
  initialised: 0,
  added: 0,
}

type Fault = readonly [
  host: string,
  kind: InjectedFault['kind'],
  type: InjectedFault['type'],
  victim: InjectedFault['victim'],
]

const UPGRADE: readonly Fault[] = [
  ['one', 'binary.install', 'APPLYING', 'power'],
  ['two', 'binary.install', 'RECEIVED', 'agent'],
  ['four', 'binary.install', 'APPLYING', 'step'],
  ['one', 'k3s.start', 'APPLYING', 'step'],
  ['two', 'k3s.start', 'APPLYING', 'power'],
  ['three', 'k3s.start', 'RECEIVED', 'coordinator'],
  ['three', 'k3s.start', 'APPLYING', 'agent'],
  ['four', 'k3s.start', 'APPLYING', 'power'],
]

const DOWNGRADE: readonly Fault[] = [
  ['three', 'binary.install', 'APPLIED', 'coordinator'],
  ['one', 'k3s.start', 'RECEIVED', 'agent'],
  ['one', 'k3s.start', 'APPLYING', 'power'],
  ['two', 'k3s.start', 'APPLYING', 'k3s'],
  ['two', 'k3s.start', 'DONE', 'coordinator'],
  ['three', 'k3s.start', 'APPLYING', 'power'],
  ['four', 'k3s.start', 'RECEIVED', 'agent'],
  ['four', 'k3s.start', 'APPLYING', 'step'],
]

const CERTIFICATES: readonly Fault[] = [
  ['one', 'k3s.start', 'APPLYING', 'agent'],
  ['one', 'k3s.start', 'APPLIED', 'coordinator'],
  ['two', 'k3s.start', 'APPLYING', 'power'],
  ['three', 'k3s.start', 'APPLYING', 'step'],
  ['three', 'k3s.start', 'DONE', 'agent'],
  ['four', 'k3s.start', 'RECEIVED', 'power'],
  ['four', 'k3s.start', 'APPLYING', 'coordinator'],
]

const CA_ROTATION: readonly Fault[] = [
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

const SERVER_TOKEN: readonly Fault[] = [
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
    const newer = await nextK3sBinary(join(site.adminDir, 'next'), site.k3s)
    await site.must(['artifacts', 'import', newer.path, '--version', newer.version])
    now = site.spec('now', specOf(site.k3s.version))
    next = site.spec('next', specOf(newer.version))
    await site.must(['apply', '-f', now, '--yes', '--wait'], { timeoutMs: 600_000 })
  }, 900_000)
  afterAll(() => site.close())
  beforeEach(async () => {
    // The last fault may have killed the coordinator, and a rotation is refused until every server is back.
    await until(
      'all hosts to be connected',
      async () =>
        (await listResources(site, 'hosts', HostResponseSchema)).every(({ online }) => online) || null,
      { limitMs: 180_000 },
    )
    await clearFakeK3sEventLogs(site)
  })

  const runWithFaults = (command: readonly string[], faults: readonly Fault[]): Promise<string> =>
    runWithInjectedFaults(
      site,
      [...command, '--yes', '--wait'],
      faults.map(([host, kind, type, victim]) => ({ host: site.lab.host(host), kind, type, victim })),
    )

  test('a k3s upgrade and a downgrade complete despite killed processes and power cuts', async () => {
    expect(await runWithFaults(['apply', '-f', next], UPGRADE)).toBe('done')
    expect(await waitForClusterEndState(site, CLUSTER, next)).toEqual(UNCHANGED_CLUSTER)
    expect(await runWithFaults(['apply', '-f', now], DOWNGRADE)).toBe('done')
    expect(await waitForClusterEndState(site, CLUSTER, now)).toEqual(UNCHANGED_CLUSTER)
  }, 900_000)

  test.each([
    ['certificates', CERTIFICATES],
    ['ca', CA_ROTATION],
    ['server-token', SERVER_TOKEN],
  ])(
    '`drover rotate %s` completes despite killed processes and power cuts',
    async (what, faults) => {
      expect(await runWithFaults(['rotate', what, CLUSTER], faults)).toBe('done')
      expect(await waitForClusterEndState(site, CLUSTER, now)).toEqual(UNCHANGED_CLUSTER)
    },
    600_000,
  )
})
