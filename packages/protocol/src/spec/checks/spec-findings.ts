// The planner's findings that follow from the spec alone. `drover validate` reports them too.
import { quorumOf, toleratedFailures } from '../../k3s/etcd.ts'
import type { Message } from '../../message.ts'
import { createMessage } from '../../messages/format-message.ts'
import type { Finding } from '../../planner/plan.ts'
import { type ClusterSpec, desiredServerCount } from '../../resources/cluster-spec.ts'
import { isInPool, parseAddressPool } from '../address-pool.ts'
import type { AddonSpec } from '../../resources/addon-spec.ts'
import { knownAddon } from '../known-addons.ts'
import type { HostPort } from '../manifests/manifest-ports.ts'
import { summarizeApprovedManifest } from '../manifests/manifest-summary.ts'
import { disabledComponentsOf } from '../options/options.ts'
import { WEB_PORTS } from '../../systems/machine-requirements.ts'

const manifestHostPorts = ({ name, manifest = '' }: AddonSpec, hasServiceLb: boolean): readonly HostPort[] =>
  summarizeApprovedManifest(manifest)
    .ports.filter(({ isService }) => hasServiceLb || !isService)
    .map(({ by, port, isEverywhere }) => ({ by: `${by} of add-on ${name}`, port, isEverywhere }))

/**
 * Returns the host ports of a built-in add-on. `isEverywhere` is false if the spec sets chart values, because
 * those may change the ports or hosts.
 */
const chartHostPorts = (addon: AddonSpec, hasMetallb: boolean): readonly HostPort[] =>
  [
    ...(knownAddon(addon)?.ports ?? []).map(({ proto, port }) => `${proto}/${String(port)}`),
    ...(addon.name === 'traefik' && !hasMetallb ? WEB_PORTS : []),
  ].map((port) => ({ by: `add-on ${addon.name}`, port, isEverywhere: addon.values === undefined }))

/** Returns the host ports used by a spec's add-ons and by k3s's bundled Traefik. */
const hostPortsIn = (spec: ClusterSpec): readonly HostPort[] => {
  const { addons = [] } = spec
  const disabled = disabledComponentsOf(spec)
  const hasServiceLb = !disabled.includes('servicelb')
  const hasMetallb = addons.some(({ name }) => name === 'metallb')
  const own = hasServiceLb && !disabled.includes('traefik') ? WEB_PORTS : []
  return [
    // Not certain to be in use on every host, because a HelmChartConfig may have changed these ports.
    ...own.map((port) => ({ by: "k3s's own Traefik", port, isEverywhere: false })),
    ...addons.flatMap((addon) =>
      addon.manifest === undefined
        ? chartHostPorts(addon, hasMetallb)
        : manifestHostPorts(addon, hasServiceLb),
    ),
  ]
}

const finding = (level: Finding['level'], said: Message): Finding => ({ level, said, on: [] })

/**
 * An even number of servers needs one more vote per write than the odd number below it, and tolerates no more
 * failures. The spec must accept it explicitly. `assigned` is the number of hosts chosen as servers.
 */
export const checkEvenCount = (spec: ClusterSpec, assigned = 0): readonly Finding[] => {
  const count = Math.max(assigned, desiredServerCount(spec))
  if (count < 2 || count % 2 === 1) return []
  const args = { count, quorum: quorumOf(count), tolerates: toleratedFailures(count), less: count - 1 }
  const why = spec.servers.accept?.even
  return [
    why === undefined
      ? finding('fatal', createMessage('finding.even', args))
      : finding('note', createMessage('finding.even.meant', { ...args, why })),
  ]
}

/**
 * Finds workloads that need the same host port. On a host that runs both, the pods of one workload would
 * never start.
 */
export const hostPortConflictsIn = (spec: ClusterSpec): readonly Finding[] => {
  const all = hostPortsIn(spec)
  const firsts = new Map(all.toReversed().map((one) => [one.port, one]))
  return all.flatMap(({ by, port, isEverywhere }) => {
    const first = firsts.get(port)
    if (first === undefined || first.by === by) return []
    const args = { one: first.by, other: by, port }
    return first.isEverywhere && isEverywhere
      ? [finding('fatal', createMessage('finding.port-clash', args))]
      : [finding('asks', createMessage('finding.port-shared', args))]
  })
}

/** Refuses a load balancer pool that contains one of the `taken` addresses, each given with its owner. */
export const checkPoolIsFree = (
  text: string,
  taken: readonly (readonly [ip: string, whose: string])[],
): readonly Finding[] => {
  const pool = parseAddressPool(text)
  const [ip, whose = ''] = taken.find(([one]) => pool !== null && isInPool(pool, one)) ?? []
  return ip === undefined
    ? []
    : [finding('fatal', createMessage('finding.pool-taken', { pool: text, ip, whose }))]
}
