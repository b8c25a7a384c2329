import { CHARTS, type ChartValues, type ClusterSpec, type Role, withoutPorts } from '@drover/protocol'
import { disabledIn } from '../../spec/options.ts'
import { openingsOf } from '../firewall/openings.ts'
import { chartPart } from './chart.ts'
import type { Render } from './part.ts'

/** True if k3s's ServiceLB or MetalLB assigns addresses to Services. */
const hasAddresses = (spec: ClusterSpec): boolean => {
  const off = disabledIn(spec)
  return !off.includes('servicelb') || (spec.addons ?? []).some(({ name }) => name === 'metallb')
}

/** Uses a LoadBalancer Service that preserves client addresses. */
const BY_SERVICE = { service: { spec: { externalTrafficPolicy: 'Local' } } }

/** Uses host ports 80 and 443, so the old pod must stop before the new one starts. */
const ON_HOSTS: ChartValues = {
  ports: { web: { hostPort: 80 }, websecure: { hostPort: 443 } },
  service: { spec: { type: 'ClusterIP' } },
  updateStrategy: { rollingUpdate: { maxUnavailable: 1, maxSurge: 0 } },
}

const isOpenOn = (spec: ClusterSpec, role: Role): boolean =>
  openingsOf(spec, role).some(
    ({ proto, ports }) => proto === 'tcp' && withoutPorts([80, 443], ports).length < 2,
  )

/** If the firewall opens Traefik's ports for only one role, Traefik runs on the hosts with that role. */
const placeOf = (spec: ClusterSpec): ChartValues => {
  const isOnServers = isOpenOn(spec, 'server')
  if (isOnServers === isOpenOn(spec, 'agent')) return {}
  const isServer = {
    key: 'node-role.kubernetes.io/control-plane',
    operator: isOnServers ? 'Exists' : 'DoesNotExist',
  }
  const nodeSelectorTerms = [{ matchExpressions: [isServer] }]
  return {
    affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
  }
}

/** Renders the Traefik ingress, which runs on every schedulable host where its ports are open. */
export const renderTraefik: Render = (addon, { spec }) => [
  chartPart(addon, CHARTS.traefik, { ...(hasAddresses(spec) ? BY_SERVICE : ON_HOSTS), ...placeOf(spec) }),
]
