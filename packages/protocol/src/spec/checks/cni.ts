import type { Message } from '../../message.ts'
import { createMessage } from '../../messages/format-message.ts'
import type { Finding } from '../../planner/plan.ts'
import type { AddonSpec } from '../../resources/addon-spec.ts'
import { type ClusterSpec, firewallOf } from '../../resources/cluster-spec.ts'
import { cniAddonsOf, helmValueAt, type OtherCni, otherCniOf } from '../cni.ts'
import type { SpecIssue } from '../errors/spec-error.ts'
import { k3sOptionsFor } from '../options/options.ts'

/** Rejects a `network.cni` that contradicts flannel's setting or the add-ons. */
export const checkCni = (spec: ClusterSpec): readonly SpecIssue[] => {
  const path = ['network', 'cni']
  const { cni: value } = spec.network
  if (value === undefined) return []
  const cni = otherCniOf(spec)
  if (cni === null) return [{ path, value, reason: 'replaces flannel: also set network.flannel to none' }]
  const [found] = cniAddonsOf(spec)
  return cni.known === undefined || cni.addon !== undefined || found === undefined
    ? []
    : [{ path, value, reason: `differs from the add-on ${found.addon.name}, which installs ${found.name}` }]
}

const isDisabled = (spec: ClusterSpec, component: string): boolean =>
  String(k3sOptionsFor(spec, 'server')[`disable-${component}`]) === 'true'

const messageIf = (isFound: boolean, message: Message): readonly Message[] => (isFound ? [message] : [])

/** Every k3s server and agent serves the API at this local port. */
const KUBE_PROXY_VALUES = 'kubeProxyReplacement: true, k8sServiceHost: 127.0.0.1 and k8sServicePort: 6444'

/** Checks the chart's values that depend on k3s's settings. A manifest's values aren't read. */
const ciliumWarnings = (spec: ClusterSpec, addon: AddonSpec): readonly Message[] => {
  const isSet = (path: string): boolean => helmValueAt(addon, path) !== undefined
  const isReplacing = ['true', 'strict'].includes(
    String(helmValueAt(addon, 'kubeProxyReplacement') as string),
  )
  const isOwnPool = (helmValueAt(addon, 'ipam.mode') ?? 'cluster-pool') === 'cluster-pool'
  const hasRanges = [4, 6].some((family) => isSet(`ipam.operator.clusterPoolIPv${String(family)}PodCIDRList`))
  const name = addon.name
  const hasApi = isSet('k8sServiceHost') || isSet('k8s.apiServerURLs')
  return [
    ...messageIf(
      isDisabled(spec, 'kube-proxy') && !(isReplacing && hasApi),
      createMessage('finding.cni-kube-proxy', { name, values: KUBE_PROXY_VALUES }),
    ),
    ...messageIf(
      isOwnPool && !hasRanges,
      createMessage('finding.cni-pool', { name, pods: spec.network.pods }),
    ),
  ]
}

const addonWarnings = (spec: ClusterSpec, { name, addon }: OtherCni): readonly Message[] => {
  if (addon === undefined) return []
  const isChart = addon.manifest === undefined
  const isLate = addon.bootstrap !== true && (isChart || spec.addons?.[0] !== addon)
  return [
    ...messageIf(isLate, createMessage('finding.cni-bootstrap', { name: addon.name })),
    ...(name === 'cilium' && isChart ? ciliumWarnings(spec, addon) : []),
  ]
}

const warningsOf = (spec: ClusterSpec): readonly Message[] => {
  const cni = otherCniOf(spec)
  if (cni === null)
    return cniAddonsOf(spec).map(({ addon }) =>
      createMessage('finding.cni-and-flannel', { name: addon.name }),
    )
  return [
    ...messageIf(
      String(k3sOptionsFor(spec, 'server')['disable-network-policy']) === 'false',
      createMessage('finding.cni-network-policy'),
    ),
    ...messageIf(
      firewallOf(spec) !== undefined && cni.name === undefined,
      createMessage('finding.cni-unknown'),
    ),
    ...addonWarnings(spec, cni),
  ]
}

/** Returns warnings about settings with which a CNI other than flannel doesn't come up or can't work. */
export const cniWarningsOf = (spec: ClusterSpec): readonly Finding[] =>
  warningsOf(spec).map((said) => ({ level: 'asks', said, on: [] }))
