import { API_PORT, type ClusterSpec, type ResolvedConfig, VIP_SETTINGS } from '@drover/protocol'
import type { AddonFile, ApprovedConfig } from '../desired-state/addon-file.ts'
import { serverIdsOf } from '../cluster-state/members.ts'

/** Returns the distinct interface names that carry the servers' node addresses. */
export const serverInterfaces = ({
  roles,
  node,
}: Pick<ResolvedConfig, 'roles' | 'node'>): readonly string[] => [
  ...new Set(serverIdsOf(roles).flatMap((id) => node[id]?.iface ?? [])),
]

/**
 * kube-vip's default lease duration, renew deadline and retry period. With k3s's default etcd timing, they
 * can't be shorter.
 */
const DEFAULT_LEASE_S = [15, 10, 2] as const

/**
 * Returns the lease duration, renew deadline and retry period in seconds. etcd accepts no writes during an
 * election, which takes up to twice its election timeout, so a renewal gets that long. A holder that fails to
 * renew releases the address, and another takes it when the lease expires.
 */
const leaseOf = ({ etcd }: ResolvedConfig): readonly [lasts: number, renews: number, retries: number] => {
  const renewDeadline = Math.ceil((2 * (etcd?.electionMs ?? Infinity)) / 1000)
  return renewDeadline < DEFAULT_LEASE_S[1] ? [renewDeadline + 1, renewDeadline, 1] : DEFAULT_LEASE_S
}

const environment = (
  { resolved }: ApprovedConfig,
  address: string,
): readonly (readonly [string, string])[] => {
  const [leaseDuration, renewDeadline, retryPeriod] = leaseOf(resolved)
  return [
    // Each pod uses its own server's API, so a server whose API is down loses the lease and the address.
    ['KUBERNETES_SERVICE_HOST', '127.0.0.1'],
    ['KUBERNETES_SERVICE_PORT', String(API_PORT)],
    ['address', address],
    ['port', String(API_PORT)],
    ['vip_arp', 'true'],
    ['vip_interface', serverInterfaces(resolved)[0] ?? ''],
    ['vip_subnet', '32'],
    ['dns_mode', 'first'],
    ['cp_enable', 'true'],
    ['cp_namespace', 'kube-system'],
    ['vip_leaderelection', 'true'],
    ['vip_leasename', 'plndr-cp-lock'],
    ['vip_leaseduration', String(leaseDuration)],
    ['vip_renewdeadline', String(renewDeadline)],
    ['vip_retryperiod', String(retryPeriod)],
    ['prometheus_server', `127.0.0.1:${String(VIP_SETTINGS.metricsPort)}`],
  ]
}

const RBAC_YAML = `apiVersion: v1
kind: ServiceAccount
metadata: { name: kube-vip, namespace: kube-system }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: drover-kube-vip }
rules:
  - { apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, watch, create, update] }
  - { apiGroups: [""], resources: [nodes], verbs: [get, list, watch, update, patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: drover-kube-vip }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: drover-kube-vip }
subjects: [{ kind: ServiceAccount, name: kube-vip, namespace: kube-system }]
`

const bodyFor = (approved: ApprovedConfig, address: string): string => `${RBAC_YAML}---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: kube-vip, namespace: kube-system }
spec:
  selector: { matchLabels: { app.kubernetes.io/name: kube-vip } }
  template:
    metadata: { labels: { app.kubernetes.io/name: kube-vip } }
    spec:
      hostNetwork: true
      priorityClassName: system-node-critical
      serviceAccountName: kube-vip
      nodeSelector: { node-role.kubernetes.io/control-plane: "true" }
      tolerations:
        - { effect: NoSchedule, operator: Exists }
        - { effect: NoExecute, operator: Exists }
      containers:
        - name: kube-vip
          image: ${VIP_SETTINGS.image}
          imagePullPolicy: IfNotPresent
          args: [manager]
          securityContext: { capabilities: { add: [NET_ADMIN, NET_RAW], drop: [ALL] } }
          env:
            - { name: vip_nodename, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
${environment(approved, address)
  .map(([name, value]) => `            - { name: ${name}, value: ${JSON.stringify(value)} }\n`)
  .join('')}`

/** True if kube-vip manages the cluster's virtual IP. */
export const usesKubeVip = ({ vip }: Pick<ClusterSpec, 'vip'>): boolean => vip?.by === 'kube-vip'

/**
 * Renders the kube-vip manifest. It is written before k3s first starts, so that the virtual IP is up before
 * agents join.
 */
export const renderKubeVip = (approved: ApprovedConfig): readonly AddonFile[] => {
  const { vip } = approved.spec
  return vip === undefined || !usesKubeVip(approved.spec)
    ? []
    : [
        {
          name: VIP_SETTINGS.manifest,
          body: bodyFor(approved, vip.address),
          watch: { charts: [], pods: ['kube-system/kube-vip-'] },
          isEarly: true,
        },
      ]
}
