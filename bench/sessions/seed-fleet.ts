// Creates a large fleet in seconds: the real planner brings up one cluster, and the others are renamed copies.
import { type HostId } from '@drover/protocol'
import { commit } from '../../packages/coordinator/src/fleet/commit.ts'
import type { Context } from '../../packages/coordinator/src/fleet/context.ts'
import type { ClusterRow } from '../../packages/coordinator/src/store/clusters.ts'
import type { HostRow } from '../../packages/coordinator/src/store/hosts.ts'
import { encryptSecret, readSecret, readSecretIds } from '../../packages/coordinator/src/store/secrets.ts'
import { createTestClock } from '../../test/kit/coordinator/clock.ts'
import { startTestCoordinator } from '../../test/kit/coordinator/coordinator.ts'
import {
  buildNodeListMessage,
  factsMessageOf,
  scriptedInventoryOf,
} from '../../test/kit/coordinator/scripted-host.ts'
import { type ClusterShape, makeFleet } from '../../test/kit/history/fleet.ts'
import { createTestHost, type TestHost } from '../../test/kit/wire/identity.ts'
import { completeReports, type HostReports, type Member } from './reports.ts'

export type SeededHost = { readonly keys: TestHost; readonly reports: HostReports }

type Template = {
  readonly cluster: ClusterRow
  readonly hosts: readonly { readonly row: HostRow; readonly member: Member; readonly reports: HostReports }[]
  readonly secrets: readonly { readonly id: string; readonly value: Uint8Array }[]
}

const HOUR_MS = 3_600_000

const makeTemplate = async (shape: ClusterShape): Promise<Template> => {
  const coordinator = await startTestCoordinator({ clock: createTestClock(Date.now() - HOUR_MS) })
  try {
    const { db, state, keys } = coordinator.context
    const [made] = await makeFleet(coordinator, 1, shape)
    const [cluster] = state.clusters.values()
    if (made === undefined || cluster === undefined) throw new Error('the first cluster was not created')
    const hosts = made.hosts.map((host) => {
      const row = state.hosts.get(host.id)
      const role = cluster.resolved.roles[host.id]
      if (row === undefined || role === undefined) throw new Error(`${host.name} did not join`)
      const nodes = role === 'server' ? buildNodeListMessage(made.nodes) : null
      const reports = { facts: factsMessageOf(host), nodes, inventory: scriptedInventoryOf(host) }
      return { row, member: { name: host.name, ip: host.ip, role }, reports }
    })
    const ids = (await readSecretIds(db)).filter((id) => id.startsWith('cluster/'))
    const secrets = await Promise.all(
      ids.map(async (id) => ({ id, value: await readSecret(db, id, keys.kek) })),
    )
    return { cluster, hosts, secrets }
  } finally {
    await coordinator.remove()
  }
}

/** Returns a function that copies a value of the template, with the names and host ids of another cluster. */
const renamerOf = ({ hosts }: Template, index: number, keys: readonly TestHost[]) => {
  const names = new Map([['site-0', `site-${String(index)}`]])
  for (const [at, { row }] of hosts.entries()) {
    names.set(row.name, keys[at]?.facts.hostname ?? '')
    names.set(row.id, keys[at]?.nodeId ?? '')
  }
  const pattern = new RegExp([...names.keys()].map((name) => `${name}\\b`).join('|'), 'g')
  return <T>(value: T): T =>
    JSON.parse(JSON.stringify(value).replaceAll(pattern, (name) => names.get(name) ?? name)) as T
}

const rowOf = (template: HostRow, { keys, reports }: SeededHost, now: number): HostRow => {
  const nodes = Object.fromEntries(reports.nodes?.nodes.map((node) => [node.name, node]) ?? [])
  const value = { facts: reports.facts.facts, cluster: reports.nodes && { ready: true, nodes } }
  return {
    ...template,
    id: keys.nodeId as HostId,
    name: keys.facts.hostname,
    hostname: keys.facts.hostname,
    publicKey: keys.node.publicKey,
    sealKey: keys.sealPub,
    tokenId: null,
    address: '127.0.0.1',
    agentVersion: keys.facts.agentVersion,
    machine: keys.facts.machine,
    sealSerial: keys.facts.sealSerial,
    bootCount: keys.facts.bootCount,
    journalCount: keys.facts.journalHead.count,
    inventory: { ...template.inventory, sections: reports.inventory },
    facts: { value, seenAt: now },
  }
}

const addCluster = async (
  context: Context,
  template: Template,
  index: number,
): Promise<readonly SeededHost[]> => {
  const now = context.now()
  const size = template.hosts.length
  const keys = template.hosts.map((_, at) =>
    createTestHost({ hostname: `host-${String(index * size + at)}` }),
  )
  const rename = renamerOf(template, index, keys)
  const cluster = {
    ...rename(template.cluster),
    uid: template.cluster.uid.slice(0, -5) + String(index).padStart(5, '0'),
  }
  const members = rename(template.hosts.map(({ member }) => member))
  const hosts = template.hosts.flatMap(({ row, reports }, at) => {
    const own = keys[at]
    const host = members[at]
    if (own === undefined || host === undefined) return []
    const seeded = {
      keys: own,
      reports: completeReports(rename(reports), { cluster: cluster.name, host, members, now }),
    }
    return [{ seeded, row: rowOf(row, seeded, now) }]
  })
  const secrets = await Promise.all(
    template.secrets.map(({ id, value }) =>
      encryptSecret({ id: rename(id), value, kek: context.keys.kek, now }),
    ),
  )
  // The hosts have connected before, so their first connection costs the same as one after a restart.
  const settings = keys.map(({ nodeId, facts }) => ({
    key: `boots/${nodeId}`,
    value: { seen: [`${facts.bootId} ${String(facts.bootCount)}`], at: now },
  }))
  await commit(context, { hosts: hosts.map(({ row }) => row), clusters: [cluster], secrets, settings })
  return hosts.map(({ seeded }) => seeded)
}

/** Creates a coordinator's data directory with this many clusters, and returns it with their hosts. */
export const seedFleet = async (
  clusters: number,
  shape: ClusterShape,
): Promise<{ readonly root: string; readonly hosts: readonly SeededHost[] }> => {
  const template = await makeTemplate(shape)
  const coordinator = await startTestCoordinator({ clock: createTestClock(Date.now() - HOUR_MS / 2) })
  const hosts: SeededHost[] = []
  for (let index = 0; index < clusters; index += 1)
    hosts.push(...(await addCluster(coordinator.context, template, index)))
  await coordinator.stop()
  return { root: coordinator.root, hosts }
}
