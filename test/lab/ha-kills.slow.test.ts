import { SnapshotResponseSchema } from '@drover/protocol'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import type { InjectedFault } from './drover/inject-fault.ts'
import { listResources, openSite, type Site } from './drover/site.ts'
import {
  waitForClusterEndState,
  clearFakeK3sEventLogs,
  type HostRoles,
  plannedHostRoles,
  runWithInjectedFaults,
  expectedClusterEndState,
  HA_SERVERS,
  haSpecWithServers,
} from './drover/ha-fault-runs.ts'
import { skipOrFail } from './skip-or-fail.ts'

const LONG_TIMEOUT = { timeoutMs: 290_000 }

type FaultSchedule = (parts: HostRoles) => readonly InjectedFault[]

const BRING_UPS: readonly (readonly [string, FaultSchedule])[] = [
  [
    'before anything runs',
    ({ firstServer, second, third, worker }) => [
      { host: firstServer, kind: 'binary.install', type: 'RECEIVED', victim: 'agent' },
      { host: second, kind: 'binary.install', type: 'CHECKED', victim: 'step' },
      { host: worker, kind: 'binary.install', type: 'APPLIED', victim: 'power' },
      { host: third, kind: 'k3s.config', type: 'RECEIVED', victim: 'power' },
      { host: worker, kind: 'k3s.config', type: 'APPLYING', victim: 'agent' },
      { host: firstServer, kind: 'k3s.config', type: 'DONE', victim: 'coordinator' },
    ],
  ],
  [
    'around the first start',
    ({ firstServer, second, worker }) => [
      { host: firstServer, kind: 'k3s.start', type: 'RECEIVED', victim: 'agent' },
      { host: firstServer, kind: 'k3s.start', type: 'CHECKED', victim: 'coordinator' },
      { host: firstServer, kind: 'k3s.start', type: 'APPLIED', victim: 'step' },
      { host: worker, kind: 'k3s.start', type: 'RECEIVED', victim: 'coordinator' },
      { host: worker, kind: 'k3s.start', type: 'APPLYING', victim: 'step' },
      { host: second, kind: 'k3s.start', type: 'CHECKED', victim: 'power' },
    ],
  ],
  [
    'around the joins',
    ({ firstServer, second, third }) => [
      { host: second, kind: 'k3s.start', type: 'CHECKED', victim: 'agent' },
      { host: firstServer, kind: 'etcd.promote', type: 'RECEIVED', victim: 'coordinator' },
      { host: firstServer, kind: 'etcd.promote', type: 'APPLYING', victim: 'step' },
      { host: second, kind: 'k3s.start', type: 'APPLIED', victim: 'k3s' },
      { host: third, kind: 'k3s.start', type: 'RECEIVED', victim: 'power' },
      { host: third, kind: 'k3s.start', type: 'APPLIED', victim: 'step' },
    ],
  ],
]

const PROMOTIONS: readonly (readonly [string, FaultSchedule])[] = [
  [
    'until etcd has the objects',
    ({ firstServer, second }) => [
      { host: firstServer, kind: 'snapshot.take', type: 'APPLYING', victim: 'step' },
      { host: firstServer, kind: 'k3s.to-etcd', type: 'RECEIVED', victim: 'agent' },
      { host: firstServer, kind: 'k3s.to-etcd', type: 'CHECKED', victim: 'coordinator' },
      { host: firstServer, kind: 'k3s.to-etcd', type: 'APPLYING', victim: 'power' },
      { host: firstServer, kind: 'k3s.to-etcd', type: 'APPLIED', victim: 'agent' },
      { host: second, kind: 'k3s.start', type: 'RECEIVED', victim: 'coordinator' },
    ],
  ],
  [
    'and until there are three',
    ({ firstServer, second, third }) => [
      { host: firstServer, kind: 'snapshot.take', type: 'DONE', victim: 'power' },
      { host: firstServer, kind: 'k3s.to-etcd', type: 'APPLYING', victim: 'step' },
      { host: firstServer, kind: 'k3s.to-etcd', type: 'DONE', victim: 'power' },
      { host: second, kind: 'k3s.start', type: 'APPLYING', victim: 'power' },
      { host: firstServer, kind: 'etcd.promote', type: 'DONE', victim: 'coordinator' },
      { host: third, kind: 'k3s.start', type: 'APPLYING', victim: 'agent' },
    ],
  ],
]

const RESTORES: readonly (readonly [string, FaultSchedule])[] = [
  [
    'on the peers, and as it begins',
    ({ firstServer, second, third }) => [
      { host: second, kind: 'k3s.set-aside', type: 'RECEIVED', victim: 'agent' },
      { host: third, kind: 'k3s.set-aside', type: 'APPLYING', victim: 'power' },
      { host: firstServer, kind: 'k3s.restore', type: 'CHECKED', victim: 'coordinator' },
      { host: firstServer, kind: 'k3s.restore', type: 'APPLYING', victim: 'step' },
      { host: second, kind: 'k3s.start', type: 'APPLYING', victim: 'agent' },
    ],
  ],
  [
    'in its middle, and as the peers come back',
    ({ firstServer, second }) => [
      { host: firstServer, kind: 'k3s.restore', type: 'RECEIVED', victim: 'coordinator' },
      { host: firstServer, kind: 'k3s.restore', type: 'APPLYING', victim: 'power' },
      { host: firstServer, kind: 'k3s.restore', type: 'DONE', victim: 'agent' },
      { host: second, kind: 'k3s.start', type: 'RECEIVED', victim: 'power' },
      { host: firstServer, kind: 'etcd.promote', type: 'APPLYING', victim: 'coordinator' },
    ],
  ],
]

describe.skipIf(skipOrFail())(
  'kills and power cuts while three servers come up, grow or are restored',
  () => {
    let site: Site
    let three = ''
    let alone = ''

    beforeAll(async () => {
      site = await openSite({
        name: 'ha-kills',
        hosts: { one: 'server', two: 'server', three: 'server', four: 'worker' },
      })
      three = site.spec('three', haSpecWithServers(HA_SERVERS))
      alone = site.spec('alone', haSpecWithServers(['one']))
    })
    afterAll(() => site.close())
    beforeEach(() => clearFakeK3sEventLogs(site))
    afterEach(async () => {
      await site.must(['delete', 'cluster', 'ha-three', '--confirm', 'ha-three', '--wait'], LONG_TIMEOUT)
    })

    /**
     * Works out each host's role in a restore: the server with the newest snapshot restores it, and the other
     * two join that server.
     */
    const rolesForRestore = async (): Promise<HostRoles> => {
      const [newest] = (await listResources(site, 'snapshots', SnapshotResponseSchema))
        .filter(
          ({ name, host }) => name.startsWith('manual-') && HA_SERVERS.some((server) => server === host),
        )
        .toSorted((a, b) => b.at - a.at)
      const [second = '', third = ''] = HA_SERVERS.filter((name) => name !== newest?.host)
      return {
        firstServer: site.lab.host(newest?.host ?? ''),
        second: site.lab.host(second),
        third: site.lab.host(third),
        worker: site.lab.host('four'),
      }
    }
    const apply = (spec: string): readonly string[] => ['apply', '-f', spec, '--yes', '--wait']

    test("a three-server cluster comes up although Drover's processes or k3s are killed six times", async () => {
      const { firstServer, second, third } = await plannedHostRoles(site, three)
      const ended = await runWithInjectedFaults(site, apply(three), [
        { host: firstServer, kind: 'k3s.start', type: 'APPLYING', victim: 'step' },
        { host: second, kind: 'k3s.start', type: 'RECEIVED', victim: 'coordinator' },
        { host: second, kind: 'k3s.start', type: 'APPLYING', victim: 'agent' },
        { host: firstServer, kind: 'etcd.promote', type: 'DONE', victim: 'agent' },
        { host: third, kind: 'k3s.start', type: 'APPLYING', victim: 'k3s' },
        { host: third, kind: 'k3s.start', type: 'DONE', victim: 'coordinator' },
      ])
      expect(ended).toBe('done')
      expect(await waitForClusterEndState(site, 'ha-three', three)).toEqual(expectedClusterEndState(site, 1))
    })

    test('a three-server cluster comes up despite six power cuts, even while etcd has only two voters', async () => {
      const { firstServer, second, third, worker } = await plannedHostRoles(site, three)
      const ended = await runWithInjectedFaults(site, apply(three), [
        { host: firstServer, kind: 'binary.install', type: 'APPLYING', victim: 'power' },
        { host: firstServer, kind: 'k3s.start', type: 'APPLYING', victim: 'power' },
        { host: second, kind: 'k3s.start', type: 'APPLYING', victim: 'power' },
        { host: worker, kind: 'k3s.start', type: 'APPLYING', victim: 'power' },
        { host: third, kind: 'k3s.start', type: 'APPLYING', victim: 'power' },
        { host: third, kind: 'k3s.start', type: 'DONE', victim: 'power' },
      ])
      expect(ended).toBe('done')
      expect(await waitForClusterEndState(site, 'ha-three', three)).toEqual(expectedClusterEndState(site, 1))
    })

    test.each(BRING_UPS)(
      'cluster creation survives six kills and power cuts (when: %s)',
      async (_when, faultsFor) => {
        expect(
          await runWithInjectedFaults(site, apply(three), faultsFor(await plannedHostRoles(site, three))),
        ).toBe('done')
        expect(await waitForClusterEndState(site, 'ha-three', three)).toEqual(
          expectedClusterEndState(site, 1),
        )
      },
    )

    test.each(PROMOTIONS)(
      'growing from SQLite to three etcd servers survives six kills and power cuts (when: %s)',
      async (_when, faultsFor) => {
        await site.must(apply(alone), LONG_TIMEOUT)
        await clearFakeK3sEventLogs(site)
        expect(
          await runWithInjectedFaults(site, apply(three), faultsFor(await plannedHostRoles(site, three))),
        ).toBe('done')
        // Expect etcd to have been initialised once, by k3s's migration from SQLite.
        expect(await waitForClusterEndState(site, 'ha-three', three)).toEqual(
          expectedClusterEndState(site, 1),
        )
      },
    )

    test.each(RESTORES)(
      'a snapshot restore survives five kills and power cuts (when: %s)',
      async (_when, faultsFor) => {
        await site.must(apply(three), LONG_TIMEOUT)
        await site.must(['snapshot', 'create', 'ha-three'], LONG_TIMEOUT)
        const parts = await rolesForRestore()
        await clearFakeK3sEventLogs(site)
        expect(
          await runWithInjectedFaults(
            site,
            ['restore', 'ha-three', '--latest', '--confirm', 'ha-three'],
            faultsFor(parts),
          ),
        ).toBe('done')
        expect(await waitForClusterEndState(site, 'ha-three', three)).toEqual(
          expectedClusterEndState(site, 0),
        )
      },
    )
  },
)
