import { Readable } from 'node:stream'
import type { Overview, ClusterOverview, Order, Message, Snapshot } from '@drover/protocol'
import { createBackupEncryptor } from '@drover/protocol/node'
import { deriveBackupKey } from '../../../packages/coordinator/src/hosts/orders/secrets/backup-keys.ts'
import { finalizeBackupUpload } from '../../../packages/coordinator/src/backups/snapshots/receive-upload.ts'
import { createEntryCache } from '../../../packages/coordinator/src/health/overview/entry-cache.ts'
import { callApi, type TestResponse } from './call-api.ts'
import { encryptBackupFile } from './backup-order.ts'
import { advanceOneSecond } from './drive.ts'
import { FAKE_SNAPSHOT_CONTENT } from './scripted-host.ts'
import type { ScriptedHost } from './scripted-host-types.ts'
import type { SiteFixture } from './use-site.ts'

/** Test helpers that create dated snapshots on scripted servers and upload them as backups. */
export type BackupFixture = {
  /** Creates a snapshot on each server, dated `at` (default now). */
  readonly takeSnapshot: (name: string, hosts: readonly ScriptedHost[], at?: number) => void
  /** Removes snapshots from a server. */
  readonly dropSnapshots: (host: ScriptedHost, ...names: readonly string[]) => void
  /**
   * Advances time and completes the backup uploads that the coordinator requests, unless the host's `script`
   * fails them.
   */
  readonly advanceSeconds: (seconds: number) => Promise<void>
  /** Sends an API request with a fresh admin token, so it works however far the clock has advanced. */
  readonly api: (line: Parameters<typeof callApi>[1], body?: unknown) => Promise<TestResponse>
  /** Returns the overview of cluster `home` that `drover status`, the web page and the metrics use. */
  readonly live: () => Promise<ClusterOverview | undefined>
  /** Returns the overview of all clusters and hosts that `drover status` uses. */
  readonly overview: () => Promise<Overview>
}

/** Returns the messages of the findings in a plan response. */
export const planFindingsOf = ({ json }: TestResponse): readonly Message[] =>
  (json['findings'] as { said: Message }[]).map(({ said: message }) => message)

export const useBackups = (fixture: SiteFixture): BackupFixture => {
  const dates = new Map<string, number>()
  const upload = async (host: ScriptedHost, order: Order): Promise<void> => {
    if (order.kind !== 'snapshot.copy' || host.script(order) !== null) return
    const { context } = fixture.coordinator
    const { snapshot } = order.params as { snapshot: Snapshot }
    const sealed = encryptBackupFile(
      createBackupEncryptor(snapshot, deriveBackupKey(context.keys.kek, snapshot)),
      FAKE_SNAPSHOT_CONTENT,
    )
    await context.backups.append(snapshot, 0, Readable.from([sealed]))
    await finalizeBackupUpload(context, snapshot, host.id)
  }
  const overview = async (): Promise<Overview> => {
    const { context } = fixture.coordinator
    const { clusters, hosts } = await createEntryCache(context).refresh('all')
    const { startedAt, version } = context
    return { seq: 0, at: context.now(), startedAt, version, clusters: [...clusters], hosts: [...hosts] }
  }
  return {
    takeSnapshot: (name, hosts, at = fixture.coordinator.clock.now()) => {
      dates.set(name, at)
      for (const host of hosts) {
        const incarnation = host.facts.claim?.incarnation ?? 1
        const snapshots = { ...host.facts.snapshots, [name]: { cluster: 'home', incarnation } }
        host.facts = { ...host.facts, snapshots }
        host.stamp = (one) => ({
          ...one,
          objects: 10,
          at: dates.get(one.name) ?? fixture.coordinator.context.startedAt,
        })
      }
    },
    dropSnapshots: (host, ...names) => {
      const kept = Object.entries(host.facts.snapshots).filter(([name]) => !names.includes(name))
      host.facts = { ...host.facts, snapshots: Object.fromEntries(kept) }
    },
    advanceSeconds: async (seconds) => {
      for (let second = 0; second < seconds; second += 1) {
        const before = fixture.site.hosts.map(({ ledger }) => ledger.length)
        await advanceOneSecond(fixture.coordinator, fixture.site)
        for (const [index, host] of fixture.site.hosts.entries())
          for (const order of host.ledger.slice(before[index])) await upload(host, order)
      }
    },
    api: async (line, body) =>
      callApi(fixture.coordinator, line, {
        token: await fixture.coordinator.token('admin'),
        ...(body === undefined ? {} : { body }),
      }),
    live: async () => (await overview()).clusters[0],
    overview,
  }
}
