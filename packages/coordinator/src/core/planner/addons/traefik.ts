import { ADDON_CHARTS, type ChartValues, type ClusterSpec, type Role, subtractPorts } from '@drover/protocol'
import { FAST_RECONNECT_ENV } from '@drover/protocol/failover'
import { chartNamespaceOf, disabledComponentsOf } from '@drover/protocol/spec'
import { portOpeningsOf } from '../firewall/ports.ts'
import { vipIngressServiceOf } from '../failover/vip-ingress.ts'
import { dependentObjectsFile, helmChartFile } from './chart.ts'
import type { AddonRenderer } from '../desired-state/addon-file.ts'
import { blockingTaintsOf } from '../desired-state/node-labels.ts'

/** True if k3s's ServiceLB or MetalLB assigns addresses to Services. */
const hasLoadBalancer = (spec: ClusterSpec): boolean => {
  const disabled = disabledComponentsOf(spec)
  return !disabled.includes('servicelb') || (spec.addons ?? []).some(({ name }) => name === 'metallb')
}

/** Uses a LoadBalancer Service that preserves client addresses. */
const LOAD_BALANCER_VALUES = { service: { spec: { externalTrafficPolicy: 'Local' } } }

/** Uses host ports 80 and 443, so the old pod must stop before the new one starts. */
const HOST_PORT_VALUES: ChartValues = {
  ports: { web: { hostPort: 80 }, websecure: { hostPort: 443 } },
  service: { spec: { type: 'ClusterIP' } },
  updateStrategy: { rollingUpdate: { maxUnavailable: 1, maxSurge: 0 } },
}

const isOpenOn = (spec: ClusterSpec, role: Role): boolean =>
  portOpeningsOf(spec, role).some(
    ({ proto, ports }) => proto === 'tcp' && subtractPorts([80, 443], ports).length < 2,
  )

/** True if the firewall opens Traefik's ports for only one role. */
export const isTraefikBoundToRole = (spec: ClusterSpec): boolean =>
  isOpenOn(spec, 'server') !== isOpenOn(spec, 'agent')

/** Runs Traefik on the only role for which its ports are open, despite that role's taints. */
const placementOf = (spec: ClusterSpec, revision: number): ChartValues => {
  if (!isTraefikBoundToRole(spec)) return {}
  const isOnServers = isOpenOn(spec, 'server')
  const tolerations = blockingTaintsOf(isOnServers ? spec.servers : spec.agents).map(({ key, effect }) => ({
    key,
    operator: 'Exists',
    effect,
  }))
  const isServer = {
    key: 'node-role.kubernetes.io/control-plane',
    operator: isOnServers ? 'Exists' : 'DoesNotExist',
  }
  const nodeSelectorTerms = [{ matchExpressions: [isServer] }]
  return {
    affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
    ...(revision >= 1 && tolerations.length > 0 ? { tolerations } : {}),
  }
}

/** Renders the Traefik ingress, which runs on every schedulable host where its ports are open. */
export const renderTraefik: AddonRenderer = (addon, { spec }) => {
  const vipService = vipIngressServiceOf(spec, chartNamespaceOf(addon))
  return [
    helmChartFile(addon, ADDON_CHARTS.traefik, {
      ...(hasLoadBalancer(spec) ? LOAD_BALANCER_VALUES : HOST_PORT_VALUES),
      ...placementOf(spec, addon.resolved.revision),
      ...(spec.workloadFailover === true ? { env: [...FAST_RECONNECT_ENV] } : {}),
    }),
    ...(vipService === null ? [] : [dependentObjectsFile(addon, 'vip', vipService)]),
  ]
}
