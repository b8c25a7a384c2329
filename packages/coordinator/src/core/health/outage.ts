// Decides which hosts may have taken workloads with them, and when to ask a server about that.
import type { ClusterOverview, HostOverview } from '@drover/protocol'
import type { InspectionReport } from '@drover/protocol/inspections'
import { isK3sStillRunning, type LostWorkload, type Occupant, type Outage } from '@drover/protocol/summary'
import { describeDamage } from './describe-outage.ts'

/** Long enough for a Drover agent to restart, and well before the host counts as unreachable. */
const SILENCE_MS = 20_000
const REFRESH_MS = { min: 10_000, max: 60_000 } as const
/** Every client of the overview gets this list with each change. */
const MAX_LISTED = 100

type OutageContext = {
  readonly run: ClusterOverview['run']
  readonly startedAt: number
  readonly now: number
}

/**
 * Whether a member's pods may be gone. A Node that isn't Ready is out of all Services, even if its containers
 * still run. A disconnected host is suspected until the servers see that its k3s runs.
 */
export const mayHaveLostPods = (host: HostOverview, { run, startedAt, now }: OutageContext): boolean => {
  const { silentSince, rebooting, others } = host
  if (rebooting === true) return false
  const isChanging = run?.state === 'running' || run?.state === 'waiting'
  if (silentSince === null) return others.node === 'notReady' && !isChanging
  return now - Math.max(silentSince, startedAt) >= SILENCE_MS && !isK3sStillRunning(host)
}

/**
 * True if a server should be asked about the outage again. Most changes come in an outage's first minutes, so
 * the interval grows with the outage's age.
 */
export const isReadingDue = (
  { since, at }: { readonly since: number; readonly at: number },
  now: number,
): boolean => now - at >= Math.min(REFRESH_MS.max, Math.max(REFRESH_MS.min, (now - since) / 20))

type Report = InspectionReport<'host-loss'>

export const workloadsOn = (workloads: Report['workloads'], node: string): LostWorkload[] =>
  workloads.filter((one) => one.node === node).map(({ node: _node, ...workload }) => workload)

/** A host whose pods may be gone. `node` is the name of its Node, and `volumes` describes their backups. */
export type Suspect = {
  readonly host: string
  readonly node: string
  readonly isOnline: boolean
  /** Its Drover agent is disconnected, but its address answers, and no other host is known to have that. */
  readonly answers: boolean
  readonly occupant: Occupant | undefined
  readonly volumes: string
}

/** Converts a server's report, or its failure. The hosts are in the order of their most serious workloads. */
export const outageFrom = (
  suspects: readonly Suspect[],
  { report, error }: { readonly report: Report | null; readonly error: string | null },
): Outage => {
  const { workloads = [], notReady = [] } = report ?? {}
  const listed = workloads.slice(0, MAX_LISTED)
  const omitted = workloads.length - listed.length + (report?.omitted.workloads ?? 0)
  const order = [...listed, ...suspects].map(({ node }) => node)
  const hosts = suspects
    .toSorted((a, b) => order.indexOf(a.node) - order.indexOf(b.node))
    .map(({ host, node, isOnline, answers, occupant, volumes }) => {
      const loss = {
        host,
        ...(answers ? { answers } : {}),
        ...(occupant && { occupant }),
        confirmed: notReady.includes(node),
        workloads: workloadsOn(listed, node),
      }
      return { ...loss, lines: describeDamage(loss, { error, omitted, isOn: isOnline || answers, volumes }) }
    })
  return { error, hosts, omitted }
}

/**
 * Returns the host whose loss keeps a workload from having a ready pod. Once a replacement has been
 * scheduled, a lasting fault is that pod's own.
 */
export const hostThatStopped = (
  outage: Outage | undefined,
  isMeant: (workload: LostWorkload) => boolean,
): string | undefined =>
  outage?.hosts.find(
    ({ confirmed, workloads }) =>
      confirmed &&
      workloads.some((one) => one.readyElsewhere === 0 && one.outcome !== 'starting' && isMeant(one)),
  )?.host

/** True for a disconnected host whose address answers: it hangs, or was reinstalled and hasn't enrolled. */
export const isOnlyKernelAnswering = (outage: Outage | undefined, name: string): boolean =>
  outage?.hosts.some(({ host, answers }) => host === name && answers === true) === true

export const occupantOf = (outage: Outage | undefined, name: string): Occupant | undefined =>
  outage?.hosts.find(({ host }) => host === name)?.occupant
