import type { ClusterSpec } from '@drover/protocol'
import { FAILOVER_MANIFEST } from '@drover/protocol/failover'
import { disabledComponentsOf } from '@drover/protocol/spec'
import type { AddonFile, ApprovedConfig } from '../desired-state/addon-file.ts'
import { blockingTaintsOf } from '../desired-state/node-labels.ts'

/** ServiceLB listens on every address of a host, so it serves the virtual IP wherever its pods run. */
const runsServiceLbOnServers = (spec: ClusterSpec): boolean => {
  const serverNodes = (spec.servers.names ?? []).map((name) => spec.nodes?.[name])
  const isTainted = [spec.servers, ...serverNodes].some((section) => blockingTaintsOf(section).length > 0)
  return !isTainted && !disabledComponentsOf(spec).includes('servicelb')
}

/** Returns a Service that makes kube-proxy forward the virtual IP's ports to Traefik, unless ServiceLB does. */
export const vipIngressServiceOf = (spec: ClusterSpec, namespace: string): object | null => {
  if (spec.workloadFailover !== true || spec.vip === undefined || runsServiceLbOnServers(spec)) return null
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'drover-vip', namespace },
    spec: {
      externalIPs: [spec.vip.address],
      selector: { 'app.kubernetes.io/name': 'traefik' },
      ports: [
        { name: 'web', port: 80, targetPort: 'web' },
        { name: 'websecure', port: 443, targetPort: 'websecure' },
      ],
    },
  }
}

/**
 * Renders the virtual IP's Service for k3s's own Traefik. The `traefik` add-on renders the same Service in
 * its own namespace.
 */
export const renderVipIngress = ({ spec }: ApprovedConfig): readonly AddonFile[] => {
  const service = vipIngressServiceOf(spec, 'kube-system')
  if (service === null || disabledComponentsOf(spec).includes('traefik')) return []
  const body = `${JSON.stringify(service)}\n`
  return [{ name: `${FAILOVER_MANIFEST}-vip`, body, watch: { charts: [], pods: [] } }]
}
