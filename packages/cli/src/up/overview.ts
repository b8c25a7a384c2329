import { formatNameList, type MessageCode } from '@drover/protocol'
import { alignColumns } from '../render/text/columns.ts'
import { sanitizeText } from '../sanitize-text.ts'
import type { SshHost } from './check-hosts.ts'
import { isGrowing, type Target } from './choose-cluster.ts'
import type { Enrolment } from './enrol-hosts.ts'
import { describeK3sVersion, untestedVersionWarning } from './k3s-version.ts'
import type { NewCoordinator } from './new-coordinator.ts'
import { leaseNote } from './node-network.ts'
import { addressOf } from '../client/urls.ts'
import type { UpOptions } from './options.ts'
import { FIREWALL_NAMES, protectionLines } from './protection-lines.ts'
import type { Protection } from './protection-types.ts'
import { defaultServerCount } from './spec-text.ts'
import { webPortWarning } from './web-ports.ts'

export type Overview = {
  readonly hosts: readonly SshHost[]
  /** A coordinator to install, or the URL of one that runs. */
  readonly coordinator: NewCoordinator | string
  readonly known: Enrolment['known']
  readonly target: Target
  readonly options: UpOptions
  readonly protection: Protection
}

/** The role of a host that isn't a server yet, where this command chooses the servers. */
const newRoleOf = ({ hosts, known, target, options }: Overview, host: SshHost): string => {
  const candidates = hosts.filter((one) => known.get(one)?.role !== 'server')
  const missing = (options.servers ?? defaultServerCount(hosts.length)) - (target.stated?.servers ?? 0)
  return candidates.indexOf(host) < missing ? 'k3s server' : 'k3s agent'
}

const roleOf = (overview: Overview, host: SshHost): string => {
  const { known, target, options } = overview
  const role = known.get(host)?.role ?? null
  if (role !== 'server' && isGrowing(target, options)) return newRoleOf(overview, host)
  if (role !== null) return `k3s ${role}, already in the cluster`
  if (options.adopt === true) return 'adopt its k3s'
  if ((target.written ?? target.approved) !== null) return 'k3s agent, unless the spec makes it a server'
  return newRoleOf(overview, host)
}

const coordinatorLines = (coordinator: Overview['coordinator']): readonly string[] => {
  if (typeof coordinator === 'string') return [`use the coordinator at ${coordinator}`]
  const { host, release, advertise, urls, listen, firewalls } = coordinator
  const verb = release === null ? 'start the coordinator' : `install the coordinator ${release.version}`
  return [
    `${verb} on ${host.label}${advertise[0] === undefined ? '' : `, which the hosts reach at ${advertise[0]}`}`,
    ...firewalls.map(
      (name) =>
        `open TCP port ${String(listen.port)} in ${FIREWALL_NAMES[name]} there, until the coordinator is uninstalled`,
    ),
    ...(host.facts.coordinatorConfig === null ? [] : ['use the data that an earlier coordinator left there']),
    ...(urls.length === 0 && advertise.length > 0
      ? ["work through ssh, because this machine can't reach the coordinator's port"]
      : []),
  ]
}

const clusterLine = ({ target, options }: Overview): string => {
  const { name, file, written, approved } = target
  if (isGrowing(target, options))
    return `give cluster ${name} ${String(options.servers)} servers, once you have approved that plan, and list them in ${file}`
  if (approved !== null) return `update cluster ${name}, and add the new hosts to ${file}`
  if (options.adopt === true) return `adopt the running k3s as cluster ${name}, with its spec in ${file}`
  return written === null
    ? `create cluster ${name} with ${describeK3sVersion(options)}, and write its spec to ${file}`
    : `create cluster ${name} from ${file}`
}

const writesNewSpec = ({ target, options }: Overview): boolean =>
  (target.written ?? target.approved) === null && options.adopt !== true

const BACKUP_LINE =
  "back up the cluster and the data in its volumes every six hours, and databases every 15 minutes, to the coordinator's disk"

/** What `drover up` is going to do. The detailed plan can only be made once the hosts are enrolled. */
export const renderOverview = (overview: Overview, columns: number): string => {
  const { hosts, known, coordinator } = overview
  const rows = hosts.map((host) => [host.label, host.facts.hostname, host.facts.arch, roleOf(overview, host)])
  const fresh = hosts.filter((host) => known.get(host)?.online !== true).map(({ label }) => label)
  const { port } = typeof coordinator === 'string' ? addressOf(coordinator) : coordinator.listen
  const steps = [
    ...coordinatorLines(coordinator),
    ...(fresh.length === 0 ? [] : [`install the Drover agent on ${formatNameList(fresh)}`]),
    clusterLine(overview),
    ...(writesNewSpec(overview) ? [BACKUP_LINE] : []),
    ...protectionLines(overview.protection, port),
    "add the cluster to your kubeconfig, as kubectl's current context",
    ...(overview.options.alertUrl === undefined
      ? []
      : [
          "send alerts to your URL, and give it to up to two other hosts, which alert when they can't reach the coordinator",
        ]),
  ]
  const table = alignColumns([['HOST', 'HOSTNAME', 'ARCH', 'ROLE'], ...rows], columns)
  const { joining, nodeNetwork } = overview.protection
  const servers = joining.filter(([host]) => roleOf(overview, host) === 'k3s server')
  const notes = [
    leaseNote(servers, overview.target.stated?.nodeNetwork ?? nodeNetwork),
    untestedVersionWarning(overview.target, overview.options),
    webPortWarning(joining, overview.target, overview.options),
  ].flatMap((note) => (note === null ? [] : ['', note]))
  const list = steps.map((step) => `  - ${step}`)
  return sanitizeText(['', ...table, '', 'Drover will:', ...list, ...notes, '', ''].join('\n'))
}

/** Returns the codes of the plan's warnings that the overview has already given. */
export const warningsCoveredBy = ({ protection, target, options }: Overview): readonly MessageCode[] => [
  ...(webPortWarning(protection.joining, target, options) === null ? [] : (['finding.web-port'] as const)),
  ...(protection.firewallReason === null ? [] : (['finding.default-firewall-closes'] as const)),
  ...(options.firewall ? [] : (['finding.firewall-in-charge'] as const)),
]
