import {
  compareK3sVersions,
  DroverError,
  type HostId,
  type NetworkSection,
  isBelowFloor,
} from '@drover/protocol'
import { OLDEST_ADOPTABLE_K3S } from '@drover/protocol/systems'
import type { Context, PlanningDeps } from '../fleet/context.ts'
import type { AdoptableHost } from '../core/adoption/adoptable-host.ts'
import { writeAdoptedSpec } from '../core/adoption/write-spec.ts'
import type { HostRow } from '../store/hosts.ts'
import { readArtifacts } from '../store/artifacts.ts'
import { clusterOfHost, hostByName } from '../fleet/state/queries.ts'
import type { FleetState } from '../fleet/state/fleet-state.ts'
import { binaryHashFromChecksums, cachedHash } from '../hosts/releases/find-artifacts.ts'
import { refreshInventories } from './plans/refresh-hosts.ts'
import { requireHost } from '../fleet/state/host-name.ts'
import { oldAgentError } from '../core/planner/agent-support.ts'
import { idsOf } from '../core/planner/cluster-state/names.ts'

type Deps = PlanningDeps & Pick<Context, 'hostWaitTimeoutMs' | 'hub'>

const requireAdoptableHost = (state: FleetState, name: string): HostRow => {
  const host = requireHost(state, name)
  const cluster = clusterOfHost(state, host.id)?.name ?? host.facts?.value.facts.claim?.cluster
  if (cluster !== undefined)
    throw new DroverError(
      'k3s.adopt',
      state.clusters.has(cluster)
        ? `${name} is in cluster ${cluster} already: if its adoption is incomplete, apply its spec to continue; for the settings that it kept outside the spec, run drover plan -f SPEC`
        : `${name} is in cluster ${cluster}, which Drover set up but this coordinator's database doesn't have: apply its spec with drover apply -f SPEC, and it keeps its data and tokens`,
    )
  if (isBelowFloor(host)) throw new DroverError('k3s.adopt', oldAgentError(host).message)
  return host
}

const interfacesOf = (network: NetworkSection | undefined): Omit<AdoptableHost, 'name' | 'existing'> => ({
  addresses: network?.nics.flatMap(({ addresses }) => addresses) ?? [],
  defaultInterface: network?.defaultRoute?.iface ?? null,
})

const existingK3sOn = (fleet: FleetState, id: HostId): AdoptableHost | string => {
  const host = fleet.hosts.get(id)
  const { state, network } = host?.inventory.sections ?? {}
  const name = host?.name ?? id
  if (state?.existing === undefined) return name
  return { name, existing: state.existing, ...interfacesOf(network) }
}

type Arch = 'amd64' | 'arm64'

/**
 * Returns the hash of the k3s binary that would be installed for a version, from the cache or the release's
 * checksum list.
 */
const findBinaryHash = async (context: Deps, version: string, arch: Arch): Promise<string | null> =>
  cachedHash(await readArtifacts(context.db), version, arch) ??
  binaryHashFromChecksums((await context.releases.read(version, arch)).text ?? '', arch)

/**
 * Generates a spec that describes the k3s cluster currently running on the named hosts. Throws `k3s.adopt` if
 * a host reports no adoptable k3s, none of them is a server, or no valid spec describes the cluster.
 */
export const generateAdoptionSpec = async (
  context: Deps,
  cluster: string,
  names: readonly string[],
): Promise<string> => {
  const { state } = context
  const hosts = [...new Set(names)].map((name) => requireAdoptableHost(state, name))
  await refreshInventories(context, idsOf(hosts))
  const found = hosts.map(({ id }) => existingK3sOn(state, id))
  const hostsWithoutK3s = found.filter((one) => typeof one === 'string')
  if (hostsWithoutK3s.length > 0)
    throw new DroverError(
      'k3s.adopt',
      `no running k3s is reported by ${hostsWithoutK3s.join(', ')}: check that k3s.service or k3s-agent.service is active there, and that the Drover agent is connected and up to date`,
    )
  const all = found.filter((one) => typeof one !== 'string')
  const tooOld = all.find(({ existing }) => compareK3sVersions(existing.version, OLDEST_ADOPTABLE_K3S) < 0)
  if (tooOld !== undefined)
    throw new DroverError(
      'k3s.adopt',
      `${tooOld.name} runs k3s ${tooOld.existing.version}, and Drover adopts v1.28 and later: first upgrade the cluster to v1.28 by hand, one minor version at a time (docs.k3s.io/upgrades/manual)`,
    )
  const server = all.find(({ existing }) => existing.role === 'server')
  if (server === undefined)
    throw new DroverError('k3s.adopt', 'none of these hosts is a server: name the servers of the cluster too')
  const archOf = (name: string): Arch =>
    hostByName(state, name)?.inventory.sections.hardware?.os.arch ?? 'amd64'
  const archs = [...new Set(all.map(({ name }) => archOf(name)))]
  const { version } = server.existing
  const hashes = await Promise.all(
    archs.map(async (arch) => [arch, await findBinaryHash(context, version, arch)] as const),
  )
  const sha256 = { amd64: null, arm64: null, ...Object.fromEntries(hashes) }
  const { text, faults } = writeAdoptedSpec(all, { cluster, sha256, archOf })
  const [fault] = faults
  if (fault === undefined) return text
  throw new DroverError(
    'k3s.adopt',
    `a spec can't describe this cluster: its ${fault.path} ${fault.value ?? ''} ${fault.reason}; change this on the hosts first`,
  )
}
