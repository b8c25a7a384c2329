import { Capability, DroverError, type HostId } from '@drover/protocol'
import type { Context } from '../context.ts'
import type { FoundHost } from '../core/adoption/found-host.ts'
import { writeSpec } from '../core/adoption/write-spec.ts'
import type { HostRow } from '../store/hosts.ts'
import { readArtifacts } from '../store/artifacts.ts'
import { clusterOf, hostByName, type World } from '../world/world.ts'
import { hashIn } from './find-artifacts.ts'
import { lookAgainAt } from './look-again.ts'

const freeHost = (world: World, name: string): HostRow => {
  const host = hostByName(world, name)
  if (host === null) throw new DroverError('resource.unknown', `there is no host called ${name}`)
  const cluster = clusterOf(world, host.id)?.name ?? host.facts?.value.facts.claim?.cluster
  if (cluster !== undefined)
    throw new DroverError(
      'k3s.adopt',
      world.clusters.has(cluster)
        ? `${name} is in cluster ${cluster} already: if that was only half taken over, apply its spec to go on`
        : `${name} is in cluster ${cluster}, which Drover set up but this coordinator's database doesn't have: apply its spec with drover apply, and it keeps its data and tokens`,
    )
  if (host.capability < Capability.exactAdoption)
    throw new DroverError(
      'k3s.adopt',
      `the Drover agent on ${name} is too old to read the settings of k3s correctly: run drover install-line, then run the command that it prints on ${name}`,
    )
  return host
}

const foundOn = (world: World, id: HostId): FoundHost | string => {
  const host = world.hosts.get(id)
  const { state, network } = host?.inventory.sections ?? {}
  const name = host?.name ?? id
  if (state?.existing === undefined) return name
  const { ip } = state.existing
  const address = network?.nics.flatMap(({ addresses }) => addresses).find((one) => one.ip === ip)
  return {
    name,
    existing: state.existing,
    network: address === undefined ? null : `${ip}/${String(address.prefix)}`,
  }
}

type Arch = 'amd64' | 'arm64'

/**
 * Returns the hash of the k3s binary that would be installed for a version, from the cache or the release's
 * checksum list.
 */
const knownHash = async (context: Context, version: string, arch: Arch): Promise<string | null> => {
  const cached = (await readArtifacts(context.db)).find(
    (one) => one.kind === 'k3s' && one.version === version && one.arch === arch,
  )
  return cached?.sha256 ?? hashIn((await context.releases.read(version, arch)).text ?? '', arch)
}

/**
 * Generates a spec that describes the k3s cluster currently running on the named hosts. Throws `k3s.adopt` if
 * a host reports no adoptable k3s or none of them is a server.
 */
export const specOfRunning = async (
  context: Context,
  cluster: string,
  names: readonly string[],
): Promise<string> => {
  const { world } = context
  const hosts = [...new Set(names)].map((name) => freeHost(world, name))
  await lookAgainAt(
    context,
    hosts.map(({ id }) => id),
  )
  const found = hosts.map(({ id }) => foundOn(world, id))
  const without = found.filter((one) => typeof one === 'string')
  if (without.length > 0)
    throw new DroverError(
      'k3s.adopt',
      `no running k3s is reported by ${without.join(', ')}: check that k3s.service or k3s-agent.service is active there, and that the Drover agent is connected and up to date`,
    )
  const all = found.filter((one) => typeof one !== 'string')
  const server = all.find(({ existing }) => existing.role === 'server')
  if (server === undefined)
    throw new DroverError('k3s.adopt', 'none of these hosts is a server: name the servers of the cluster too')
  const archOf = (name: string): Arch =>
    hostByName(world, name)?.inventory.sections.hardware?.os.arch ?? 'amd64'
  const archs = [...new Set(all.map(({ name }) => archOf(name)))]
  const { version } = server.existing
  const known = await Promise.all(
    archs.map(async (arch) => [arch, await knownHash(context, version, arch)] as const),
  )
  const sha256 = { amd64: null, arm64: null, ...Object.fromEntries(known) }
  return writeSpec(all, { cluster, sha256, archOf })
}
