import { X509Certificate } from 'node:crypto'
import { type ExistingK3s, ExistingK3sSchema, k3sUnitOf, type Role } from '@drover/protocol'
import * as z from 'zod'
import type { NodeSettings } from '../core/k3s/settings/node-settings.ts'
import { readAdoptableFiles } from '../host/read/adoptable-files.ts'
import { findExposedTokens } from '../host/read/exposed-tokens.ts'
import { fileSourceOf, readRunningK3sSettings } from '../host/read/k3s-settings.ts'
import { nullIfUnavailable, readObject } from '../host/read/kube-objects.ts'
import { nodeNameFromCertificate } from '../host/read/kubelet.ts'
import { readUnreadEdits } from '../host/read/unread-edits.ts'
import { parseNodeList } from '../core/kubernetes/node-list.ts'
import type { CollectorContext } from './collector.ts'
import { existingPaths, readText } from './read-files.ts'
import { k3sPrograms } from '../host/read/k3s-markers.ts'
import { type K3sSettings, parseK3sCommand } from '../core/k3s/settings/flags.ts'
import {
  lostServiceSettings,
  readServiceAfterAdoption,
  serviceOverrides,
  unappliedK3sSettings,
} from '../core/k3s/settings/service-changes.ts'
import {
  type FileSource,
  k3sArgumentsOf,
  readK3sService,
  readK3sStartFlags,
} from '../core/k3s/settings/startup.ts'
import { ADMIN_IDENTITY } from '../host/kube.ts'

type Startup = Pick<ExistingK3s, 'pending' | 'serviceLosses' | 'serviceOverrides'>

const truncateNames = (names: readonly string[]): string[] =>
  names.slice(0, 64).map((name) => name.slice(0, 64))

/**
 * Reports what would change if Drover adopted an existing k3s. `pending` lists settings that are configured
 * but not in effect yet, `serviceLosses` those that Drover's unit would drop, and `serviceOverrides` those
 * that would override Drover's config.
 */
export const readAdoptionImpact = async (
  files: FileSource,
  role: Role,
  running: K3sSettings,
): Promise<Startup> => {
  const [current, next] = await Promise.all([
    readK3sService(files, role),
    readServiceAfterAdoption(files, role),
  ])
  const { ignored } = parseK3sCommand(k3sArgumentsOf(current))
  const pending = truncateNames(
    unappliedK3sSettings(running, await readK3sStartFlags(files, current), ignored),
  )
  const losses = truncateNames(lostServiceSettings(current, next))
  const overrides = serviceOverrides(next)
  return {
    ...(pending.length === 0 ? {} : { pending }),
    ...(losses.length === 0 ? {} : { serviceLosses: losses }),
    ...(Object.keys(overrides).length === 0 ? {} : { serviceOverrides: overrides }),
  }
}

/** Returns the role whose unit is running, or null. Only the upstream installer's unit names are checked. */
const runningRole = async ({ host }: CollectorContext): Promise<Role | null> => {
  for (const role of ['server', 'agent'] as const) {
    const { active } = await host.units.state(k3sUnitOf(role))
    if (active === 'active' || (role === 'agent' && active === 'activating')) return role
  }
  return null
}

/** Reads the settings that k3s records on this host's Node, whose name comes from the kubelet's certificate. */
const readSettings = async ({ host, data }: CollectorContext, role: Role): Promise<NodeSettings | null> => {
  const name = nodeNameFromCertificate((await readText(`${data}/agent/client-kubelet.crt`)) ?? '')
  return name === null ? null : readRunningK3sSettings(host, role, name)
}

/**
 * Returns the fingerprint of the cluster's root CA, which is the last certificate in the CA file. It stays
 * the same when the intermediates are renewed.
 */
const rootCaFingerprint = async (data: string): Promise<string | null> => {
  const text = (await readText(`${data}/agent/server-ca.crt`)) ?? ''
  const [last] = text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g)?.slice(-1) ?? []
  return last === undefined
    ? null
    : new X509Certificate(last).fingerprint256.replaceAll(':', '').toLowerCase()
}

const PlansSchema = z.object({
  items: z.array(z.object({ metadata: z.object({ name: z.string(), namespace: z.string().default('') }) })),
})

const readUpgradePlans = async ({ host }: CollectorContext): Promise<string[]> => {
  const plans = await readObject(host, '/apis/upgrade.cattle.io/v1/plans', PlansSchema).catch(
    nullIfUnavailable,
  )
  return (plans?.items ?? []).map(({ metadata: { namespace, name } }) =>
    `plan ${namespace}/${name} of the system upgrade controller`.slice(0, 200),
  )
}

const RANCHER_AGENT_PATHS = ['/etc/systemd/system/rancher-system-agent.service', '/var/lib/rancher/agent']

/**
 * Lists other tools that manage this k3s: Rancher's agent on the host, and system-upgrade-controller plans in
 * the cluster.
 */
const readManagers = async (tools: CollectorContext, role: Role): Promise<string[]> => {
  const rancher = (await existingPaths(RANCHER_AGENT_PATHS)).size > 0 ? ["Rancher's system agent"] : []
  return [...rancher, ...(role === 'server' ? await readUpgradePlans(tools) : [])].slice(0, 16)
}

/** Lists other tools that manage the k3s running on this host. Empty if no k3s is running. */
export const readOtherK3sManagers = async (tools: CollectorContext): Promise<string[]> => {
  const role = await runningRole(tools)
  return role === null ? [] : readManagers(tools, role)
}

/** Reads the details that only a server knows: its datastore and the cluster's Nodes. */
const readServer = async (
  { host, data }: CollectorContext,
  { flags }: NodeSettings,
): Promise<Pick<ExistingK3s, 'datastore' | 'nodes'>> => {
  const hasEtcd = (await existingPaths([`${data}/server/db/etcd/member/wal`])).size > 0
  const own = hasEtcd ? 'etcd' : 'sqlite'
  const response = await host.kube.get(ADMIN_IDENTITY, '/api/v1/nodes?includeObject=None', true)
  const nodes = response?.status === 200 ? parseNodeList(response.body) : null
  return {
    datastore: flags['datastore-endpoint'] === undefined ? own : 'external',
    ...(nodes === null ? {} : { nodes: nodes.map(({ name }) => name).slice(0, 5000) }),
  }
}

const readExposed = async (
  { host }: CollectorContext,
  role: Role,
  { flags }: NodeSettings,
): Promise<Pick<ExistingK3s, 'exposed'>> => {
  const exposed = await findExposedTokens(host, role, flags)
  return exposed.length === 0 ? {} : { exposed: exposed.slice(0, 8) }
}

/**
 * Describes the unmanaged k3s running on this host, for adoption. Returns null if none is running or it
 * doesn't respond.
 */
export const readExistingK3s = async (tools: CollectorContext): Promise<ExistingK3s | null> => {
  const role = await runningRole(tools)
  if (role === null) return null
  const settings = await readSettings(tools, role)
  const [ca, sha256] = await Promise.all([
    rootCaFingerprint(tools.data),
    tools.host.files.sha256(k3sPrograms(tools.host).binary),
  ])
  if (settings === null || ca === null || sha256 === null) return null
  const { files, secrets } = await readAdoptableFiles(tools.host, role, settings.flags)
  const unreadEdits = truncateNames(await readUnreadEdits(tools.host, role, settings.flags))
  const found: ExistingK3s = {
    ...settings,
    role,
    sha256,
    ca,
    ...(await readAdoptionImpact(fileSourceOf(tools.host), role, settings.flags)),
    ...(unreadEdits.length === 0 ? {} : { unreadEdits }),
    ...(await readExposed(tools, role, settings)),
    files: [...files],
    secrets: Object.keys(secrets).toSorted(),
    managers: await readManagers(tools, role),
    ...(role === 'server' ? await readServer(tools, settings) : {}),
  }
  // Return null if the result exceeds the schema's limits, such as with too many flags, rather than failing
  // the entire inventory.
  return ExistingK3sSchema.safeParse(found).success ? found : null
}
