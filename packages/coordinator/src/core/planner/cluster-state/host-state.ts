import {
  compareK3sVersions,
  type HostId,
  type HostView,
  K3S_LAYOUT,
  nodeIpFromConfig,
  parseK3sVersion,
  type PlannerInput,
} from '@drover/protocol'

/**
 * True if k3s has run on this server since the cluster was created or last restored, and its datastore is
 * gone now. An uninstalled host reports a missing datastore whatever its role, so the result is only
 * meaningful for a server.
 */
export const hasLostData = ({ resolved }: Pick<PlannerInput, 'resolved'>, { own }: HostView): boolean =>
  own.drift.datastore !== undefined && own.claim?.incarnation === resolved.incarnation

/**
 * True if the host's drop-in was edited outside Drover, so that its text doesn't show what k3s was set up
 * with.
 */
export const isDropInChanged = ({ own }: HostView): boolean =>
  own.drift.files?.includes(K3S_LAYOUT.dropIn) === true

/** True if the host's binary, files, datastore or unit was changed outside Drover. */
export const hasManualChanges = ({ drift, k3s }: Pick<HostView['own'], 'drift' | 'k3s'>): boolean =>
  [drift.binary, drift.files, drift.datastore, k3s?.disabled].some((change) => change !== undefined)

/** True if the host still has anything of this cluster, or a k3s binary that Drover installed. */
export const hasClusterFiles = ({ own }: HostView, cluster: string): boolean =>
  own.claim === null || own.claim.cluster === cluster
    ? [own.k3s, own.config, own.claim, own.binary].some((fact) => fact !== null) ||
      Object.keys(own.sysctls.kept).length > 0
    : false

/**
 * True if the host has Drover's firewall rules, confirmed or on trial, or has their files but can't read the
 * rules.
 */
export const hasDroverFirewall = ({ own: { firewall } }: HostView): boolean =>
  firewall.active !== null || firewall.staged !== null || firewall.unread?.traces === true

/** True if the host's kubelet can stop pods. A Node stays Ready for a while after its k3s has stopped. */
export const isNodeWorking = ({ online, own, external: { node, healthy } }: HostView): boolean =>
  (!online.value || own.k3s?.state === 'active') &&
  (node === 'ready' || (node === 'cordoned' && healthy === true))

/** Returns the incarnation of the cluster whose data a host has, or 0. */
export const incarnationOf = (host: HostView | undefined): number => host?.own.claim?.incarnation ?? 0

/** No cluster is restored this often after a backup. The limit keeps a host from using up the numbers. */
const MAX_MISSED_INCARNATIONS = 1000

/**
 * Returns the incarnation for a restore. A restored database may predate a member's, and a member with that
 * number or a higher one would skip the restore or refuse it.
 */
export const nextIncarnationOf = ({ resolved, view }: Pick<PlannerInput, 'resolved' | 'view'>): number => {
  const reported = (Object.keys(resolved.roles) as HostId[])
    .map((id) => incarnationOf(view.hosts[id]))
    .filter((one) => one <= resolved.incarnation + MAX_MISSED_INCARNATIONS)
  return Math.max(resolved.incarnation, ...reported) + 1
}

/**
 * True if the first server has data from before a move of the whole cluster that another server has
 * completed, as after its disk was reverted. Only a move's own config has `move`; later, the old address
 * shows it.
 */
export const isFirstServerBehindMove = ({
  resolved,
  view,
}: Pick<PlannerInput, 'resolved' | 'view'>): boolean => {
  const { seed, incarnation, roles, node, move } = resolved
  const first = view.hosts[seed]
  if (incarnationOf(first) >= incarnation) return false
  const configuredIp = nodeIpFromConfig(first?.own.config?.text ?? '') ?? node[seed]?.ip
  const hasMovedData = (id: HostId): boolean =>
    incarnationOf(view.hosts[id]) === incarnation && view.hosts[id]?.own.k3s?.datastore === 'etcd'
  return (
    (move !== undefined || configuredIp !== node[seed]?.ip) &&
    (Object.keys(roles) as HostId[]).some(hasMovedData)
  )
}

/**
 * True if etcd may still list this server as a member. While no voter reports the member list, even a server
 * without data may be listed, unless only the first server has data, as after a restore. A server whose data
 * predates that restore is never listed.
 */
const mayBeMember = (
  { resolved, view }: Pick<PlannerInput, 'resolved' | 'view'>,
  host: HostView,
): boolean => {
  const current = incarnationOf(view.hosts[resolved.seed])
  const hasData = (one: HostView | undefined): boolean =>
    one?.own.k3s?.datastore === 'etcd' && incarnationOf(one) >= current
  if (host.own.k3s?.datastore === 'etcd') return hasData(host)
  if (host.external.listed !== undefined) return host.external.listed !== 'none'
  return (Object.keys(resolved.roles) as HostId[]).some(
    (id) => id !== resolved.seed && hasData(view.hosts[id]),
  )
}

/**
 * Returns a server's old address if etcd or its data still uses it while the resolved config has a new one.
 * Null otherwise.
 */
export const previousEtcdAddressOf = (
  input: Pick<PlannerInput, 'resolved' | 'view'>,
  host: HostView & { readonly id: HostId },
): string | null => {
  const { resolved } = input
  const { id, own } = host
  if (resolved.etcd === undefined || resolved.roles[id] !== 'server') return null
  // An address that was put in the drop-in by hand isn't the one that etcd knows.
  if (isDropInChanged(host)) return null
  const configuredIp = nodeIpFromConfig(own.config?.text ?? '')
  return mayBeMember(input, host) && configuredIp !== resolved.node[id]?.ip ? configuredIp : null
}

export const minorOf = (version: string): number => parseK3sVersion(version)[1]

/** True if the host's next k3s start will use a different version than it last ran. */
export const hasPendingVersionChange = ({ own: { k3s, binary } }: Pick<HostView, 'own'>): boolean =>
  k3s?.runs !== undefined && binary !== null && k3s.runs !== binary.version

/** Like `hasPendingVersionChange`, but false for a downgrade. */
export const hasPendingUpgrade = ({ own: { k3s, binary } }: HostView): boolean =>
  compareK3sVersions(binary?.version ?? '', k3s?.runs ?? binary?.version ?? '') > 0
