// Settings of the built-in add-ons that are valid, but can't work as they stand.
import type { Message } from '../../message.ts'
import { createMessage } from '../../messages/format-message.ts'
import type { Finding } from '../../planner/plan.ts'
import type { AddonSpec } from '../../resources/addon-spec.ts'
import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import { parseAddressPool, poolsOverlap } from '../address-pool.ts'
import { disabledComponentsOf } from '../options/options.ts'
import { hostPortConflictsIn } from './spec-findings.ts'
import { managedAddonsOf } from '../known-addons.ts'

type AddonCheck = (spec: ClusterSpec, addon: AddonSpec) => readonly Finding[]

const findingIf = (applies: boolean, level: Finding['level'], said: Message): readonly Finding[] =>
  applies ? [{ level, said, on: [] }] : []

const positionOf = ({ addons = [] }: ClusterSpec, name: string): number =>
  addons.findIndex((addon) => addon.name === name)

const hasAddon = (spec: ClusterSpec, name: string): boolean => positionOf(spec, name) !== -1

/** True if Longhorn is installed before this add-on, which can then have its volumes there. */
export const isLonghornBefore = (spec: ClusterSpec, name: string): boolean =>
  hasAddon(spec, 'longhorn') && positionOf(spec, 'longhorn') < positionOf(spec, name)

const valuesText = ({ values = {} }: AddonSpec): string => JSON.stringify(values)

const checkMetallb: AddonCheck = (_spec, { pool: texts = [] }) => {
  const pools = texts.flatMap((text) => {
    const pool = parseAddressPool(text)
    return pool === null ? [] : [{ text, pool }]
  })
  return [
    ...findingIf(texts.length === 0, 'asks', createMessage('finding.metallb-no-pool', {})),
    ...pools.flatMap(({ text, pool }, at) => {
      const other = pools.slice(0, at).find((one) => poolsOverlap(one.pool, pool))?.text
      return other === undefined
        ? []
        : findingIf(true, 'fatal', createMessage('finding.pools-overlap', { one: other, other: text }))
    }),
  ]
}

/** The domains that RFC 2606 reserves. */
const EXAMPLE_ADDRESS = /[@.](?:example\.(?:com|net|org)|example|invalid|localhost|test)$/i

const checkCertManager: AddonCheck = (spec, { email }) => {
  if (email === undefined) return []
  const hasIngress = hasAddon(spec, 'traefik') || !disabledComponentsOf(spec).includes('traefik')
  return [
    ...findingIf(EXAMPLE_ADDRESS.test(email), 'fatal', createMessage('finding.example-email', { email })),
    ...findingIf(!hasIngress, 'asks', createMessage('finding.issuers-no-ingress', {})),
  ]
}

const checkMonitoringVolume: AddonCheck = (spec, addon) => {
  if (isLonghornBefore(spec, addon.name) || valuesText(addon).includes('"storageSpec"')) return []
  const hasDefaultClass = !disabledComponentsOf(spec).includes('local-storage')
  return hasAddon(spec, 'longhorn')
    ? findingIf(
        true,
        hasDefaultClass ? 'asks' : 'fatal',
        createMessage('finding.monitoring-before-longhorn', {}),
      )
    : findingIf(!hasDefaultClass, 'asks', createMessage('finding.monitoring-no-class', {}))
}

const checkMonitoring: AddonCheck = (spec, addon) => [
  ...checkMonitoringVolume(spec, addon),
  ...findingIf(
    addon.values?.['alertmanager'] === undefined,
    'note',
    createMessage('finding.monitoring-no-receiver', {}),
  ),
]

/** Matches kube-vip's switch for Services, as a container's variable or as a chart's value. */
const KUBE_VIP_SERVICES = /\bsvc_enable["']?(?:\s*:|[\s,]+["']?value["']?\s*:)\s*["']?true\b/

const checkKubeVip: AddonCheck = (spec, addon) => {
  if (!KUBE_VIP_SERVICES.test(addon.manifest ?? valuesText(addon))) return []
  const isClash = hasAddon(spec, 'metallb') || !disabledComponentsOf(spec).includes('servicelb')
  const other = hasAddon(spec, 'metallb') ? 'MetalLB' : "k3s's ServiceLB"
  return findingIf(isClash, 'asks', createMessage('finding.two-load-balancers', { name: addon.name, other }))
}

const CHECKS = new Map([
  ['metallb', checkMetallb],
  ['cert-manager', checkCertManager],
  ['monitoring', checkMonitoring],
])

/** Returns the findings about a spec's add-ons that need no hosts. */
export const addonFindingsIn = (spec: ClusterSpec): readonly Finding[] => [
  ...managedAddonsOf(spec).flatMap((addon) => (CHECKS.get(addon.name) ?? checkKubeVip)(spec, addon)),
  ...hostPortConflictsIn(spec),
]
