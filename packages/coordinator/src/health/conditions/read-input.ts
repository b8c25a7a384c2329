import {
  type Action,
  type ClusterResponse,
  DEFAULT_REPORTED_FACTS,
  STALE_AFTER_MS,
  TIME_LIMITS_MS,
  isBelowFloor,
} from '@drover/protocol'
import { isApiEndpoint, UNREACHABLE_AFTER_MS } from '@drover/protocol/summary'
import { hasRestorePoint } from '../../backups/snapshots/restore-candidates.ts'
import type { Context } from '../../fleet/context.ts'
import type { K3sChange } from '../../fleet/state/k3s-changes.ts'
import { isAbsenceExpected } from '../../hosts/sessions/expected-absence.ts'
import type { FleetState, HostConnection } from '../../fleet/state/fleet-state.ts'
import { isHostOnline, memberHostsOf, openRunOf } from '../../fleet/state/queries.ts'
import { findJoinedSuccessor } from '../../fleet/state/reinstalled-hosts.ts'
import { nodeNameOfHost } from '../../fleet/state/host-name.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { Quorum } from '../../core/quorum/judge-quorum.ts'
import { quorumOfCluster } from '../../fleet/state/quorum.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { RunRow } from '../../store/runs.ts'
import { applicationCoverageOf, reportedProblemsOf } from '../../fleet/state/application-problems.ts'
import { blockingUploadRefusal } from '../findings/backups.ts'
import { newestBackupAt } from '../../backups/catalog/cluster-backups.ts'
import { firstSnapshotDueAt } from '../findings/snapshots.ts'
import type { ConditionInput, MemberInput } from '../../core/health/input.ts'
import {
  CHECKING,
  failed,
  PASSED,
  RECONNECTING,
  unknown,
  UNREACHABLE,
  type Verdict,
  AGENT_TOO_OLD,
} from '../../core/health/verdict.ts'
import { conditionMemoriesOf } from './condition-memory.ts'
import { drillStateOf } from '../../backups/drills/drill-state.ts'
import { awaitsPerson, isChangingHosts } from '../../core/run/activity.ts'
import { appliesSpec, configuresHosts } from '../../core/run/purpose.ts'
import { clusterActivityOf, goalsOf } from '../../fleet/state/activity.ts'
import { isPoweredOff } from '../../fleet/state/host-power.ts'
import { latenessOf } from '../../fleet/state/absences.ts'
import { describeStep } from '../../core/planner/step-of.ts'

/** How long after a restart of k3s its pods may take to return, and the checks to notice. */
const SETTLE_MS = 120_000
/** A snapshot may start up to an hour after its planned time. */
const SNAPSHOT_GRACE_MS = 3_600_000
/** While one host runs these steps, k3s may exit on the others. */
const CLUSTER_WIDE_STEPS: ReadonlySet<string> = new Set(['k3s.restore', 'k3s.rotate', 'k3s.to-etcd'])
/** After these steps, k3s stays down until the run starts it again. */
const STOPPING_STEPS: ReadonlySet<string> = new Set([
  'k3s.set-aside',
  'k3s.stop-pods',
  'k3s.uninstall',
  'k3s.release',
  'etcd.leave',
  'etcd.stop',
  'etcd.discard',
])

const NEVER_CONNECTED: HostConnection = { online: false, onlineAt: 0, clockOffsetMs: null }

const offlineVerdict = ({ onlineAt, lastMessageAt = onlineAt }: HostConnection, now: number): Verdict =>
  now - lastMessageAt >= UNREACHABLE_AFTER_MS ? UNREACHABLE : RECONNECTING

const freshnessOf = (state: FleetState, host: HostRow, now: number): Verdict => {
  const seenAt = host.facts?.seenAt ?? 0
  if (isHostOnline(state, host) && now - seenAt <= STALE_AFTER_MS.host) return PASSED
  const { onlineAt } = state.live.get(host.id) ?? NEVER_CONNECTED
  // A slow host that is starting k3s can take minutes for one report.
  return now - Math.max(onlineAt, seenAt) > TIME_LIMITS_MS.step ? failed('ReportsStale') : CHECKING
}

const reachabilityOf = (state: FleetState, host: HostRow, now: number): Verdict => {
  const live = state.live.get(host.id) ?? NEVER_CONNECTED
  if (isPoweredOff(state, host.id, now)) return unknown('PoweredOff')
  const successor = live.online ? undefined : findJoinedSuccessor(state, host)
  if (successor !== undefined) return failed('HostReinstalled', { subject: successor.name })
  if (!live.online)
    return isAbsenceExpected(state, host.id, now) ? unknown('Rebooting') : offlineVerdict(live, now)
  // What an old Drover agent leaves out of its reports would read as fine.
  return isBelowFloor(host) ? AGENT_TOO_OLD : freshnessOf(state, host, now)
}

/** Steps that serve a request, take snapshots or need no approval aren't drift. */
const isDrift = ({ kind, params, authority, class: stepClass }: Action): boolean =>
  authority === undefined &&
  stepClass !== 'observe' &&
  !('request' in params) &&
  !kind.startsWith('snapshot.')

const firstStepOf = ([step]: readonly Action[] = []): MemberInput['nextStep'] =>
  step === undefined ? null : { kind: step.kind, why: step.why, does: describeStep(step.kind, step.params) }

/** What a cluster's last run means for its conditions. */
type RunPhase = {
  readonly isOpen: boolean
  readonly isChanging: boolean
  /** Returns a host's last change of k3s, if the change is recent enough to explain a fault. */
  readonly recentChangeOf: (host: HostRow) => K3sChange | undefined
}

const runPhaseOf = (state: FleetState, run: RunRow | undefined, now: number): RunPhase => {
  if (run === undefined || conditionMemoriesOf(state).get(run.cluster)?.verifiedRun === run.id)
    return { isOpen: false, isChanging: false, recentChangeOf: () => undefined }
  const isOpen = openRunOf(state, run.cluster) !== null || awaitsPerson(run)
  // What a stopped run of the spec has left down is an outage, and a new plan ends it.
  const willRestart = isOpen && !(awaitsPerson(run) && appliesSpec(run.kind))
  const isWorking = isChangingHosts(clusterActivityOf(state, run.cluster))
  return {
    isOpen,
    isChanging: isWorking || (run.state.kind === 'done' && now - (run.endedAt ?? 0) < SETTLE_MS),
    recentChangeOf: ({ id }) => {
      const change = state.k3sChanges.get(id)
      if (change?.run !== run.id) return undefined
      return now - (change.endedAt ?? now) < SETTLE_MS || (willRestart && STOPPING_STEPS.has(change.kind))
        ? change
        : undefined
    },
  }
}

/** A drain, a reboot or a volume's move that has stopped explains no difference from the spec. */
const hasOnlyStoppedRequests = (state: FleetState, { name }: ClusterRow): boolean =>
  goalsOf(state, name).every((run) => awaitsPerson(run) && !configuresHosts(run.kind))

/** True during the restart that renews a host's certificates, which belongs to no run, and shortly after it. */
const isRenewalRecent = ({ k3sChanges }: FleetState, { id }: HostRow, now: number): boolean => {
  const change = k3sChanges.get(id)
  return change?.kind === 'k3s.start' && change.run === null && now - (change.endedAt ?? now) < SETTLE_MS
}

/** True while a host is expected back from a reboot, and shortly after its return. */
const isRebootRecent = (
  state: FleetState,
  host: HostRow,
  { run, now }: { readonly run: RunPhase; readonly now: number },
): boolean => {
  const change = run.recentChangeOf(host)
  return isAbsenceExpected(state, host.id, now) || (change?.kind === 'host.reboot' && change.endedAt !== null)
}

type ClusterInRun = {
  readonly quorum: Quorum
  readonly hosts: readonly HostRow[]
  readonly run: RunPhase
  readonly now: number
}

const changesOf = (
  state: FleetState,
  { hosts, quorum, run, now }: ClusterInRun,
): Pick<ConditionInput, 'isChanging' | 'isChangingAllHosts' | 'isRebooting'> => {
  const rebooted = hosts.filter((host) => isRebootRecent(state, host, { run, now }))
  // Without a quorum of servers, k3s is interrupted on all hosts.
  const left = quorum.voters.filter(({ host }) => rebooted.every(({ id }) => id !== host)).length
  const isApiRebooting = left < quorum.voters.length && left < quorum.needed
  return {
    isChanging:
      run.isChanging || rebooted.length > 0 || hosts.some((host) => isRenewalRecent(state, host, now)),
    isChangingAllHosts:
      isApiRebooting ||
      (run.isChanging && hosts.some((host) => CLUSTER_WIDE_STEPS.has(run.recentChangeOf(host)?.kind ?? ''))),
    ...(rebooted.length > 0 ? { isRebooting: true } : {}),
  }
}

const hasCertificates = ({ inventory }: HostRow): boolean =>
  Object.keys(inventory.sections.state?.certificates?.leaves ?? {}).length > 0

const reportOf = (
  { facts }: HostRow,
  role: MemberInput['role'],
): Pick<MemberInput, 'facts' | 'observation'> =>
  facts === null
    ? { facts: DEFAULT_REPORTED_FACTS, observation: null }
    : { facts: facts.value.facts, observation: role === 'server' ? facts.value.cluster : null }

const endpointServerOf = (view: ClusterResponse): string | undefined =>
  view.members.find((member) => isApiEndpoint(view, member) && (member.online || member.node !== 'ready'))
    ?.host

/** Collects what a cluster's conditions are computed from. */
export const readConditionInput = (
  context: Pick<Context, 'db' | 'state' | 'now'>,
  cluster: ClusterRow,
  view: ClusterResponse,
): ConditionInput => {
  const { state } = context
  const now = context.now()
  const { roles, leaving = [] } = cluster.resolved
  const quorum = quorumOfCluster(state, cluster, now)
  const round = state.plans.get(cluster.name)
  const run = runPhaseOf(state, state.runs.get(cluster.name), now)
  const steps = Map.groupBy(round?.actions.filter(isDrift) ?? [], ({ host }) => host)
  const hosts = memberHostsOf(state, roles)
  const ipOf = (id: HostRow['id']): string | undefined => cluster.resolved.node[id]?.ip
  const memberOf = (host: HostRow): MemberInput => {
    const { id, name } = host
    const role = roles[id] ?? 'agent'
    const report = reportOf(host, role)
    const isJoiningOrLeaving = report.facts.k3s?.wasActive !== true || leaving.includes(id)
    return {
      id,
      name,
      nodeName: nodeNameOfHost(cluster.resolved, host),
      role,
      ip: ipOf(id),
      ...report,
      reachable: reachabilityOf(state, host, now),
      clockOffsetMs: state.live.get(id)?.clockOffsetMs ?? null,
      hasCertificates: hasCertificates(host),
      nextStep: firstStepOf(steps.get(id)),
      isChanging:
        (run.isOpen && isJoiningOrLeaving) ||
        run.recentChangeOf(host) !== undefined ||
        isRenewalRecent(state, host, now),
    }
  }
  return {
    spec: cluster.spec,
    members: hosts.map(memberOf),
    findings: view.findings,
    quorum,
    etcd: view.etcd,
    outage: view.outage,
    addons: view.addons ?? [],
    applications: reportedProblemsOf(state, cluster),
    areApplicationsCut: applicationCoverageOf(state, cluster) === 'cut',
    endpointServer: endpointServerOf(view),
    isPlanned: round !== undefined,
    hasRestorePoint: hasRestorePoint(context, cluster),
    isFirstSnapshotOverdue:
      latenessOf(state, cluster, { dueAt: firstSnapshotDueAt(cluster) ?? now, now }) >= SNAPSHOT_GRACE_MS,
    hasBackup: newestBackupAt(state, cluster, now) !== null,
    hasProvedRestore: (drillStateOf(state).records.get(cluster.uid)?.lastProved ?? null) !== null,
    uploadRefusal: blockingUploadRefusal(state, cluster, now),
    isRunOpen: run.isOpen && !hasOnlyStoppedRequests(state, cluster),
    ...(state.specRuns.get(cluster.name)?.state.kind === 'cancelled' && {
      cancelledVersion: cluster.spec.k3s.version,
    }),
    ...changesOf(state, { hosts, quorum, run, now }),
    now,
  }
}
