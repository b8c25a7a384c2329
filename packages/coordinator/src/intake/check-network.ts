import {
  byName,
  type ClusterSpec,
  type Finding,
  type HostId,
  type Said,
  say,
  type Settled,
  unitOf,
} from '@drover/protocol'
import type { Context } from '../context.ts'
import { type End, isSampled } from '../core/paths/choose-paths.ts'
import { judgePaths } from '../core/paths/judge-paths.ts'
import { finding } from '../core/planner/findings/finding.ts'
import { overlayOf } from '../core/spec/overlay.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { membersOf, type NetworkChecked } from '../world/world.ts'
import { probePaths, type ProbeResult } from './probe-paths.ts'

/**
 * How long hosts may keep starting new probes. A check must finish within the client's 30 s timeout, and a
 * plan should be quick.
 */
const WITHIN_MS = { check: 10_000, plan: 3_000 } as const

/** Returns the hosts to probe, servers first. Hosts that are leaving the cluster are excluded. */
const endsOf = ({ world }: Context, { roles, node, leaving = [] }: Settled): readonly End[] =>
  membersOf(world, roles)
    .flatMap(({ id, name }) => {
      const [role, place] = [roles[id], node[id]]
      return role === undefined || place === undefined || leaving.includes(id)
        ? []
        : [{ id, name, role, ...place }]
    })
    .toSorted((a, b) => byName(b.role, a.role) || byName(a.name, b.name))

const canProbe = ({ hub }: Context, id: HostId): boolean => {
  const session = hub().session(id)
  return session?.state === 'active' && session.hello.takes?.includes('paths.probe') === true
}

const factsOf = ({ world }: Context, id: HostId) => world.hosts.get(id)?.facts?.value.facts

const whyUnprobed = (context: Context, { id, name: host }: End): Said =>
  context.hub().session(id)?.state === 'active' && !canProbe(context, id)
    ? say('finding.unprobed.old', { host })
    : say('finding.unprobed.silent', { host })

const findOfHost = (
  context: Context,
  spec: ClusterSpec,
  about: End & Pick<ProbeResult, 'listening'>,
): readonly Finding[] => {
  const { id, name: host, role, iface, listening } = about
  const told = listening.get(id)
  if (told === undefined) return [finding('note', whyUnprobed(context, about), [id])]
  const isGone =
    !told.hasTunnel && overlayOf(spec).ports.length > 0 && factsOf(context, id)?.k3s?.state === 'active'
  return isGone
    ? [finding('fatal', say('finding.tunnel-gone', { host, iface, unit: unitOf(role) }), [id])]
    : []
}

/** Has the hosts of a cluster probe each other, and caches the result in the state. */
export const checkNetwork = async (
  context: Context,
  { name, spec, settled }: ClusterRow,
): Promise<NetworkChecked> => {
  const all = endsOf(context, settled)
  const ends = all.filter(({ id }) => canProbe(context, id))
  const { probed, listening } = await probePaths(context, {
    spec,
    ends,
    isWanted: () => true,
    withinMs: WITHIN_MS.check,
  })
  const checked = {
    at: context.now(),
    hosts: ends.filter(({ id }) => listening.has(id)).map((end) => end.name),
    sampled: isSampled(ends),
    paths: probed.map(({ path }) => path),
    findings: [
      ...judgePaths(spec, probed),
      ...all.flatMap((end) => findOfHost(context, spec, { ...end, listening })),
    ],
  }
  if (context.world.clusters.has(name)) context.world.networkChecks.set(name, checked)
  return checked
}

/**
 * Finds blocked network paths that would keep a spec's new hosts from joining. Paths into a firewall that the
 * run will open are skipped, because the firewall trial probes them.
 */
export const findBlockedJoins = async (
  context: Context,
  spec: ClusterSpec,
  settled: Settled,
): Promise<readonly Finding[]> => {
  const ends = endsOf(context, settled).filter(({ id }) => canProbe(context, id))
  const isNew = ({ id }: End): boolean => factsOf(context, id)?.k3s?.wasActive !== true
  const isOpenedLater = ({ id }: End): boolean => {
    const { active = null, staged = null, frontEnd } = factsOf(context, id)?.firewall ?? {}
    return active !== null || staged !== null || (frontEnd !== undefined && spec.firewall !== undefined)
  }
  if (ends.length < 2 || !ends.some(isNew)) return []
  const isWanted = (from: End, to: End): boolean => (isNew(from) || isNew(to)) && !isOpenedLater(to)
  return judgePaths(
    spec,
    (await probePaths(context, { spec, ends, isWanted, withinMs: WITHIN_MS.plan })).probed,
  )
}
