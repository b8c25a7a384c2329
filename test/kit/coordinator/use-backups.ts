import { Readable } from 'node:stream'
import type { Live, LiveCluster, Order, Said, Snapshot } from '@drover/protocol'
import { copySealer } from '@drover/protocol/node'
import { copyKeyOf } from '../../../packages/coordinator/src/copies/copy-keys.ts'
import { takeCopy } from '../../../packages/coordinator/src/copies/take-copy.ts'
import { createLook } from '../../../packages/coordinator/src/live/look.ts'
import { call, type TestAnswer } from './call.ts'
import { sealWhole } from './copy-order.ts'
import { step } from './drive.ts'
import { type ScriptedHost, SNAPSHOT_BYTES } from './scripted-host.ts'
import type { SiteWorld } from './use-site.ts'

/** Test helpers that create dated snapshots on scripted servers and upload them as backups. */
export type Backups = {
  /** Creates a snapshot on each server, dated `at` (default now). */
  readonly take: (name: string, hosts: readonly ScriptedHost[], at?: number) => void
  /** Removes snapshots from a server. */
  readonly forget: (host: ScriptedHost, ...names: readonly string[]) => void
  /** Advances time and completes the ordered uploads, unless the host's script fails them. */
  readonly pass: (seconds: number) => Promise<void>
  /** Sends an API request with a fresh admin token, so it works however far the clock has advanced. */
  readonly api: (line: Parameters<typeof call>[1], body?: unknown) => Promise<TestAnswer>
  /** Returns cluster `home` as status, the web page and the metrics see it. */
  readonly live: () => Promise<LiveCluster | undefined>
  /** Returns all clusters and hosts as status sees them. */
  readonly overview: () => Promise<Live>
}

/** Returns the messages of the findings in a plan response. */
export const findingsIn = ({ json }: TestAnswer): readonly Said[] =>
  (json['findings'] as { said: Said }[]).map(({ said }) => said)

export const useBackups = (world: SiteWorld): Backups => {
  const dates = new Map<string, number>()
  const upload = async (host: ScriptedHost, order: Order): Promise<void> => {
    if (order.kind !== 'snapshot.copy' || host.script(order) !== null) return
    const { context } = world.coordinator
    const { snapshot } = order.params as { snapshot: Snapshot }
    const sealed = sealWhole(copySealer(snapshot, copyKeyOf(context.keys.kek, snapshot)), SNAPSHOT_BYTES)
    await context.copies.append(snapshot, 0, Readable.from([sealed]))
    await takeCopy(context, snapshot, host.id)
  }
  const overview = async (): Promise<Live> => {
    const { context } = world.coordinator
    const { clusters, hosts } = await createLook(context)()
    const { startedAt, version } = context
    return { seq: 0, at: context.now(), startedAt, version, clusters: [...clusters], hosts: [...hosts] }
  }
  return {
    take: (name, hosts, at = world.coordinator.clock.now()) => {
      dates.set(name, at)
      for (const host of hosts) {
        const snapshots = { ...host.facts.snapshots, [name]: { cluster: 'home', incarnation: 1 } }
        host.facts = { ...host.facts, snapshots }
        host.stamp = (one) => ({
          ...one,
          objects: 10,
          at: dates.get(one.name) ?? world.coordinator.context.startedAt,
        })
      }
    },
    forget: (host, ...names) => {
      const kept = Object.entries(host.facts.snapshots).filter(([name]) => !names.includes(name))
      host.facts = { ...host.facts, snapshots: Object.fromEntries(kept) }
    },
    pass: async (seconds) => {
      for (let second = 0; second < seconds; second += 1) {
        const before = world.site.hosts.map(({ ledger }) => ledger.length)
        await step(world.coordinator, world.site)
        for (const [index, host] of world.site.hosts.entries())
          for (const order of host.ledger.slice(before[index])) await upload(host, order)
      }
    },
    api: async (line, body) =>
      call(world.coordinator, line, {
        token: await world.coordinator.token('admin'),
        ...(body === undefined ? {} : { body }),
      }),
    live: async () => (await overview()).clusters[0],
    overview,
  }
}
